// The example worker, with a handler that evaluates its payload's `node`; see workers_test.py.
const { once } = require("node:events");
const worker = require("../../examples/languages/node/worker.cjs");

const input = () => once(process.stdin.ref(), "data").finally(() => process.stdin.unref());

function handle(payload, signal) {
  console.log("started");
  return eval(payload.node);
}

const scripted = new worker.Worker(worker.connect(...process.argv.slice(2)), "emails", handle, +process.env.LEASE_SECONDS);
[scripted.softDeadline, scripted.hardDeadline] = process.env.DEADLINES.split(" ").map(Number);
scripted.run();
