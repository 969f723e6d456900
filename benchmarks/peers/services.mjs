// node services.mjs <peer> <server> <at once> <enqueues> <backlog>: the peers' part of
// `compare`. Prints the jobs enqueued per second, and those processed per second.
import { setTimeout as sleep } from "node:timers/promises";

const [peer, server, atOnce, enqueues, backlog] = process.argv.slice(2).map((text) => Number(text) || text);
const payload = { text: "x".repeat(239) };
const batchOf = (job) => Array.from({ length: 128 }, () => ({ ...job }));

// Its calls block, so its callers and workers take turns, however many there are.
async function plainjob(synchronous) {
  const { default: Database } = await import("better-sqlite3");
  const { JobStatus, better, defineQueue, defineWorker } = await import("plainjob");
  const quiet = () => {};
  const logger = { error: console.error, warn: quiet, info: quiet, debug: quiet };
  const database = new Database(server);
  const queue = defineQueue({ connection: better(database), logger });
  database.pragma(`synchronous = ${synchronous}`);
  return {
    enqueue: () => queue.add("q", payload),
    enqueueBatch: () => queue.addMany("q", batchOf(payload)),
    work: (handle) => Array.from({ length: atOnce }, () => defineWorker("q", handle, { queue, logger }).start()),
    hasJobs: () => queue.countJobs({ status: JobStatus.Processing }),
  };
}

const peers = {
  plainjob: () => plainjob("FULL"),
  "plainjob-normal": () => plainjob("NORMAL"),

  // The batching options are those of its page on performance.
  async "graphile-worker"() {
    const { Logger, makeWorkerUtils, run } = await import("graphile-worker");
    const options = { connectionString: server, maxPoolSize: 25, logger: new Logger(() => () => {}) };
    const worker = { localQueue: { size: 500 }, completeJobBatchDelay: 0, failJobBatchDelay: 0 };
    const queue = await makeWorkerUtils(options);
    const query = (text) => queue.withPgClient((client) => client.query(text));
    await queue.migrate();
    return {
      enqueue: () => queue.addJob("q", payload),
      enqueueBatch: () => queue.addJobs(batchOf({ identifier: "q", payload })),
      analyze: () => query("ANALYZE"),
      work: (handle) => run({ ...options, concurrency: atOnce, taskList: { q: handle }, preset: { worker } }),
      hasJobs: async () => (await query("SELECT FROM graphile_worker.jobs LIMIT 1")).rowCount,
    };
  },

  // It is fastest with a handler for whole batches, which has no concurrency of its own.
  async "pg-boss"() {
    const { PgBoss } = await import("pg-boss");
    const boss = await new PgBoss(server).start();
    const query = (text) => boss.getDb().executeSql(text);
    const options = { batchSize: 500, burstWhenBatchFull: true, localConcurrency: Math.min(atOnce, 4) };
    await boss.createQueue("q");
    return {
      enqueue: () => boss.send("q", payload),
      enqueueBatch: () => boss.insert("q", batchOf({ data: payload })),
      analyze: () => query("ANALYZE"),
      work: (handle) => boss.work("q", options, async (jobs) => jobs.forEach(handle)),
      hasJobs: async () => (await query("SELECT FROM pgboss.job WHERE state < 'completed' LIMIT 1")).rowCount,
    };
  },

  async bullmq() {
    const { Queue, Worker } = await import("bullmq");
    const connection = { path: server };
    const queue = new Queue("q", { connection, defaultJobOptions: { removeOnComplete: true } });
    await queue.waitUntilReady();
    return {
      enqueue: () => queue.add("q", payload),
      enqueueBatch: () => queue.addBulk(batchOf({ name: "q", data: payload })),
      work: (handle) => new Worker("q", async () => handle(), { connection, concurrency: atOnce }),
      hasJobs: () => queue.getActiveCount(),
    };
  },
};

const rateSince = (start, count) => (1000 * count) / (performance.now() - start);
const queue = await peers[peer]();

let start = performance.now();
await Promise.all(
  Array.from({ length: atOnce }, async () => {
    for (let count = 0; count < enqueues / atOnce; count++) await queue.enqueue();
  }),
);
const enqueueRate = rateSince(start, enqueues);
for (let added = enqueues; added < backlog; added += 128) await queue.enqueueBatch();
await queue.analyze?.(); // as autovacuum would

// The time counts from the first job, so that the start of a worker is left out.
let handled = 0;
await new Promise((finish) =>
  queue.work(() => {
    if (++handled === 1) start = performance.now();
    if (handled === backlog) finish();
  }),
);
while (await queue.hasJobs()) await sleep(2);
console.log(enqueueRate, rateSince(start, backlog));
process.exit();
