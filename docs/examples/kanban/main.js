const { once } = require("node:events");
const mongoose = require("mongoose");
const seed = require("./seed.js");
const app = require("./server.js");

async function main() {
  const { MONGO_URI, APP_DATABASE, APP_URL } = process.env;
  await mongoose.connect(MONGO_URI, { dbName: APP_DATABASE });
  await once(app.listen(new URL(APP_URL).port, "127.0.0.1"), "listening");
  await seed();
  console.log(`The kanban application runs at ${APP_URL} until you press Ctrl-C.`);
}

main();
