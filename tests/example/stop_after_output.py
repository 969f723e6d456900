#!/usr/bin/env python3
"""Runs a program until it has printed the given number of lines, then stops it as Ctrl-C does.

    stop_after_output.py <lines> <program>

Prints the lines. Fails if the program has ended by itself.
"""

import signal
import subprocess
import sys

signal.signal(signal.SIGINT, signal.SIG_DFL)  # a shell's background job would pass on SIG_IGN
program = subprocess.Popen(sys.argv[2:], stdout=subprocess.PIPE, text=True)
for _ in range(int(sys.argv[1])):
    print(program.stdout.readline(), end="")
program.send_signal(signal.SIGINT)
sys.exit(program.wait() != -signal.SIGINT)
