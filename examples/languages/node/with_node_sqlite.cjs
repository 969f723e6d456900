// An order and its job in one transaction of node:sqlite:
//
//     node with_node_sqlite.cjs DATABASE EXTENSION

const { DatabaseSync } = require("node:sqlite");

const [DATABASE, EXTENSION] = process.argv.slice(2);

const db = new DatabaseSync(DATABASE, { allowExtension: true, timeout: 5000 });
db.exec("PRAGMA synchronous = FULL");
db.loadExtension(EXTENSION);
db.exec("SELECT honker_bootstrap()");
db.exec("CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY, customer)");

function placeOrder(orderId, customer) {
  const payload = JSON.stringify({ order: orderId, to: customer });
  db.exec("BEGIN IMMEDIATE");
  try {
    db.prepare("SELECT skein_enqueue(?, ?)").get("receipts", payload);
    db.prepare("INSERT INTO orders VALUES (?, ?)").run(orderId, customer);
    db.exec("COMMIT");
  } finally {
    if (db.isTransaction) db.exec("ROLLBACK");
  }
}

placeOrder(1, "ann@example.org");
try {
  placeOrder(1, "ben@example.org");
} catch (error) {
  if (!error.message.startsWith("UNIQUE constraint failed")) throw error;
  console.log("the second order 1 was rolled back, with its job");
}
