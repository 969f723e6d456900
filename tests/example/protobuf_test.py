#!/usr/bin/env python3
"""Reads the bytes that 30_protobuf has stored, with nothing but the standard library.

    read_bytes.py <the program 30_protobuf>
"""

import base64
import json
import sqlite3
import subprocess
import sys
import tempfile

with tempfile.TemporaryDirectory() as directory:
    subprocess.run([sys.argv[1], f"{directory}/app.db"], check=True)
    database = sqlite3.connect(f"{directory}/app.db")
    [(payload,)] = database.execute("SELECT payload FROM _honker_live")
    [(result,)] = database.execute("SELECT value FROM _honker_results")

# A generated class would take these bytes: images_pb2.Resize.FromString(request).
envelope = json.loads(payload)
request = base64.b64decode(envelope["payload"], validate=True)
thumbnail = base64.b64decode(json.loads(result), validate=True)
print(envelope["kind"], request.hex(), thumbnail.hex())

assert envelope["kind"] == "resize"
assert request == b"\x0a\x06\xff\x01\xfe\x02\xfd\x03\x10\x02"
assert thumbnail == b"\x0a\x03\xff\xfe\xfd"
