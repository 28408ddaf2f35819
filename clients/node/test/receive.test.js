const assert = require("node:assert/strict");
const { test } = require("node:test");
const { cards, boards, versions, newCustomer, customerWithCard, commandsOf } = require("./fixture.js");

// The actor of the differences that the package discovers.
const actor = "bot:application";

test("a result changes only its fields, and sends nothing", async () => {
  const results = [];
  const toUpdate = (result) => results[results.push(result) - 1];
  const { doc, receive, edit, stored, take } = await customerWithCard({ toUpdate });
  await receive({ rev: 1 });
  await receive({ column: "done", labels: ["ai", "bug"] });
  assert.deepEqual(results, [{ column: "done", labels: ["bug", "ai"] }]);
  assert.deepEqual(await stored(), { ...doc, column: "done", labels: ["bug", "ai"] });
  await edit({ title: "Next" });
  assert.deepEqual(await take(), [{ version: 2, actor: "mona", title: "Next" }]);
});

test("a late result stores only its comment", async () => {
  const { doc, receive, edit, stored } = await customerWithCard();
  await receive({ rev: 5 });
  await receive({ rev: 4, locked: true });
  await edit({ title: "Next" });
  await receive({ rev: 6, locked: true }, { comment: { id: "c1", text: "Hello." } });
  assert.deepEqual(await stored(), { ...doc, title: "Next", comments: { c1: "Hello." } });
});

test("a result reverts no missed write, and loses to it in the same field", async () => {
  const { doc, initial, bypass, receive, stored, take } = await customerWithCard();
  const missed = { column: "review", assignees: ["ravi"] };
  await bypass(missed);
  await receive({ column: "done", locked: true });
  assert.deepEqual(await stored(), { ...doc, ...missed, locked: true });
  assert.deepEqual(await take("card_outbox", { _id: 0, tenant_id: 0, key: 0, at: 0 }), [
    {
      version: 2,
      actor,
      move: "review",
      assign: ["ravi"],
      unassign: [],
      state: { ...initial, ...missed, locked: true },
    },
  ]);
});

test("a result doesn't move a card that a missed write has put on another board", async () => {
  const { bypass, receive, stored, take } = await customerWithCard();
  await bypass({ board: "other" });
  await receive({ column: "done" });
  assert.equal((await stored()).column, "todo");
  assert.deepEqual(await take(), [{ version: 2, actor, board: "other", move: "todo" }]);
});

test("a write that lands while a result is being stored isn't reverted", async () => {
  let pending = { column: "review" };
  const { bypass, receive, stored, take } = await customerWithCard({
    async toUpdate(result) {
      if (pending) await bypass(pending);
      pending = null;
      return result;
    },
  });
  await receive({ column: "done" });
  assert.equal((await stored()).column, "review");
  assert.deepEqual(await take(), [{ version: 2, actor, move: "review" }]);
});

test("a refused value is taken back, after the missed write", async () => {
  const { doc, bypass, receive, stored, take } = await customerWithCard({ toUpdate: ({ locked }) => ({ locked }) });
  await bypass({ title: "Missed" });
  await receive({ column: "full", locked: true });
  await receive({ version: 3, rev: 9, column: "full", locked: true });
  assert.deepEqual(await stored(), { ...doc, title: "Missed", locked: true });
  assert.deepEqual(await take(), [
    { version: 2, actor, title: "Missed" },
    { version: 3, refusal: true, move: "todo" },
    { version: 4, refusal: true, move: "todo" },
  ]);
});

test("a result for a missing card sends its deletion once", async () => {
  const { bypass, receive, stored, take } = await customerWithCard();
  await bypass({ archived: true });
  await receive({ locked: true });
  await receive({ locked: true });
  const changes = await take();
  assert.deepEqual(changes, [{ version: changes[0].version, actor, delete: true }]);
  assert.equal((await stored()).locked, false);

  const unrecorded = newCustomer();
  const version = 2 * Date.now();
  await unrecorded.receive({ version });
  assert.deepEqual(await unrecorded.take(), [{ version: version + 1, actor, delete: true }]);
});

test("a test launch, or a key that idOf rejects, deletes nothing", async () => {
  const { receive, take } = newCustomer({ idOf: (key) => (key.startsWith("NW-") ? null : key) });
  await receive({ key: "NW-103" });
  await receive({ key: "test" }, { type: "test" });
  assert.deepEqual(await take(), []);
});

test("a result that the record can't explain imports the card", async () => {
  const { key, doc, receive, stored, take } = await customerWithCard();
  await receive({ version: 9, column: "done" });
  await versions.deleteMany({ _id: new RegExp(`/${key}$`) });
  await receive({ column: "done" });
  assert.deepEqual(
    (await take()).map((change) => change.import.column),
    ["todo", "todo"],
  );
  assert.deepEqual(await stored(), doc);
});

test("a result writes only its own card and that card's record", async () => {
  const { tenant, key, triggers, receive } = await customerWithCard();
  const board = { _id: `${tenant}-board`, team: tenant };
  await triggers.save(tenant, { boards: board }, (session) => boards.insertOne(board, { session }));
  const commands = await commandsOf(() => receive({ column: "done" }));
  const filters = commands.flatMap((command) => command.query ?? command.updates?.map(({ q }) => q) ?? []);
  assert.deepEqual(
    filters.map(({ _id }) => _id),
    [key, `${tenant}/cards/${key}`],
  );
});

test("a result can't reach another customer's card", async () => {
  const { key, doc } = await customerWithCard();
  await newCustomer().receive({ key, locked: true }, { comment: { id: "c1", text: "Hello." } });
  assert.deepEqual(await cards.findOne({ _id: key }), doc);
});

test("a problem opens and clears", async () => {
  const calls = [];
  const { tenant, receive } = newCustomer({ setProblem: (...args) => calls.push(args) });
  const problem = { id: "p1", summary: "a webhook fails" };
  await receive({}, { state: undefined, event: { kind: "triggerd.problem_opened", problem } });
  await receive({}, { state: undefined, event: { kind: "triggerd.problem_cleared", problem } });
  assert.deepEqual(calls, [
    [tenant, problem, true],
    [tenant, problem, false],
  ]);
});
