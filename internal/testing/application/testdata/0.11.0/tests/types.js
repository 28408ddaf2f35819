// The module, in an application that stores every id in one type.
const assert = require("node:assert/strict");
const express = require("express");
const mongoose = require("mongoose");
const { run, listen, call, eventually, copiesOf, drained, echo, bytesOf, withFields, assertSameBytes } = require("./harness.js");

const { ObjectId, Long, UUID, Double, Decimal128 } = mongoose.mongo.BSON;
const digits = (number, length) => String(number).padStart(length, "0");
const types = {
  ObjectId: { make: (n) => new ObjectId(`abc${digits(n, 21)}`), parse: (text) => new ObjectId(text) },
  integer: { make: (n) => n, parse: Number },
  "small Long": { make: (n) => Long.fromNumber(n), parse: (text) => Long.fromString(text) },
  "large Long": { make: (n) => Long.fromString(`9007199254${digits(n, 9)}`), parse: (text) => Long.fromString(text) },
  UUID: { make: (n) => new UUID(`0a1b2c3d-0000-4000-8000-${digits(n, 12)}`), parse: (text) => new UUID(text) },
  string: { make: (n) => `id-${n}`, parse: String },
};

// Each row has a zone, a stored date and its day, and the day that a rule sets with the resulting date.
const dates = [
  ["Europe/Berlin", "2027-03-30T22:00:00.000Z", "2027-03-31", "2027-01-15", "2027-01-14T23:00:00.000Z"],
  ["America/Los_Angeles", "2027-03-31T01:30:15.250Z", "2027-03-30", "2027-03-13", "2027-03-14T02:30:15.250Z"],
  ["Pacific/Kiritimati", "2027-03-30T10:00:00.000Z", "2027-03-31", "2027-04-02", "2027-04-01T10:00:00.000Z"],
  ["Asia/Kathmandu", "2027-03-31T18:14:59.999Z", "2027-03-31", "2028-02-29", "2028-02-29T18:14:59.999Z"],
  ["America/Havana", "2027-03-01T05:00:00.000Z", "2027-03-01", "2027-03-14", "2027-03-14T05:00:00.000Z"], // has no midnight
  ["UTC", null, undefined, "2027-03-31", "2027-03-31T12:00:00.000Z"],
];

const modules = new Map();
let tenants = 0;

// customer stores a board and three cards, and imports them.
async function customer({ make, parse }, timeZone, due, labels = [make(32), make(31)]) {
  const number = ++tenants;
  const owner = make(1000 + number);
  const tenant = String(owner);
  const db = mongoose.connection;
  const cards = db.collection(`cards${number}`);
  const boards = db.collection(`boards${number}`);
  const entries = (...numbers) => numbers.map((n) => ({ id: make(n), name: `Name ${n}` }));
  const restore = (values) => values?.map((value) => (typeof value === "string" ? parse(value) : value));
  const triggers = require(`${process.env.KANBAN}/triggers.js`)({
    client: db.getClient(), cards, boards, versions: db.collection("versions"),
    ofTenant: (id) => ({ owner: parse(id) }),
    idOf: parse,
    settingsOf: () => ({ timeZone }),
    toBoard: () => ({ columns: entries(11, 12), people: entries(21, 22, 23), labels: entries(31, 32, 33) }),
    toCard: (doc) => ({ ...doc, history: { author: doc.assignees?.[0] } }),
    toUpdate: (changed, doc) => ({
      column: changed.column && parse(changed.column), labels: restore(changed.labels), assignees: restore(changed.assignees),
      due: "due" in changed ? triggers.onDay(changed.due, doc.due, timeZone) : undefined, locked: changed.locked,
    }),
  });
  modules.set(tenant, triggers);
  const place = { owner, board: make(1), column: make(11) };
  await boards.insertOne({ _id: make(1), owner });
  await cards.insertMany([
    {
      _id: make(41), ...place, title: "Full", labels, assignees: [make(22), make(21)], due, locked: false,
      estimate: new Double(3), price: Decimal128.fromString("19.90"),
    },
    { _id: make(42), ...place, title: null, labels: null, assignees: [], due: null, locked: true },
    { _id: make(43), ...place },
  ]);
  const original = await bytesOf(cards, {});
  await triggers.provision(tenant);
  await triggers.importAll(tenant);
  await echo(tenant, cards, {});
  assertSameBytes(await bytesOf(cards, {}), original);

  const key = String(make(41));
  const edit = (fields) =>
    triggers.save(tenant, { cards: { _id: make(41) }, actor: String(make(21)) }, (session) =>
      cards.updateOne({ _id: make(41) }, { $set: fields }, { session }));
  // expect waits until the first card has these fields, and all else is as it was. An echo must then change nothing.
  const expect = async (fields) => {
    const expected = [withFields(original[0], fields), ...original.slice(1)];
    await eventually(async () => assertSameBytes(await bytesOf(cards, {}), expected));
    await echo(tenant, cards, {});
    assertSameBytes(await bytesOf(cards, {}), expected);
  };
  const rule = (action) => call(tenant, "POST", "subscriptions", { name: "rule", on: { board: String(make(1)), to: String(make(12)) }, do: action });
  return { tenant, edit, expect, rule, copy: async () => (await copiesOf(tenant))[key] };
}

async function keepsIds(type) {
  const { make } = type;
  const { tenant, edit, expect, rule, copy } = await customer(type, "Europe/Berlin", new Date("2027-03-31T15:30:00Z"));
  assert.equal((await copiesOf(tenant))[make(42)].locked, true);

  const edited = { title: "Edited", labels: [make(32)], assignees: [make(23), make(22), make(21)], due: null };
  await edit(edited);
  await expect(edited);
  assert.deepEqual((await copy()).assignees.sort(), [21, 22, 23].map((n) => String(make(n))));
  assert.equal((await copy()).due, undefined);

  await rule({ move: String(make(11)), add_labels: [String(make(31))], unassign: [String(make(22))], lock: true });
  await edit({ column: make(12) });
  await expect({ ...edited, labels: [make(32), make(31)], assignees: [make(23), make(21)], locked: true });
}

async function keepsTheTimeOfDay([timeZone, stored, day, newDay, newDate]) {
  const { edit, expect, rule, copy } = await customer(types.string, timeZone, stored && new Date(stored));
  assert.equal((await copy()).due, day);
  await rule({ due: newDay });
  await edit({ column: "id-12" });
  await expect({ column: "id-12", due: new Date(newDate) });
  assert.equal((await copy()).due, newDay);
}

run(async () => {
  const app = express();
  app.post("/feed/:tenant", express.raw({ type: "application/json" }), async (req, res) => {
    res.json(await modules.get(req.params.tenant).receive(req.params.tenant, req.headers, req.body));
  });
  await listen(app);
  return {
    ...Object.fromEntries(Object.entries(types).map(([name, type]) => [name, () => keepsIds(type)])),
    ...Object.fromEntries(dates.map((row) => [row[0], () => keepsTheTimeOfDay(row)])),

    async "a list of mixed types"() {
      const labels = [7, new ObjectId(), Long.fromNumber(5), "text", new UUID()];
      const { edit, expect, rule } = await customer(types.string, "UTC", null, labels);
      await rule({ add_labels: ["id-33"] });
      await edit({ column: "id-12" });
      await expect({ column: "id-12", labels: [...labels, "id-33"] });
    },

    async "a rule removes the due date"() {
      const { edit, expect, rule } = await customer(types.string, "UTC", new Date("2027-03-31T15:30:00Z"));
      await rule({ due: "none" });
      await edit({ column: "id-12" });
      await expect({ column: "id-12", due: null });
    },

    async "a date that triggerd can't store blocks nothing"() {
      const { tenant, edit, expect, copy } = await customer(types.string, "UTC", new Date("0027-03-31T15:30:00Z"));
      await edit({ title: "Edited" });
      await drained(tenant);
      assert.equal((await copy()).title, "Edited");
      await expect({ title: "Edited" });
    },
  };
});
