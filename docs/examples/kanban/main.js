const { once } = require("node:events");
const mongoose = require("mongoose");

async function main() {
  const { MONGO_URI, APP_DATABASE, APP_URL } = process.env;
  await mongoose.connect(MONGO_URI, { dbName: APP_DATABASE });
  const app = require("./server.js"); // it needs the connection
  await once(app.listen(new URL(APP_URL).port, "127.0.0.1"), "listening");
  await require("./seed.js")();
  console.log(`The kanban application runs at ${APP_URL} until you press Ctrl-C.`);
}

main();
