// The protections of the extension, in the SQLite of Node.js: protections.mjs <extension>

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import fs from "node:fs";
import os from "node:os";
import { DatabaseSync } from "node:sqlite";
import { test } from "node:test";

const extension = process.argv[2];
const folder = fs.mkdtempSync(`${os.tmpdir()}/skein-protections-`);
process.on("exit", () => fs.rmSync(folder, { recursive: true }));

// Loads the extension in a process that sees the file as a mount of its own.
function loadWhereMountedAlone(options, variables = {}) {
  const [file, mounted] = [`${folder}/host.db`, `${folder}/mounted.db`];
  for (const name of [file, mounted]) fs.writeFileSync(name, "", { flag: "a" });
  const program = `new (require("node:sqlite").DatabaseSync)(process.argv[1], ${JSON.stringify(options)})
    .loadExtension(process.argv[2])`;
  const script = 'mount --bind "$1" "$2" && exec "$3" -e "$4" "$2" "$5"';
  return spawnSync("unshare", ["-rm", "sh", "-c", script, "sh", file, mounted, process.execPath, program, extension],
    { encoding: "utf8", env: { ...process.env, ...variables } });
}

const cannotMount = spawnSync("unshare", ["-rm", "true"]).status !== 0;

test("a file that is mounted alone is refused", { skip: cannotMount }, () => {
  const writable = { allowExtension: true };
  assert.match(loadWhereMountedAlone(writable).stderr, /mounted without its folder.*SKEIN_ALLOW_UNSAFE_LOCATION=1/);
  assert.notEqual(loadWhereMountedAlone(writable, { SKEIN_ALLOW_UNSAFE_LOCATION: "0" }).status, 0);
  assert.equal(loadWhereMountedAlone(writable, { SKEIN_ALLOW_UNSAFE_LOCATION: "1" }).status, 0);
  assert.equal(loadWhereMountedAlone({ ...writable, readOnly: true }).status, 0);
});

test("finished payloads are overwritten", () => {
  const file = `${folder}/jobs.db`;
  const db = new DatabaseSync(file, { allowExtension: true });
  db.exec("PRAGMA secure_delete = OFF; PRAGMA synchronous = OFF");
  db.loadExtension(extension);
  db.exec("SELECT honker_bootstrap()");
  for (let job = 0; job < 200; ++job) {
    db.prepare("SELECT skein_enqueue('q', ?)").get(JSON.stringify(`secret ${job}`.padEnd(200)));
  }
  for (let job = 0; job < 200; ++job) {
    const { id, claim_number: claim } = db.prepare("SELECT * FROM skein_claim('q', 'w')").get();
    db.prepare("SELECT skein_ack(?, 'w', ?)").get(BigInt(id), BigInt(claim));
  }
  assert.equal(db.prepare("SELECT count(*) AS jobs FROM _honker_live").get().jobs, 0);
  db.close();
  assert.ok(!fs.readFileSync(file).includes("secret"));
});
