// One process runs all tests, so that they share the driver and a database.

const { readdirSync } = require("node:fs");

for (const file of readdirSync(__dirname)) {
  if (file.endsWith(".test.js")) require(`./${file}`);
}
