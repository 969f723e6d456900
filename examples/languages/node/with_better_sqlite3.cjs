// An order and its job in one transaction of better-sqlite3:
//
//     node with_better_sqlite3.cjs DATABASE EXTENSION

const Database = require("better-sqlite3");

const [DATABASE, EXTENSION] = process.argv.slice(2);

const db = new Database(DATABASE);
db.pragma("synchronous = FULL"); // with the driver's default, a power cut loses commits
db.loadExtension(EXTENSION);
db.exec("SELECT honker_bootstrap()");
db.exec("CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY, customer)");

const enqueue = db.prepare("SELECT skein_enqueue(?, ?)");
const insertOrder = db.prepare("INSERT INTO orders VALUES (?, ?)");

const placeOrder = db.transaction((orderId, customer) => {
  enqueue.get("receipts", JSON.stringify({ order: orderId, to: customer }));
  insertOrder.run(orderId, customer);
}).immediate;

placeOrder(1, "ann@example.org");
try {
  placeOrder(1, "ben@example.org");
} catch (error) {
  if (error.code !== "SQLITE_CONSTRAINT_PRIMARYKEY") throw error;
  console.log("the second order 1 was rolled back, with its job");
}
