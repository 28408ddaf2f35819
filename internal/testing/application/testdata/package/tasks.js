// An application on the plain driver. It has Meteor's ids, one assignee for each card, and its own version and rev.
// Require this file after connecting.
const assert = require("node:assert/strict");
const { randomInt } = require("node:crypto");
const express = require("express");
const { connection } = require("mongoose");
const { connect } = require("triggerd-mongodb");
const { call, eventually, copiesOf, drained } = require("../kanban/harness.js");

const client = connection.getClient();
const [cards, boards, versions, comments, launches] =
  ["cards", "boards", "versions", "comments", "launches"].map((name) => connection.db.collection(name));

const alphabet = "23456789ABCDEFGHJKLMNPQRSTWXYZabcdefghijkmnopqrstuvwxyz";
const newId = () => `X${Array.from({ length: 16 }, () => alphabet[randomInt(alphabet.length)]).join("")}`;

const options = {
  client, cards, boards, versions,
  ofTenant: (team) => ({ team, archived: { $ne: true } }),
  idOf: (key) => key,
  settingsOf: () => ({ timeZone: "UTC" }),
  toBoard: (board) => ({ title: board.title, columns: board.lists.map((id) => ({ id, name: id })), one_assignee: true }),
  toCard: (card) => ({ ...card, column: card.list, assignees: card.owner ? [card.owner] : [] }),
  // The list "full" refuses cards. The field "results" has the values that have arrived.
  toUpdate({ column, labels, assignees, due }, card) {
    const list = column === "full" ? undefined : column;
    const results = [...(card.results ?? []), list, assignees?.[0]].filter(Boolean);
    return { list, labels, due, owner: assignees && (assignees[0] ?? null), results };
  },
  addComment: ({ id, text }, card, session) => comments.updateOne({ card: card._id, id }, { $set: { text } }, { session, upsert: true }),
};
const triggers = connect(options);

// The tenants that don't use triggers, such as those that have yet to switch to the package.
const modules = new Map();

const newCard = (team, board, fields) =>
  ({ _id: newId(), team, board, list: "todo", title: "Task", labels: [], owner: null, due: "", version: "2.4.1", rev: 7, ...fields });

const app = express().use(express.raw({ type: "application/json" }));

app.post("/feed/:tenant", async ({ params: { tenant }, headers, body }, res) => {
  await (modules.get(tenant) ?? triggers).receive(tenant, headers, body);
  res.json({});
});

app.post("/actions/:tenant", async ({ params: { tenant }, headers, body }, res) => {
  const { bot, card, args } = triggers.verify(tenant, headers, body);
  const cause = headers["webhook-id"];
  const created = bot.name === "create-card" && newCard(tenant, args.board, { title: "Created" });
  const own = { _id: created ? created._id : card.key };
  await triggers.save(tenant, { cards: own, cause }, async (session) => {
    if (await launches.findOneAndUpdate({ _id: cause }, { $set: { tenant } }, { session, upsert: true })) return;
    await (created ? cards.insertOne(created, { session }) : cards.updateOne(own, { $set: { archived: true } }, { session }));
  });
  res.json({});
});

// newCustomer stores a board with cards, and imports them with a module, which is the package by default.
async function newCustomer(cardFields, { module = triggers, idOf = newId } = {}) {
  const tenant = idOf();
  const board = idOf();
  modules.set(tenant, module);
  const docs = cardFields.map((fields) => newCard(tenant, board, fields));
  await boards.insertOne({ _id: board, team: tenant, title: "Work", lists: ["todo", "doing", "checked", "full", "done"], version: "3.1" });
  await cards.insertMany(docs, { ignoreUndefined: true });
  const offered = { url: `${process.env.APP_URL}/actions/${tenant}`, for_members: true };
  const bots = [
    { name: "create-card", title: "Create a card", inputs: [{ name: "board", title: "Board", type: "board" }], ...offered },
    { name: "archive-card", title: "Archive the card", ...offered },
  ];
  const customer = {
    tenant, board, keys: docs.map((doc) => doc._id),
    provision: () => module.provision(tenant, { bots }),
    async import() {
      await customer.provision();
      await module.importAll(tenant);
      await drained(tenant);
    },
    rule: (name, on, rest) => call(tenant, "POST", "subscriptions", { name, on: { board, ...on }, ...rest }),
    stored: (_id) => cards.findOne({ _id }),
    edit: (_id, update, scope) =>
      modules.get(tenant).save(tenant, { cards: { _id }, actor: "mona", ...scope }, (session) => cards.updateOne({ _id }, update, { session })),

    // agree waits until no change is left, and both sides have the same cards.
    agree: () => eventually(async () => {
      await drained(tenant);
      const ofDoc = ({ _id, list, title, labels, owner, due }) => [_id, [list, title, labels.toSorted(), owner ? [owner] : [], due]];
      const ofCopy = ({ key, column, title, labels, assignees, due = "" }) => [key, [column, title, labels.toSorted(), assignees, due]];
      const own = await cards.find(options.ofTenant(tenant)).toArray();
      assert.deepEqual(Object.fromEntries(Object.values(await copiesOf(tenant)).map(ofCopy)), Object.fromEntries(own.map(ofDoc)));
    }),
  };
  return customer;
}

module.exports = { client, cards, boards, comments, options, triggers, modules, app, newId, newCard, newCustomer };
