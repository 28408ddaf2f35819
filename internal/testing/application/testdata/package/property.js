// Random histories of an application that uses the package, beside a real server. Users edit, archive and restore cards,
// also without save, while rules and offered actions change the same cards.
//
// The rules set only values that no user sets, so the oracle can tell a rule's result from a reverted write.
const assert = require("node:assert/strict");
const { createHash } = require("node:crypto");
const { setTimeout: sleep } = require("node:timers/promises");
const { run, listen, call, eventually, drained } = require("../kanban/harness.js");

const cardsPerHistory = 12;
const stepsPerCard = 16;

const added = (label) => `"${label}" in event.added`;
const rules = {
  start: [{ to: "doing" }, { do: { add_labels: ["r-start"], comment: "start" } }],
  finish: [{ to: "done" }, { do: { add_labels: ["r-finish"], comment: "finish" } }],
  tidy: [{ to: "done" }, { bot: "archive-card" }],
  welcome: [{ kinds: ["card.created"] }, { do: { add_labels: ["r-welcome"] } }],
  // A user adds each of these labels at most once to a card.
  triage: [{ kinds: ["card.labeled"] }, { when: added("triage"), do: { assign: ["robot"], move: "checked" } }],
  escalate: [{ kinds: ["card.labeled"] }, { when: added("escalate"), do: { add_labels: ["r-escalate"], move: "full" } }],
  spawn: [{ kinds: ["card.labeled"] }, { when: added("spawn"), bot: "create-card" }],
};

// newRandom returns a function that picks one of its arguments.
function newRandom(seed) {
  let count = 0;
  return (...choices) => choices[createHash("sha256").update(`${seed} ${count++}`).digest().readUInt32BE() % choices.length];
}

// A User writes one card, and remembers what it has written.
class User {
  written = { list: "todo", title: "Task", owner: "ravi", due: "", labels: [] };
  // The fields that were written since each label was added.
  writtenSince = {};
  history = [];

  constructor(tasks, customer, key, pick) {
    Object.assign(this, { tasks, customer, key, pick });
  }

  async work() {
    for (let step = 0; step < stepsPerCard; step++) {
      const doc = await this.checkNothingReverted();
      await this.write(doc.archived ? this.restoration() : this.edit(step), this.pick(false, false, true));
      // The pauses vary, so that some results cross a write, and others don't.
      if (this.pick(false, true)) await drained(this.customer.tenant);
      await sleep(this.pick(0, 20, 100, 300));
    }
  }

  restoration() {
    return { $set: { archived: false, ...this.pick({}, { list: "todo" }, { list: "doing" }) } };
  }

  edit(step) {
    const { pick, written } = this;
    const label = pick("bug", "triage", "triage", "escalate", "escalate", "spawn");
    const labeling = label === "bug" && written.labels.includes(label) ? { $pull: { labels: label } } : { $addToSet: { labels: label } };
    const move = { $set: { list: pick("todo", "doing", "doing", "done") } };
    const text = pick({ title: `Title ${step}` }, { due: pick("", "2027-03-31", "2027-04-01") });
    return pick(labeling, labeling, labeling, move, move, move, { $set: { owner: pick("mona", "ravi", null) } }, { $set: text }, pick(move, { $set: { archived: true } }));
  }

  async write(update, bypassesSave) {
    this.history.push(`${bypassesSave ? "bypass" : "save"} ${JSON.stringify(update)}`);
    await (bypassesSave ? this.tasks.cards.updateOne({ _id: this.key }, update) : this.customer.edit(this.key, update));
    const { archived, ...fields } = update.$set ?? {};
    const labels = new Set([...this.written.labels, update.$addToSet?.labels].filter((label) => label && label !== update.$pull?.labels));
    for (const label of labels) this.writtenSince[label] = new Set([...(this.writtenSince[label] ?? []), ...Object.keys(fields)]);
    Object.assign(this.written, fields, { labels: [...labels].sort() });
  }

  async checkNothingReverted() {
    const doc = await this.customer.stored(this.key);
    const own = {
      list: doc.list === "checked" ? this.written.list : doc.list,
      owner: doc.owner === "robot" ? this.written.owner : doc.owner,
      title: doc.title,
      due: doc.due,
      labels: doc.labels.filter((label) => !label.startsWith("r-")).sort(),
    };
    assert.deepEqual(own, this.written, `a write was reverted:\n${this.history.join("\n")}\n${JSON.stringify(doc)}`);
    return doc;
  }
}

async function listAll(tenant, path, after) {
  const { items, next } = await call(tenant, "GET", `${path}?${new URLSearchParams({ limit: 100, ...(path === "effects" && { changes: true }), ...(after && { after }) })}`);
  return next ? [...items, ...(await listAll(tenant, path, next))] : items;
}

// pause waits for a moment in which triggerd has no work, and returns its rows and events.
function pause(tenant) {
  return eventually(async () => {
    await drained(tenant);
    const found = { rows: await listAll(tenant, "effects"), events: await listAll(tenant, "events") };
    assert.deepEqual(found.rows.filter((row) => row.state !== "done"), []);
    await drained(tenant);
    return found;
  });
}

// rest waits until triggerd has nothing left to do, which two pauses with the same rows and events show.
async function rest(tenant) {
  let found = await pause(tenant);
  return eventually(async () => {
    const previous = found;
    found = await pause(tenant);
    assert.deepEqual(found, previous);
    return found;
  });
}

const cardIdOf = (key) => `key${createHash("sha256").update(key).digest("hex").slice(0, 32)}`;

// checkResults checks that each applied action of a card has arrived, or is shown as refused or undelivered.
// user is missing for a card that an offered action has created.
function checkResults(doc, comments, user, shown, count) {
  const ofCard = (item) => item.card_id === cardIdOf(doc._id);
  const events = shown.events.filter(ofCard);
  const applied = shown.rows.filter((row) => ofCard(row) && row.outcome === "applied");
  const rowsOf = (rule) => applied.filter((row) => row.subscription === rule);
  const isUndelivered = (row) => row.undelivered === true;
  for (const row of applied.filter(isUndelivered)) {
    assert.ok(events.some((event) => event.kind === "card.deleted" && event.seq > row.event_seq), `${row.id} is undelivered without a deletion`);
  }
  const isRefused = (row) => events.some((event) => event.refused?.includes("column") && event.seq > row.event_seq);
  // A later write of a user, or of the other rule that moves, may replace a value before it arrives.
  const isReplaced = (rule, field) => user.writtenSince[rule]?.has(field);
  const isMoveReplaced = (rule, other) => isReplaced(rule, "list") || rowsOf(other).length > 0;

  function check(row, what, outcomes) {
    const outcome = Object.entries({ ...outcomes, undelivered: isUndelivered(row) }).find(([, isSo]) => isSo)?.[0];
    assert.ok(outcome, `the ${what} of ${row.id} is lost:\n${user?.history.join("\n")}\n${JSON.stringify({ doc, row, events })}`);
    count(outcome);
  }

  for (const row of applied) {
    const rule = row.subscription;
    const action = rules[rule][1].do;
    if (action.add_labels) check(row, "label", { arrived: doc.labels.includes(`r-${rule}`) });
    if (rule === "triage") {
      check(row, "assignee", { arrived: doc.results?.includes("robot"), replaced: isReplaced(rule, "owner") });
      check(row, "move", { arrived: doc.results?.includes("checked"), replaced: isMoveReplaced(rule, "escalate") });
    }
    if (rule === "escalate") check(row, "move", { refused: isRefused(row), replaced: isMoveReplaced(rule, "triage") });
  }
  for (const rule of ["start", "finish"]) {
    const stored = comments.filter(({ text }) => text === rule).length;
    const rows = rowsOf(rule);
    const delivered = rows.filter((row) => !isUndelivered(row)).length;
    assert.ok(stored >= delivered && stored <= rows.length, `${stored} comments of ${rule} on ${doc._id}: ${JSON.stringify(rows)}`);
  }
}

async function play(tasks, seed, count) {
  const customer = await tasks.newCustomer(Array(cardsPerHistory).fill({ owner: "ravi" }));
  const { tenant, board, keys } = customer;
  await customer.import();
  for (const [name, [on, action]] of Object.entries(rules)) {
    await customer.rule(name, on, { ...action, args: action.bot === "create-card" ? { board } : undefined });
  }
  const users = keys.map((key, index) => new User(tasks, customer, key, newRandom(`${seed} ${index}`)));
  await Promise.all(users.map((user) => user.work()));

  // A missed write is sent at the card's next change or result.
  for (const user of users) await user.write({ $set: { title: "Last" } }, false);
  await rest(tenant);
  await call(tenant, "POST", "subscriptions/sync/run", { all: true });
  const shown = await rest(tenant);
  await customer.agree();

  for (const user of users) await user.checkNothingReverted();
  const docs = await tasks.cards.find({ team: tenant }).toArray();
  for (const doc of docs) {
    const comments = await tasks.comments.find({ card: doc._id }).toArray();
    checkResults(doc, comments, users.find((user) => user.key === doc._id), shown, count);
  }

  // Each launch of "Create a card" has created one card, which has fired the rule for new cards.
  const created = docs.filter((doc) => !keys.includes(doc._id));
  const launches = shown.rows.filter((row) => row.subscription === "spawn" && row.outcome === "launched");
  assert.deepEqual(created.map((doc) => doc.labels), launches.map(() => ["r-welcome"]));
  count("created", created.length);
  count("bypassed", users.flatMap((user) => user.history).filter((line) => line.startsWith("bypass")).length);
}

run(async () => {
  const tasks = require("./tasks.js");
  await listen(tasks.app);
  return {
    async "random histories"() {
      const counts = {};
      const count = (what, times = 1) => (counts[what] = (counts[what] ?? 0) + times);
      for (let index = 0; index < Number(process.env.HISTORIES); index++) await play(tasks, `${process.env.SEED} ${index}`, count);
      console.log(JSON.stringify(counts));
      assert.ok(counts.arrived > 0 && counts.bypassed > 0);
      // This is a bound as in the package exceptions. In a sample, 10 of 94 values were excused.
      const { arrived, refused = 0, replaced = 0, undelivered = 0 } = counts;
      const excused = replaced + undelivered;
      assert.ok(excused <= 40 + 0.3 * (arrived + refused + excused), "too many values are excused");
    },
  };
});
