// Runs the statements of the scenarios on the connection of the example for Node.js; see scenarios_test.py.
const readline = require("node:readline");
const { connect } = require("../../examples/languages/node/worker.cjs");

const { types } = require("pg");
types.setTypeParser(types.builtins.INT8, Number);

// The example sends literals to a server, whereas most programs bind parameters.
async function query(database, statement, ...values) {
  if (!database.pool) return database.query(statement, ...values);
  let count = 0;
  const text = statement.replaceAll("?", () => `$${++count}`);
  return (await database.pool.query({ text, values, rowMode: "array" })).rows;
}

async function main() {
  const database = connect(...process.argv.slice(2));
  for await (const line of readline.createInterface({ input: process.stdin })) {
    console.log(JSON.stringify(await query(database, ...JSON.parse(line)).catch((error) => error.message)));
  }
}

main();
