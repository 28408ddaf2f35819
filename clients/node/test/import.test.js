const assert = require("node:assert/strict");
const { once } = require("node:events");
const { createServer } = require("node:http");
const { test } = require("node:test");
const { db, cards, boards, newCustomer, customerWithCard } = require("./fixture.js");

// listCopies serves triggerd's status and lists, with one item on each page.
async function listCopies(t, copies) {
  const lists = {
    boards: (copies.boards ?? []).map((name) => ({ name, status: { declared: true } })),
    cards: (copies.cards ?? []).map((card) => (typeof card === "string" ? { key: card } : card)),
    subscriptions: [{ name: "other" }, { name: "sync", feed: true }],
    effects: (copies.undelivered ?? []).map((id) => ({ card_id: id })),
  };
  const server = createServer((request, response) => {
    const url = new URL(request.url, process.env.TRIGGERD_URL);
    if (url.pathname.endsWith("/status")) return response.end(JSON.stringify({ troubles: copies.troubles ?? [] }));
    const list = lists[url.pathname.split("/").at(-1)];
    const start = Number(url.searchParams.get("after"));
    response.end(JSON.stringify({ items: list.slice(start, start + 1), next: list[start] && String(start + 1) }));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close().closeAllConnections());
  Object.assign(process.env, { TRIGGERD_URL: `http://127.0.0.1:${server.address().port}`, TRIGGERD_TOKEN: "token" });
}

test("importAll sends what the application has, and deletes the other copies", async (t) => {
  const { tenant, doc, triggers, bypass, take } = await customerWithCard();
  await bypass({ archived: true }); // only its record names this card
  await cards.insertOne({ ...doc, _id: "Kept", history: { author: "ravi" } });
  await boards.insertOne({ _id: "Live", team: tenant });
  await listCopies(t, { boards: ["Live", "lost"], cards: ["Kept", "lost"] });
  await triggers.importAll(tenant);
  const sentBoards = await take("board_outbox");
  assert.deepEqual(sentBoards.map((change) => `${change.board} ${change.delete}`).sort(), [
    "Live undefined",
    "lost true",
  ]);
  const sentCards = await take("card_outbox", {});
  assert.deepEqual(
    sentCards.map((change) => [change.key, change.import?.author, change.delete]),
    [
      ["Kept", "ravi", undefined],
      ["lost", undefined, true],
      [doc._id, undefined, true],
    ],
  );
});

test("importAll sends only differences, unless the copy is out of step", async (t) => {
  const result = { assignees: ["bo"], rev: 3 };
  const cases = [
    ["an equal copy", {}, {}, "edit"],
    ["a result on its way", result, { undelivered: ["id"] }, "edit"],
    ["a result that the application has lost", result, {}, "import"],
    ["a result that triggerd has lost", { rev: 1 }, { undelivered: ["id"] }, "import"],
    ["another version", { version: 2 }, {}, "import"],
    ["a stuck change", {}, { troubles: [{ kind: "card_changes_stuck" }] }, "import"],
  ];
  for (const [name, fields, survey, want] of cases) {
    const { tenant, key, initial, triggers, bypass, receive, take } = await customerWithCard();
    await receive({ rev: 2 });
    await listCopies(t, { cards: [{ id: "id", key, version: 1, rev: 2, ...initial, ...fields }], ...survey });
    await triggers.importAll(tenant);
    const kinds = (await take()).map((change) => (change.import ? "import" : "edit"));
    assert.deepEqual(kinds, want === "import" ? ["import"] : [], name);
    if (want === "import") continue;
    await bypass({ column: "done" });
    await triggers.importAll(tenant);
    assert.deepEqual(await take(), [{ version: 2, actor: "bot:application", move: "done" }], name);
  }
});

test("importAll bounds a transaction's bytes", async (t) => {
  const { tenant, doc, triggers, take } = newCustomer({ toCard: (card) => ({ ...card, body: "a".repeat(300_000) }) });
  await cards.insertMany(Array.from({ length: 18 }, (_, n) => ({ ...doc, _id: `${tenant}-${n}` })));
  await listCopies(t, {});
  await triggers.importAll(tenant);
  const changes = await take("card_outbox", { key: 1, bulk: 1 });
  assert.equal(new Set(changes.map((change) => change.key)).size, 18);
  assert.equal(changes.filter((change) => change.bulk === changes[0].bulk).length, 16);
});

test("importAll sends nothing if idOf rejects a key", async (t) => {
  for (const idOf of [(key) => (key === "NW-103" ? null : key), (key) => key.toLowerCase()]) {
    const { tenant, triggers, take } = await customerWithCard({ idOf });
    await boards.insertOne({ _id: `${tenant}-board`, team: tenant });
    await listCopies(t, { cards: ["NW-103"] });
    await assert.rejects(triggers.importAll(tenant), /idOf doesn't turn the key "NW-103" into an _id of cards/);
    assert.deepEqual([...(await take()), ...(await take("board_outbox"))], []);
  }
});

test("importAll accepts a customer without cards, but not cards without the tenant's field", async (t) => {
  await listCopies(t, {});
  await customerWithCard();
  const empty = newCustomer();
  await empty.triggers.importAll(empty.tenant);

  const tasks = db.collection("tasks");
  await tasks.insertOne({ _id: "task", board: "work" });
  const { tenant, triggers } = newCustomer({ cards: tasks });
  await assert.rejects(triggers.importAll(tenant), /documents in tasks lack the tenant's field "team"/);
});
