// A worker that needs only skein's SQL functions, on a file or on PostgreSQL.
//
//     node worker.cjs app.db /usr/local/lib/skein/skein.so    (needs better-sqlite3)
//     node worker.cjs postgresql:///app                       (needs pg 8.11)
//
// Run `skein init` on the database first. Copy this file, and replace `deliver`.
// "The example workers" in examples/reference/sql.md has its rules.
const fs = require("node:fs");
const os = require("node:os");
const { setTimeout: sleep } = require("node:timers/promises");
const { inspect } = require("node:util");

// The first row is a job, or else says when to claim again. A pooler cannot split one statement.
const CLAIM = `SELECT id, claim_number, payload, 0 FROM skein_claim(?, ?, 1, ?)
               UNION ALL SELECT NULL, NULL, NULL, skein_next_claim_in()`;
const ACK = "skein_ack(?, ?, ?, ?)";

const now = () => performance.now() / 1000;
const sleepUnless = (signal, seconds) => sleep(Math.ceil(seconds * 1000), null, { signal }).catch(() => {});
const describe = (error) => (error instanceof Error ? String(error) : inspect(error)).slice(0, 4096).replaceAll("\0", "");
const warn = (message, error) => console.error(`${message}: ${describe(error).slice(0, 200)}`);

// This class and the next one hold all that differs between the engines.
class File {
  maxBackoff = 0.05; // short, because the commits of the whole application wake the worker
  woken = new AbortController();

  constructor(path, extension) {
    this.db = require("better-sqlite3")(path, { timeout: 1000 }).loadExtension(extension);
    this.db.pragma("synchronous = FULL"); // with the driver's default, a power cut loses commits
    // Every commit writes to this file. A claim that comes too early waits for the writer's lock.
    fs.watch(`${fs.realpathSync(path)}-wal`, () => this.woken.abort()).unref();
  }

  async query(statement, ...values) {
    await new Promise(setImmediate); // lets signals and timers through while the queue is never empty
    return this.db.prepare(statement).raw().all(...values);
  }

  isOutage = (error) => /^SQLITE_BUSY/.test(error.code);

  // Returns whether a commit has ended the wait.
  async wait(_queue, seconds) {
    await sleepUnless(this.woken.signal, seconds);
    return this.woken.signal.aborted;
  }
}

class Server {
  maxBackoff = 1;
  woken = new AbortController();
  driver = require("pg");

  constructor(connectionString) {
    const limits = { connectionTimeoutMillis: 10_000, query_timeout: 30_000, idleTimeoutMillis: 0 };
    this.pool = new this.driver.Pool({ connectionString, max: 1, allowExitOnIdle: true, ...limits });
    this.pool.on("connect", (client) => {
      this.processId = client.processID;
      client.on("notification", () => this.woken.abort());
    });
    this.pool.on("error", () => this.woken.abort()); // the next query connects again
  }

  // One message holds the whole transaction, so it needs nothing from its session and is never left open.
  async query(statement, ...values) {
    const literals = values.map((value) => (value === null ? "NULL" : this.driver.escapeLiteral(String(value))));
    const text = "SET TRANSACTION ISOLATION LEVEL READ COMMITTED; " + statement.replaceAll("?", () => literals.shift());
    return (await this.pool.query({ text, rowMode: "array" }))[1].rows;
  }

  // The SQLSTATEs are those of connections, standbys, deadlocks, locks and shutdowns.
  isOutage = (error) => !(error instanceof this.driver.DatabaseError) || /^(08|25|28|40|533|55|57)/.test(error.code);

  async wait(queue, seconds) {
    const deadline = now() + seconds;
    for (;;) {
      const rows = await this.query("SELECT skein_listen('queue', ?) WHERE pg_backend_pid() = ?", queue, this.processId);
      if (rows.length === 0) return true; // a pooler announces a process id of its own, and the worker then polls
      const [[pause]] = rows;
      const isWoken = this.woken.signal.aborted || pause === 0;
      if (isWoken || now() >= deadline) {
        await this.query("SELECT skein_end_wait()");
        return isWoken;
      }
      await sleepUnless(this.woken.signal, Math.min(pause, deadline - now()));
    }
  }
}

// Makes the job a dead letter, even if it has attempts left.
class PermanentFailure extends Error {}

// Awaits `handle(payload, signal)` for one job at a time, and saves what it returns as the result.
//
// The signal aborts when an operator stops the job, when the lease is lost, and at the soft deadline. The
// handler must then end soon, and its job is not done, even if it returns. It must not block the event loop.
class Worker {
  softDeadline = 20; // in seconds after SIGTERM or SIGINT
  hardDeadline = 25;
  name = `${os.hostname()}-${process.pid}`;
  counts = { finished: 0, retried: 0, dead: 0 };
  reportAt = 0;
  backoff = 0;
  shutdown = new AbortController();

  constructor(database, queue, handle, leaseSeconds = 30) {
    Object.assign(this, { database, queue, handle, leaseSeconds });
    this.lease = JSON.stringify({ visibility_s: leaseSeconds });
  }

  async run() {
    for (const signal of ["SIGTERM", "SIGINT"]) process.on(signal, () => this.shutDown());
    let hasFailed = false;
    while (!this.shutdown.signal.aborted) {
      try {
        // Once the database is back, the workers that hold jobs get a head start.
        await (hasFailed ? this.database.query("SELECT 1").then(() => this.sleep(2)) : this.claimOrWait());
        hasFailed = false;
      } catch (error) {
        warn("a call to the database has failed", error);
        hasFailed = true;
        await this.sleep(0.5);
      }
    }
    await this.report({ has_stopped: true });
  }

  shutDown() {
    setTimeout(() => this.stop.abort(), this.shutdown.signal.aborted ? 0 : this.softDeadline * 1000).unref();
    setTimeout(() => process.exit(1), this.hardDeadline * 1000).unref();
    this.shutdown.abort();
    this.database.woken.abort();
  }

  sleep = (seconds) => sleepUnless(this.shutdown.signal, seconds);

  async claimOrWait() {
    this.stop = new AbortController();
    this.database.woken = new AbortController();
    await this.report();
    this.leaseEnd = now() + this.leaseSeconds;
    const [[id, claimNumber, payload, seconds]] = await this.database.query(CLAIM, this.queue, this.name, this.lease);
    if (id !== null) {
      this.backoff = 0;
      return this.work([id, this.name, claimNumber], payload);
    }
    // A job wakes all idle workers. Those that keep finding nothing leave the next jobs to the others.
    const pause = Math.min(seconds, this.backoff * (0.8 + 0.2 * Math.random()));
    await this.sleep(pause);
    const isWoken = await this.database.wait(this.queue, seconds - pause);
    this.backoff = isWoken ? Math.min(this.backoff * 5 || 0.01, this.database.maxBackoff) : 0;
  }

  async work(fence, payload) {
    if (this.shutdown.signal.aborted || now() >= this.leaseEnd) return this.record("skein_release(?, ?, ?)", fence);
    const done = new AbortController();
    const heartbeats = this.keepLease(fence, done.signal);
    let [{ status, value, reason: error }] = await Promise.allSettled([this.callHandler(payload)]);
    done.abort();
    const isStopRequested = await heartbeats;
    if (status === "fulfilled") {
      try {
        if (await this.record(ACK, fence, value)) ++this.counts.finished;
        return;
      } catch (refusal) {
        error = refusal;
      }
    }
    if (this.stop.signal.aborted && !isStopRequested) {
      await this.record("skein_release(?, ?, ?)", fence);
    } else {
      warn(`job ${fence[0]} has failed`, error);
      const reason = isStopRequested ? "the job was asked to stop" : describe(error);
      if (isStopRequested || error instanceof PermanentFailure) {
        if (await this.record("skein_fail(?, ?, ?, coalesce(?, 'failed'))", fence, reason)) ++this.counts.dead;
      } else {
        const outcome = await this.record("skein_retry(?, ?, ?, ?)", fence, reason);
        if (outcome === "waiting") ++this.counts.retried;
        if (outcome === "dead") ++this.counts.dead;
      }
    }
  }

  async callHandler(payload) {
    const result = await this.handle(decode(payload), this.stop.signal);
    this.stop.signal.throwIfAborted();
    return encode(result);
  }

  // Sends heartbeats until the handler is done. Returns whether an operator has stopped the job.
  async keepLease(fence, done) {
    let state = "extended";
    const heartbeat = async () => {
      const sentAt = now();
      [[state]] = await this.database.query("SELECT skein_extend(?, ?, ?, ?)", ...fence, this.lease);
      this.leaseEnd = sentAt + this.leaseSeconds;
      if (state !== "extended") this.stop.abort();
      await this.report({ busy_slots: 1 });
    };
    while (!done.aborted) {
      const timer = setTimeout(() => this.stop.abort(), (this.leaseEnd - now()) * 1000); // a heartbeat may hang
      await sleepUnless(done, Math.min(this.leaseSeconds / 3, 1));
      if (!done.aborted) await heartbeat().catch((error) => warn("a heartbeat has failed", error));
      clearTimeout(timer);
    }
    return state === "stop_requested";
  }

  // Repeats a call, which its fence makes safe. Leaves out an error text that is refused.
  async record(call, fence, ...text) {
    for (;;) {
      try {
        return (await this.database.query(`SELECT ${call}`, ...fence, ...text))[0][0];
      } catch (error) {
        warn(`the outcome of job ${fence[0]} was not stored`, error);
        const isRefused = !this.database.isOutage(error);
        if (isRefused && text[0] && call === ACK) throw unstorable(error);
        if (isRefused && text[0]) text = [null];
        else if (isRefused && now() >= this.leaseEnd) return false;
        else await sleep(500);
      }
    }
  }

  // Lets `skein workers`, `skein why` and the metrics see this worker.
  async report(state = {}) {
    if (now() < this.reportAt && !state.has_stopped) return;
    this.reportAt = now() + 20;
    const report = { queue: this.queue, host: os.hostname(), pid: process.pid, ...this.counts, ...state };
    try {
      await this.database.query("SELECT skein_report(?, ?)", this.name, JSON.stringify(report));
      this.counts = { finished: 0, retried: 0, dead: 0 };
    } catch (error) {
      warn("a report has failed", error);
    }
  }
}

function decode(payload) {
  try {
    return JSON.parse(payload);
  } catch (error) {
    throw new PermanentFailure(`the payload cannot be decoded: ${error.message}`);
  }
}

function encode(result) {
  const refuseNonFinite = (_, value) => {
    if (typeof value === "number" && !Number.isFinite(value)) throw new RangeError(`JSON has no ${value}`);
    return value;
  };
  try {
    return JSON.stringify(result, refuseNonFinite) ?? null;
  } catch (error) {
    throw unstorable(error);
  }
}

const unstorable = (error) =>
  new PermanentFailure(`the handler has returned, but its result cannot be stored: ${describe(error)}`);

const connect = (name, extension) => (extension ? new File(name, extension) : new Server(name));

async function deliver(email, signal) {
  console.log("sending to", email.to.trim());
  await sleepUnless(signal, email.seconds ?? 0); // stands for slow work that takes the signal, such as fetch
  if (signal.aborted) console.log("interrupted");
  return { sent_to: email.to };
}

module.exports = { PermanentFailure, Worker, connect };
if (require.main === module) {
  new Worker(connect(...process.argv.slice(2)), "emails", deliver, Number(process.env.LEASE_SECONDS ?? 30)).run();
}
