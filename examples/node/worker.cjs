// A worker that needs only skein's SQL functions, on a file or on PostgreSQL.
//
//     node worker.cjs app.db /usr/local/lib/skein/skein.so    (needs better-sqlite3)
//     node worker.cjs postgresql:///app                       (needs pg)
//
// Run `skein init` on the database first. Copy this file, and replace `deliver`.
const fs = require("node:fs");
const os = require("node:os");
const { setTimeout: sleep } = require("node:timers/promises");

const sleepUnless = (signal, seconds) => sleep(Math.ceil(seconds * 1000), null, { signal }).catch(() => {});

// This class and the next one hold all that differs between the engines.
class File {
  woken = new AbortController();

  constructor(path, extension) {
    this.db = require("better-sqlite3")(path, { timeout: 1000 }).loadExtension(extension);
    // Every commit writes to this file. A claim that comes too early waits for the writer's lock.
    fs.watch(`${fs.realpathSync(path)}-wal`, () => this.woken.abort()).unref();
  }

  async query(statement, ...values) {
    await new Promise(setImmediate); // lets signals and timers through while the queue is never empty
    return this.db.prepare(statement).raw().all(...values);
  }

  isOutage = (error) => /^SQLITE_BUSY/.test(error.code);

  async wait() {
    const [[seconds]] = await this.query("SELECT skein_next_claim_in()");
    await sleepUnless(this.woken.signal, seconds);
  }
}

class Server {
  woken = new AbortController();

  constructor(connectionString) {
    const limits = { connectionTimeoutMillis: 10_000, query_timeout: 30_000, idleTimeoutMillis: 0 };
    this.pool = new (require("pg").Pool)({ connectionString, max: 1, allowExitOnIdle: true, ...limits });
    this.pool.on("connect", (client) => client.on("notification", () => this.woken.abort()));
    this.pool.on("error", () => this.woken.abort()); // the next query connects again
  }

  async query(statement, ...values) {
    let count = 0;
    const text = statement.replaceAll("?", () => `$${++count}`);
    return (await this.pool.query({ text, values, rowMode: "array" })).rows;
  }

  isOutage = (error) => !/^(22|42)/.test(error.code); // these SQLSTATEs are mistakes of the caller

  async wait(queue) {
    const [[seconds]] = await this.query("SELECT least(skein_listen('queue', ?), skein_next_claim_in())", queue);
    await sleepUnless(this.woken.signal, seconds);
    await this.query("SELECT skein_end_wait()");
  }
}

// Awaits `handle(payload, signal)` for one job at a time, and saves what it returns as the result.
//
// The signal aborts on SIGTERM, when an operator stops the job, and when the lease is lost. The handler
// must then end soon, with an exception unless its work is done. It must not block the event loop.
class Worker {
  name = `${os.hostname()}-${process.pid}`;
  counts = { finished: 0, retried: 0, dead: 0 };
  reportAt = 0;

  constructor(database, queue, handle, leaseSeconds = 30) {
    Object.assign(this, { database, queue, handle, leaseSeconds });
    this.lease = JSON.stringify({ visibility_s: leaseSeconds });
  }

  async run() {
    for (const signal of ["SIGTERM", "SIGINT"]) process.on(signal, () => this.shutDown());
    while (!this.isShuttingDown) await this.claimOrWait().catch(this.surviveOutage);
    await this.report({ has_stopped: true });
  }

  shutDown() {
    this.isShuttingDown = true;
    this.stop.abort();
    this.database.woken.abort();
  }

  surviveOutage = async (error) => {
    if (!this.database.isOutage(error)) throw error;
    console.error("the database is unavailable:", error.message);
    await sleep(500);
  };

  // Repeats a statement until the database answers. The fence in its values makes that safe.
  async call(statement, ...values) {
    for (;;) {
      const rows = await this.database.query(statement, ...values).catch(this.surviveOutage);
      if (rows) return rows[0][0];
    }
  }

  async claimOrWait() {
    this.stop = new AbortController();
    this.database.woken = new AbortController();
    await this.report();
    const leasedAt = performance.now();
    const [job] = await this.database.query(
      "SELECT id, claim_number, payload FROM skein_claim(?, ?, 1, ?)", this.queue, this.name, this.lease);
    await (job ? this.work(...job, leasedAt) : this.database.wait(this.queue));
  }

  async work(id, claimNumber, payload, leasedAt) {
    const fence = [id, this.name, claimNumber];
    const done = new AbortController();
    const heartbeats = this.keepLease(fence, leasedAt, done.signal);
    try {
      this.stop.signal.throwIfAborted();
      const result = JSON.stringify(await this.handle(JSON.parse(payload), this.stop.signal)) ?? null;
      if (await this.call("SELECT skein_ack(?, ?, ?, ?)", ...fence, result)) ++this.counts.finished;
    } catch (error) {
      const outcome = this.isShuttingDown
        ? await this.call("SELECT skein_release(?, ?, ?)", ...fence)
        : await this.call("SELECT skein_retry(?, ?, ?, ?)", ...fence, String(error).replaceAll("\0", ""));
      if (outcome === "waiting") ++this.counts.retried;
      if (outcome === "dead") ++this.counts.dead;
    } finally {
      done.abort();
      await heartbeats;
    }
  }

  // Sends heartbeats until the job is done. If one hangs or fails, a timer stops the handler.
  async keepLease(fence, leasedAt, done) {
    const heartbeat = async () => {
      const sentAt = performance.now();
      const [[state]] = await this.database.query("SELECT skein_extend(?, ?, ?, ?)", ...fence, this.lease);
      leasedAt = sentAt;
      if (state !== "extended") this.stop.abort();
      await this.report({ busy_slots: 1 });
    };
    while (!done.aborted) {
      const timer = setTimeout(() => this.stop.abort(), leasedAt + this.leaseSeconds * 1000 - performance.now());
      await sleepUnless(done, Math.min(this.leaseSeconds / 3, 10));
      if (!done.aborted) await heartbeat().catch(this.surviveOutage);
      clearTimeout(timer);
    }
  }

  // Lets `skein workers`, `skein why` and the metrics see this worker.
  async report(state = {}) {
    if (performance.now() < this.reportAt && !state.has_stopped) return;
    const report = { queue: this.queue, host: os.hostname(), pid: process.pid, ...this.counts, ...state };
    await this.database.query("SELECT skein_report(?, ?)", this.name, JSON.stringify(report));
    for (const name in this.counts) this.counts[name] -= report[name];
    this.reportAt = performance.now() + 20_000;
  }
}

const connect = (name, extension) => (extension ? new File(name, extension) : new Server(name));

async function deliver(email, signal) {
  console.log("sending to", email.to.trim());
  await sleepUnless(signal, email.seconds ?? 0); // stands for slow work that takes the signal, such as fetch
  if (signal.aborted) console.log("interrupted");
  signal.throwIfAborted();
  return { sent_to: email.to };
}

module.exports = { connect };
if (require.main === module) {
  new Worker(connect(...process.argv.slice(2)), "emails", deliver, Number(process.env.LEASE_SECONDS ?? 30)).run();
}
