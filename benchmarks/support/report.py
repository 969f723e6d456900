"""What the scripts `scale` and `soak` share. A row is a dictionary from names to numbers."""
import os
import sys
from pathlib import Path


def newest_program(name):
    built = Path(__file__).resolve().parents[2].glob(f"build/*/benchmarks/clients/{name}")
    return max(built, key=os.path.getmtime, default=None) or sys.exit(f"{name} is not built: see --help")


def print_table(rows, has_head=True):
    if has_head:
        print("".join(f"{name:>13}" for name in rows[0]))
    for row in rows:
        print("".join(f"{value:13,.{0 if value >= 100 or isinstance(value, int) else 2}f}"
                      for value in row.values()), flush=True)


def plot(rows, file):
    """Each column over the first one, in a picture of its own height."""
    over, *columns = rows[0]
    width, height = 640, 120
    last = max(row[over] for row in rows)
    parts = []
    for place, name in enumerate(columns):
        top = max(max(row[name] for row in rows), 1e-9)
        points = " ".join(f"{60 + (width - 80) * row[over] / last:.1f},"
                          f"{place * height + height - 20 - (height - 45) * row[name] / top:.1f}"
                          for row in rows)
        parts.append(f'<text x="60" y="{place * height + 16}">{name}, from 0 to {top:,.6g}</text>'
                     f'<polyline points="{points}" fill="none" stroke="#2a6fb0" stroke-width="2"/>')
    whole = len(columns) * height
    parts.append(f'<text x="60" y="{whole + 10}">{over}: up to {last}</text>')
    file.write_text(f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{whole + 20}"'
                    f' font-family="sans-serif" font-size="12">'
                    f'<rect width="100%" height="100%" fill="white"/>{"".join(parts)}</svg>\n')
