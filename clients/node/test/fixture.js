// An application on a real replica set. No triggerd runs: the tests read the outboxes, and send the launches themselves.

const assert = require("node:assert/strict");
const { createHmac, randomUUID } = require("node:crypto");
const { after, before } = require("node:test");
const { MongoClient } = require("mongodb");
const { Webhook } = require("standardwebhooks");
const { connect } = require("../index.js");

const uri = process.env.TRIGGERD_TEST_MONGO_URI;
assert.ok(uri, "set TRIGGERD_TEST_MONGO_URI to a replica set, such as that of `make testdb`");

// The outboxes are in the application's database, because each further database is costly.
const client = new MongoClient(uri, { monitorCommands: true });
const db = client.db(`t_${randomUUID().replaceAll("-", "").slice(0, 20)}`);
const [cards, boards, versions] = ["cards", "boards", "versions"].map((name) => db.collection(name));
Object.assign(process.env, { TRIGGERD_DATABASE: db.databaseName, MASTER_SECRET: "the master secret" });

before(() => client.connect());
after(async () => {
  await db.dropDatabase();
  await client.close();
});

const options = {
  client,
  cards,
  boards,
  versions,
  ofTenant: (tenant) => ({ team: tenant, archived: { $ne: true } }),
  idOf: (key) => key,
  settingsOf: () => ({ timeZone: "Europe/Berlin" }),
  toBoard: (board) => ({ title: board.title }),
  toCard: (card) => card,
  toUpdate: (result) => result,
  addComment: ({ id, text }, card, session) =>
    cards.updateOne({ _id: card._id }, { $set: { [`comments.${id}`]: text } }, { session }),
};

// signed returns the headers and the body of a launch, signed by the specification's own library.
function signed(tenant, launch, { master = process.env.MASTER_SECRET, at = new Date(), id = "launch-1" } = {}) {
  const secret = createHmac("sha256", master).update(tenant).digest("base64");
  const body = JSON.stringify(launch);
  const headers = {
    "webhook-id": id,
    "webhook-timestamp": String(Math.floor(at / 1000)),
    "webhook-signature": new Webhook(secret).sign(id, at, body),
  };
  return [headers, body];
}

let customers = 0;

// newCustomer returns a tenant without cards, and functions for its card with the id key.
function newCustomer(ownOptions) {
  const tenant = `team${++customers}`;
  const key = `${tenant}-card`;
  const triggers = connect({ ...options, ...ownOptions });
  const own = { _id: key };
  const initial = { column: "todo", labels: ["bug"], assignees: [], due: "", locked: false };
  const save = (write, scope) => triggers.save(tenant, { cards: own, actor: "mona", ...scope }, write);
  return {
    tenant,
    key,
    triggers,
    initial,
    save,
    doc: { ...own, team: tenant, board: "work", title: "Title", ...initial },
    stored: () => cards.findOne(own),
    edit: (fields, scope) => save((session) => cards.updateOne(own, { $set: fields }, { session }), scope),
    bypass: (fields) => cards.updateOne(own, { $set: fields }),
    receive: (state, rest) =>
      triggers.receive(
        tenant,
        ...signed(tenant, { state: { key, version: 1, rev: 2, ...initial, ...state }, ...rest }),
      ),

    // take removes and returns the tenant's changes, with only the fields that most tests compare.
    async take(outbox = "card_outbox", projection = { _id: 0, tenant_id: 0, key: 0, at: 0, state: 0 }) {
      const filter = { tenant_id: tenant };
      const changes = await db.collection(outbox).find(filter, { projection }).sort({ key: 1, version: 1 }).toArray();
      await db.collection(outbox).deleteMany(filter);
      return changes;
    },
  };
}

// customerWithCard returns a customer whose card has version 1.
async function customerWithCard(ownOptions) {
  const customer = newCustomer(ownOptions);
  await customer.save((session) => cards.insertOne(customer.doc, { session }));
  await customer.take();
  return customer;
}

// commandsOf returns the commands that work sends.
async function commandsOf(work) {
  const commands = [];
  const record = ({ command }) => commands.push(command);
  client.on("commandStarted", record);
  await work();
  client.off("commandStarted", record);
  return commands;
}

module.exports = {
  uri,
  client,
  db,
  cards,
  boards,
  versions,
  options,
  signed,
  newCustomer,
  customerWithCard,
  commandsOf,
};
