const assert = require("node:assert/strict");
const { createHmac } = require("node:crypto");
const { once } = require("node:events");
const { setTimeout: sleep } = require("node:timers/promises");
const mongoose = require("mongoose");
const { Webhook } = require("standardwebhooks");

const env = process.env;
const { BSON } = mongoose.mongo;

// run connects to MongoDB, and runs the scenarios that setUp returns at the same time. Each uses its own tenant.
async function run(setUp) {
  await mongoose.connect(env.MONGO_URI, { dbName: env.APP_DATABASE });
  await Promise.all(Object.entries(await setUp()).map(async ([name, scenario]) => {
    try {
      await scenario();
      console.log("passed:", name);
    } catch (error) {
      console.log("FAILED:", name, error);
      process.exit(1);
    }
  }));
  console.log("all scenarios passed");
  process.exit(0);
}

async function listen(app) {
  const server = app.listen(0, "127.0.0.1");
  await once(server, "listening");
  env.APP_URL = `http://127.0.0.1:${server.address().port}`;
}

async function request(url, method, headers, body) {
  if (body) headers["content-type"] = "application/json";
  const response = await fetch(url, { method, headers, body: JSON.stringify(body) });
  const text = await response.text();
  assert.ok(response.ok, `${method} ${url}: ${text}`);
  return JSON.parse(text || "null");
}

// signedFetch sends a launch to the application with the signature of the tenant signer.
function signedFetch(path, launch, { signer, id = "1", tail = "" }) {
  const secret = createHmac("sha256", env.MASTER_SECRET).update(signer).digest("base64");
  const body = JSON.stringify(launch);
  const now = new Date();
  const headers = {
    "content-type": "application/json", "webhook-id": id, "webhook-timestamp": Math.floor(now / 1000),
    "webhook-signature": new Webhook(secret).sign(id, now, body),
  };
  return fetch(`${env.APP_URL}/${path}`, { method: "POST", headers, body: body + tail });
}

const signedPost = async (...args) => (await signedFetch(...args)).status;

async function call(tenant, method, path, body) {
  return request(`${env.TRIGGERD_URL}/v1/tenants/${tenant}/${path}`, method, { authorization: `Bearer ${env.TRIGGERD_TOKEN}` }, body);
}

// eventually repeats a check until it passes. Its deadline only turns a hang into a failure.
async function eventually(check) {
  for (const deadline = Date.now() + 180_000; ; await sleep(250)) {
    try {
      return await check();
    } catch (error) {
      if (Date.now() > deadline) throw error;
    }
  }
}

// copiesOf returns triggerd's cards by their keys.
async function copiesOf(tenant, after = "") {
  const { items, next } = await call(tenant, "GET", `cards?limit=100&after=${encodeURIComponent(after)}`);
  return { ...Object.fromEntries(items.map((card) => [card.key, card])), ...(next && (await copiesOf(tenant, next))) };
}

// drained waits until triggerd has applied all of a tenant's changes.
function drained(tenant) {
  const triggerd = mongoose.connection.getClient().db(env.TRIGGERD_DATABASE);
  return eventually(async () => {
    for (const outbox of ["board_outbox", "card_outbox"]) {
      assert.equal(await triggerd.collection(outbox).findOne({ tenant_id: tenant }), null);
    }
  });
}

// echo has the feed send every card, and waits until the application has stored each card's latest state.
async function echo(tenant, cards, filter) {
  await drained(tenant);
  await call(tenant, "POST", "subscriptions/sync/run", { all: true });
  await eventually(async () => {
    const docs = await cards.find(filter, { promoteLongs: false }).toArray();
    const ids = docs.map(({ _id }) => `${tenant}/cards/${_id}`);
    const records = await mongoose.connection.collection("versions").find({ _id: { $in: ids } }).toArray();
    assert.equal(records.length, docs.length);
    const own = records.map(({ _id, version, rev }) => `${_id.split("/cards/")[1]} ${version} ${rev}`);
    const copies = Object.values(await copiesOf(tenant)).map(({ key, version, rev }) => `${key} ${version} ${rev}`);
    assert.deepEqual(own.sort(), copies.sort());
  });
}

// bytesOf returns the stored documents.
async function bytesOf(collection, filter, session) {
  const docs = await collection.find(filter, { session, raw: true, sort: { _id: 1 } }).toArray();
  return docs.map((bytes) => Buffer.from(bytes));
}

// withFields returns a document's bytes after a change of some fields.
const withFields = (bytes, fields) => Buffer.from(BSON.serialize({ ...BSON.deserialize(bytes, { promoteValues: false }), ...fields }));

function assertSameBytes(actual, expected) {
  const readable = (bytes) => BSON.EJSON.serialize(BSON.deserialize(bytes, { promoteValues: false }), { relaxed: false });
  assert.deepEqual(actual.map(readable), expected.map(readable));
  assert.deepEqual(actual, expected);
}

module.exports = { run, listen, request, signedFetch, signedPost, call, eventually, copiesOf, drained, echo, bytesOf, withFields, assertSameBytes };
