#!/usr/bin/env python3
"""Reads the bytes that the protobuf example has stored, with nothing but the standard library.

    protobuf_test.py <example_protobuf>
"""

import base64
import json
import sqlite3
import subprocess
import sys
import tempfile

with tempfile.TemporaryDirectory() as directory:
    printed = subprocess.check_output([sys.argv[1]], cwd=directory, text=True)
    database = sqlite3.connect(f"{directory}/protobuf.db")
    [(result,)] = database.execute("SELECT value FROM _honker_results")

    # A finished job leaves no payload behind, so a trigger copies the payload of a second run.
    database.executescript("""
        CREATE TABLE payloads (payload);
        CREATE TRIGGER copy_payload AFTER INSERT ON _honker_live
        BEGIN INSERT INTO payloads VALUES (new.payload); END""")
    subprocess.run([sys.argv[1]], cwd=directory, check=True)
    [(payload,)] = database.execute("SELECT payload FROM payloads")

# A generated class would take these bytes: images_pb2.Resize.FromString(request).
envelope = json.loads(payload)
request = base64.b64decode(envelope["payload"], validate=True)
thumbnail = base64.b64decode(json.loads(result), validate=True)
print(envelope["kind"], request.hex(), thumbnail.hex())

assert printed.startswith("pixels: 255 254 253,"), printed
assert envelope["kind"] == "resize"
assert request == b"\x0a\x06\xff\x01\xfe\x02\xfd\x03\x10\x02"
assert thumbnail == b"\x0a\x03\xff\xfe\xfd"
