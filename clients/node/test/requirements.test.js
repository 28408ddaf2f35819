const assert = require("node:assert/strict");
const { test } = require("node:test");
const connect = require("../index.js");
const { client, cards, boards, options, newCustomer, customerWithCard } = require("./fixture.js");

test("the package is the function connect, and also has it by name", async () => {
  assert.equal(connect.connect, connect);
  assert.equal((await import("../index.js")).connect, connect);
});

test("connect names a wrong option", () => {
  const model = Object.assign(() => {}, { insertMany() {} });
  const wrong = { client: undefined, cards: model, versions: undefined, toCard: undefined, upgradeFrom: "0.10.0" };
  for (const [name, value] of Object.entries(wrong)) {
    assert.throws(() => connect({ ...options, [name]: value }), new RegExp(`the option ${name} must`));
  }
});

test("connect rejects an old driver", () => {
  const old = { withSession() {}, options: { metadata: { driver: { version: "5.9.2|7.8.7" } } } };
  assert.throws(() => connect({ ...options, client: old }), /driver has version 5: upgrade to driver 6/);
});

test("a function can supply the client later", async () => {
  let connected;
  const { doc, save, take } = newCustomer({ client: () => connected });
  const create = (session) => cards.insertOne(doc, { session });
  await assert.rejects(save(create), /connect before the first call/);
  connected = client;
  await save(create);
  assert.equal((await take()).length, 1);
});

test("save rejects a card without the tenant's field", async () => {
  await customerWithCard();
  const { doc, save, stored } = newCustomer();
  const { team, ...withoutTeam } = doc;
  await assert.rejects(
    save((session) => cards.insertOne(withoutTeam, { session })),
    /lack the tenant's field "team"/,
  );
  assert.equal(await stored(), null);
});

test("save accepts a card that lacks another field of ofTenant", async () => {
  const { doc, save, take } = newCustomer({ ofTenant: (team) => ({ team, kind: "task" }) });
  await save((session) => cards.insertOne(doc, { session }));
  assert.deepEqual(await take(), []);
});

test("save rejects a toCard that returns a promise", async () => {
  const { doc, save, stored } = newCustomer({ toCard: async (card) => card });
  await assert.rejects(
    save((session) => cards.insertOne(doc, { session })),
    /toCard must not be async/,
  );
  assert.equal(await stored(), null);
});

test("save rejects a board's unknown time zone", async () => {
  const { tenant, triggers } = newCustomer({ toBoard: () => ({ time_zone: "Tokyo" }) });
  const board = { _id: `${tenant}-board`, team: tenant };
  const create = (session) => boards.insertOne(board, { session });
  await assert.rejects(triggers.save(tenant, { boards: board }, create), /"Tokyo" is unknown/);
});

test("save rejects an unknown time zone, missing settings and a missing tenant", async () => {
  const create = ({ doc, save }) => save((session) => cards.insertOne(doc, { session }));
  const rails = newCustomer({ settingsOf: () => ({ timeZone: "Eastern Time (US & Canada)" }) });
  await assert.rejects(create(rails), /the time zone "Eastern Time \(US & Canada\)" is unknown/);
  assert.equal(await rails.stored(), null);
  await assert.rejects(create(newCustomer({ settingsOf: () => null })), /settingsOf has returned nothing/);
  for (const tenant of [undefined, "", "a/b", {}]) {
    await assert.rejects(
      rails.triggers.save(tenant, {}, () => {}),
      /the tenant must be an id/,
    );
  }
});

test("a missing variable is named", async () => {
  const { tenant, triggers } = newCustomer();
  delete process.env.APP_URL;
  await assert.rejects(triggers.provision(tenant), /APP_URL is not set/);
});

test("a comment without addComment fails, so that triggerd retries", async () => {
  const { receive } = await customerWithCard({ addComment: undefined });
  await assert.rejects(receive({}, { comment: { id: "c1" } }), /the option addComment is missing/);
});
