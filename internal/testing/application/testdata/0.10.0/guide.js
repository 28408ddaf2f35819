const assert = require("node:assert/strict");
const { once } = require("node:events");
const { createServer } = require("node:http");
const { buffer } = require("node:stream/consumers");
const { setTimeout: sleep } = require("node:timers/promises");
const { MongoClient } = require("mongodb");
const { provision, triggersLink, save, importAll, receive } = require("./triggers.js");

const db = new MongoClient(process.env.MONGO_URI).db(process.env.APP_DATABASE);
const cards = db.collection("cards");
const launches = [];

async function call(method, path, body) {
  const headers = { authorization: `Bearer ${process.env.TRIGGERD_TOKEN}` };
  if (body) headers["content-type"] = "application/json";
  const response = await fetch(`${process.env.TRIGGERD_URL}/v1/${path}`, { method, headers, body: JSON.stringify(body) });
  const text = await response.text();
  assert.ok(response.ok, text);
  return JSON.parse(text);
}

// eventually repeats a check until it passes. Its deadline only turns a hang into a failure.
async function eventually(check) {
  for (const deadline = Date.now() + 180_000; ; await sleep(100)) {
    try {
      return await check();
    } catch (error) {
      if (Date.now() > deadline) throw error;
    }
  }
}

// agree checks that both sides have exactly these cards, and that the feed has returned each card's latest version.
async function agree(...expected) {
  const brief = (card) => [card.key, card.column, ...(card.assignees ?? [])].join(" ");
  const own = await cards.find({ deleted: { $ne: true }, rev: { $gt: 0 } }).toArray();
  assert.deepEqual(own.map(brief).sort(), expected);
  assert.deepEqual((await call("GET", "tenants/home/cards")).items.map(brief).sort(), expected);
}

async function main() {
  const server = createServer(async (request, response) => {
    const launch = [request.headers, await buffer(request)];
    launches.push(launch);
    response.writeHead(await receive(request.url.split("/")[2], ...launch).catch(() => 500)).end();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  process.env.APP_URL = `http://127.0.0.1:${server.address().port}`;
  const old = { tenant: "home", board: "work", column: "ready", title: "Old", active_at: new Date("2020-01-01") };
  await cards.insertMany([{ ...old, key: "T-15" }, { ...old, key: "T-16" }]);

  // guide: provision
  await eventually(() => agree("T-15 ready", "T-16 ready"));
  const backup = await cards.find().toArray();
  assert.equal((await call("POST", "tenants/home/bots/app/test")).accepted, true);
  const claim = { assign: ["${actor.login}"], comment: "Claimed." };
  await call("POST", "tenants/home/subscriptions", { name: "claim", on: { board: "work", to: "ready" }, do: claim });

  // guide: changes
  await eventually(() => agree("T-15 ready", "T-17 ready u42"));
  await eventually(async () => assert.equal(await db.collection("comments").countDocuments({ text: "Claimed." }), 1));
  await call("POST", "tenants/home/subscriptions/claim/undo", {});
  await eventually(() => agree("T-15 ready", "T-17 ready"));

  for (const [headers, body] of launches.toReversed()) {
    assert.equal(await receive("home", headers, body), 204);
    assert.equal(await receive("other", headers, body), 401);
    assert.equal(await receive("home", headers, `${body} `), 401);
    assert.equal(await receive("home", {}, body), 401);
    await agree("T-15 ready", "T-17 ready");
  }
  assert.equal(await db.collection("comments").countDocuments(), 1);

  await cards.deleteMany();
  await cards.insertMany(backup);
  await importAll("home");
  await save("home", "T-16", { $set: { column: "done" } }, () => ({ move: "done" }));
  await eventually(() => agree("T-15 ready", "T-16 done"));

  // guide: link
  assert.equal((await fetch(url)).status, 200);
  assert.equal((await call("GET", "tokens")).items.find((token) => token.name === "u42").role, "member");
  console.log("the copies agree");
  process.exit(0);
}

main();
