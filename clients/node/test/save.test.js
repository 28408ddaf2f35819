const assert = require("node:assert/strict");
const { test } = require("node:test");
const { MongoClient } = require("mongodb");
const { uri, db, cards, boards, newCustomer, customerWithCard, commandsOf, signed } = require("./fixture.js");

const withoutVersions = (changes) => changes.map(({ version, ...change }) => change);
const whole = { board: "work", title: "Title", body: "", display_name: "" };

test("a new card is created, whatever its own version and rev", async () => {
  const { tenant, key, doc, initial, save, stored, take } = newCustomer();
  const own = { ...doc, version: "2.4.1", rev: 7 };
  const start = new Date();
  await save((session) => cards.insertOne(own, { session }), { cause: "launch-7" });
  const [{ at, ...change }, ...others] = await take("card_outbox", { _id: 0 });
  const create = { ...whole, ...initial };
  assert.deepEqual(change, {
    tenant_id: tenant,
    key,
    version: 1,
    actor: "mona",
    cause: "launch-7",
    create,
    state: initial,
  });
  assert.deepEqual(others, []);
  assert.ok(at >= start && at <= new Date());
  assert.deepEqual(await stored(), own);
});

test("an empty entry of a list is no label or assignee", async () => {
  const toCard = (card) => ({ ...card, labels: [...card.labels, card.priority], assignees: [card.owner] });
  const { edit, take } = await customerWithCard({ toCard });
  await edit({ owner: "ed" });
  await edit({ owner: null });
  const changes = await take("card_outbox", { _id: 0, assign: 1, unassign: 1, "state.labels": 1 });
  assert.deepEqual(changes, [
    { assign: ["ed"], unassign: [], state: { labels: ["bug"] } },
    { assign: [], unassign: ["ed"], state: { labels: ["bug"] } },
  ]);
});

test("an edit sends only its difference", async () => {
  const { edit, take } = await customerWithCard();
  await edit({ column: "done", labels: ["ui"], assignees: [7], due: new Date("2027-03-30T22:30Z"), body: "Text" });
  await edit({ board: "other", locked: true }, { actor: 42, comment: "Moved." });
  await edit({ position: 3 });
  await edit({ position: 3 });
  const lists = { add_labels: ["ui"], remove_labels: ["bug"], assign: ["7"], unassign: [] };
  assert.deepEqual(await take(), [
    { version: 2, actor: "mona", move: "done", ...lists, due: "2027-03-31", body: "Text" },
    { version: 3, actor: "42", comment: "Moved.", board: "other", move: "done", locked: true },
    { version: 4, actor: "mona" },
  ]);
});

test("a title that is cut inside an emoji is sent once", async () => {
  const { edit, take } = await customerWithCard();
  await edit({ title: `a${"😀".repeat(600)}` });
  await take();
  await edit({ column: "done" });
  assert.deepEqual(await take(), [{ version: 3, actor: "mona", move: "done" }]);
});

test("a missed write is sent first, as a bot's change", async () => {
  const { bypass, edit, take } = await customerWithCard();
  await bypass({ column: "done", body: "Migrated" });
  await edit({ title: "Corrected" }, { cause: "launch-7" });
  assert.deepEqual(await take(), [
    { version: 2, actor: "bot:application", move: "done", body: "Migrated" },
    { version: 3, actor: "mona", cause: "launch-7", title: "Corrected" },
  ]);
});

test("a write without an actor is a migration if it changes more than 100 cards", async () => {
  const { tenant, doc, save, take } = newCustomer();
  const docs = Array.from({ length: 101 }, (_, n) => ({ ...doc, _id: `${tenant}-${n}`, n }));
  const actorsOf = async (write, actor) => {
    await save(write, { cards: {}, actor });
    return [...new Set((await take()).map((change) => change.actor))];
  };
  const move = (filter, column) => (session) =>
    cards.updateMany({ team: tenant, ...filter }, { $set: { column } }, { session });
  assert.deepEqual(await actorsOf((session) => cards.insertMany(docs, { session })), ["bot:migration"]);
  assert.deepEqual(await actorsOf(move({ n: { $lt: 100 } }, "doing")), [undefined]);
  assert.deepEqual(await actorsOf(move({}, "done"), "mona"), ["mona"]);
});

test("a card's own address is sent when it changes", async () => {
  const { edit, take } = await customerWithCard();
  await edit({ url: "https://app.example/c/x9" });
  await edit({ position: 3 });
  await edit({ url: null });
  const changes = await take("card_outbox", { _id: 0, url: 1 });
  assert.deepEqual(changes, [{ url: "https://app.example/c/x9" }, {}, { url: "" }]);
});

test("a client with useBigInt64 saves and receives", async (t) => {
  const client = await new MongoClient(uri, { useBigInt64: true }).connect();
  t.after(() => client.close());
  const collection = (name) => client.db(db.databaseName).collection(name);
  const own = { client, cards: collection("cards"), boards: collection("boards"), versions: collection("versions") };
  const { doc, save, receive, stored } = newCustomer(own);
  await save((session) => own.cards.insertOne({ ...doc, estimate: 5n }, { session }));
  await receive({ column: "done" });
  assert.equal((await stored()).column, "done");
});

test("a failed write sends nothing", async () => {
  const { key, doc, save, stored, take } = await customerWithCard();
  const write = async (session) => {
    await cards.updateOne({ _id: key }, { $set: { column: "done" } }, { session });
    throw new Error("the list is full");
  };
  await assert.rejects(save(write), /the list is full/);
  assert.deepEqual(await take(), []);
  assert.deepEqual(await stored(), doc);
});

test("concurrent edits get consecutive versions", async () => {
  const { edit, take } = await customerWithCard();
  await Promise.all(["a", "b", "c"].map((column) => edit({ column })));
  assert.deepEqual(
    (await take()).map((change) => change.version),
    [2, 3, 4],
  );
});

test("a card that the filter selects only after the write is edited", async () => {
  const { edit, take } = await customerWithCard();
  await edit({ column: "done" }, { cards: { column: "done" } });
  assert.deepEqual(await take(), [{ version: 2, actor: "mona", move: "done" }]);
});

test("a card that is restored and changed is imported as it was, and then changed", async () => {
  const { initial, bypass, edit, take } = await customerWithCard();
  await edit({ archived: true }, { cause: "launch-7" });
  await bypass({ title: "Renamed in the archive" });
  await edit({ archived: false, column: "done" });
  const changes = await take();
  assert.deepEqual(withoutVersions(changes), [
    { actor: "mona", cause: "launch-7", delete: true },
    { import: { ...whole, ...initial, title: "Renamed in the archive" } },
    { actor: "mona", move: "done" },
  ]);
  assert.equal(changes[2].version, changes[1].version + 1);
});

test("a card that predates the package is imported at its first change, also from the archive", async () => {
  for (const archived of [false, true]) {
    const { doc, initial, edit, take } = newCustomer();
    await cards.insertOne({ ...doc, archived });
    await edit({ archived: false, column: "done" });
    assert.deepEqual(withoutVersions(await take()), [
      { import: { ...whole, ...initial } },
      { actor: "mona", move: "done" },
    ]);
  }
});

test("a deleted card that is inserted again is imported", async () => {
  const { key, doc, initial, save, take } = await customerWithCard();
  await save((session) => cards.deleteOne({ _id: key }, { session }));
  await save((session) => cards.insertOne(doc, { session }), { comment: "Back." });
  assert.deepEqual(withoutVersions(await take()), [
    { actor: "mona", delete: true },
    { import: { ...whole, ...initial } },
    { actor: "mona", comment: "Back." },
  ]);
});

test("a card from another customer arrives without its former content", async () => {
  const { tenant, doc, initial, edit, take } = newCustomer();
  await cards.insertOne({ ...doc, team: "other", board: "theirs", title: "Their secret" });
  await edit({ team: tenant, board: "work", title: "Title" });
  assert.deepEqual(withoutVersions(await take()), [{ import: { ...whole, ...initial } }]);
});

test("deleting many cards takes few commands, and is one bulk", async () => {
  const { tenant, doc, save, take } = newCustomer();
  await cards.insertMany(Array.from({ length: 200 }, (_, n) => ({ ...doc, _id: `${tenant}-${n}` })));
  const commands = await commandsOf(() =>
    save((session) => cards.deleteMany({ team: tenant }, { session }), { cards: {} }),
  );
  assert.ok(commands.length <= 10, `${commands.length} commands`);
  const changes = await take();
  assert.equal(changes.filter((change) => change.delete && change.bulk === changes[0].bulk).length, 200);
  assert.ok(changes[0].bulk);
});

test("a board is sent with the customer's time zone, and then deleted", async () => {
  const { tenant, triggers, take } = newCustomer();
  const own = { _id: `${tenant}-board` };
  await triggers.save(tenant, { boards: own }, (session) =>
    boards.insertOne({ ...own, team: tenant, title: "Web" }, { session }),
  );
  await triggers.save(tenant, { boards: own }, (session) => boards.deleteOne(own, { session }));
  assert.deepEqual(withoutVersions(await take("board_outbox")), [
    { board: own._id, title: "Web", time_zone: "Europe/Berlin" },
    { board: own._id, delete: true },
  ]);
});

test("an integer tenant is sent as a text", async () => {
  const { doc, triggers } = newCustomer({ ofTenant: (tenant) => ({ team: Number(tenant) }) });
  await triggers.save(4242, { cards: { _id: doc._id } }, (session) =>
    cards.insertOne({ ...doc, team: 4242 }, { session }),
  );
  assert.equal((await db.collection("card_outbox").findOne({ key: doc._id })).tenant_id, "4242");
});

test("a client may prefer secondaries", async (t) => {
  const client = new MongoClient(uri, { readPreference: "secondaryPreferred" });
  t.after(() => client.close());
  const [cards, boards, versions] = ["cards", "boards", "versions"].map((name) =>
    client.db(db.databaseName).collection(name),
  );
  const { doc, save, take } = newCustomer({ client, cards, boards, versions });
  await save((session) => cards.insertOne(doc, { session }));
  assert.equal((await take()).length, 1);
});

test("only with upgradeFrom, a card continues from its document's version and rev", async () => {
  const switched = newCustomer({ upgradeFrom: "0.11.0" });
  await cards.insertOne({ ...switched.doc, version: 5, rev: 3 });
  await switched.receive({ version: 5, rev: 3, column: "stale" });
  await switched.receive({ version: 5, rev: 4, locked: true });
  await switched.edit({ column: "done" });
  assert.deepEqual(await switched.take(), [{ version: 6, actor: "mona", move: "done" }]);
  assert.deepEqual(await switched.stored(), { ...switched.doc, version: 5, rev: 3, column: "done", locked: true });

  const other = newCustomer();
  await cards.insertOne({ ...other.doc, version: 5, rev: 3 });
  await other.edit({ column: "done" });
  assert.ok((await other.take())[0].import);
});

test("a verified launch's save sets the cause", async () => {
  const { tenant, key, triggers, take } = await customerWithCard();
  const { save } = triggers.verify(tenant, ...signed(tenant, { type: "launch" }, { id: "12/archive" }));
  await save({ cards: { _id: key } }, (session) =>
    cards.updateOne({ _id: key }, { $set: { column: "done" } }, { session }),
  );
  assert.deepEqual(await take(), [{ version: 2, cause: "12/archive", move: "done" }]);
});
