const { createHmac, randomUUID } = require("node:crypto");
const { setTimeout: sleep } = require("node:timers/promises");
const { isDeepStrictEqual } = require("node:util");
const { DateTime } = require("luxon");
const { Webhook } = require("standardwebhooks");

const env = process.env;
const secretOf = (tenant) => `whsec_${createHmac("sha256", env.MASTER_SECRET).update(tenant).digest("base64")}`;
const verify = (tenant, headers, body) => new Webhook(secretOf(tenant)).verify(body, headers);
const versionOf = (doc) => Number(doc?.version ?? 0);
const laterVersion = (doc) => Math.max(versionOf(doc) + 1, Date.now());
const idsOf = (values) => [...new Set(values?.map(String))].sort();
const without = (values, ids) => values.filter((value) => !ids.includes(String(value)));
const stateOf = ({ column, labels, assignees, due, locked }) => ({ column, labels, assignees, due, locked });
const differing = (from, to) => Object.entries(to).filter(([field, value]) => !isDeepStrictEqual(from[field], value));

// onDay returns a date on the given day, at the local time of the former date, or else at noon.
function onDay(day, former, zone) {
  const time = former ? DateTime.fromJSDate(former, { zone }).toFormat("HH:mm:ss.SSS") : "12:00";
  return day ? DateTime.fromISO(`${day}T${time}`, { zone }).toJSDate() : null;
}

// cardOf converts the result of toCard to triggerd's types. It cuts long texts, and omits dates before 1900.
function cardOf({ board, column, labels, assignees, due, locked, display_name, title, body }, { timeZone }) {
  const day = due instanceof Date ? DateTime.fromJSDate(due, { zone: timeZone }).toISODate() : due;
  return {
    board: String(board), column: String(column), labels: idsOf(labels), assignees: idsOf(assignees),
    due: day >= "1900" ? day : "", locked: Boolean(locked), display_name: String(display_name ?? ""),
    title: title?.slice(0, 1024) ?? "", body: body?.slice(0, 256 * 1024) ?? "",
  };
}

function editOf(from, to) {
  const { column, labels, assignees, ...edit } = Object.fromEntries(differing(from, to));
  if (column || edit.board) edit.move = to.column;
  const labeling = labels && { add_labels: without(labels, from.labels), remove_labels: without(from.labels, labels) };
  const assigning = assignees && { assign: without(assignees, from.assignees), unassign: without(from.assignees, assignees) };
  return { ...edit, ...labeling, ...assigning, state: stateOf(to) };
}

async function api(method, path, body, attempt = 1) {
  const headers = { authorization: `Bearer ${env.TRIGGERD_TOKEN}`, "content-type": "application/json" };
  const response = await fetch(`${env.TRIGGERD_URL}/v1/${path}`, { method, headers, body: JSON.stringify(body) });
  if (response.ok) return response.json();
  const error = new Error(`${method} ${path}: ${await response.text()}`);
  if (![429, 503].includes(response.status) || attempt === 8) throw error;
  await sleep(1000 * (attempt + Math.random()));
  return api(method, path, body, attempt + 1);
}

async function listAll(path, after = "") {
  const { items, next } = await api("GET", `${path}?limit=100&after=${encodeURIComponent(after)}`);
  return next ? items.concat(await listAll(path, next)) : items;
}

async function provision(tenant, { bots = [], ...fields } = {}) {
  const withSecret = (bot) => ({ ...bot, secret: { env: "SECRET" } });
  const allBots = [{ name: "app", url: `${env.APP_URL}/feed/${tenant}` }, ...bots].map(withSecret);
  const triggers = [{ name: "sync", feed: true, compact: true, bot: "app" }];
  const on = { kinds: ["triggerd.problem_opened", "triggerd.problem_cleared"] };
  triggers.push({ name: "problems", title: "Report problems", on, when: "event.problem.by_member", bot: "app" });
  const file = JSON.stringify({ tenants: [{ id: tenant, ...fields, bots: allBots, triggers }] });
  await api("POST", "apply", { file, secrets: [{ env: "SECRET", text: secretOf(tenant) }] });
}

async function triggersLink(tenant, name) {
  const { link } = await api("POST", "tokens", { name, tenant, role: "member", invitation: true, session_ttl: "1h" });
  return new URL(link, env.TRIGGERD_URL).href;
}

module.exports = function connect(app) {
  const inTransaction = (work) => app.client.withSession((session) => session.withTransaction(work));
  const outbox = (name) => app.client.db(env.TRIGGERD_DATABASE).collection(name);

  async function read(collection, tenant, filter, session) {
    if (!filter) return new Map();
    const docs = await collection.find({ $and: [app.ofTenant(tenant), filter] }, { session, promoteLongs: false }).toArray();
    return new Map(docs.map((doc) => [String(doc._id), doc]));
  }

  const readKeys = (collection, tenant, keys, session) =>
    read(collection, tenant, { _id: { $in: keys.map((key) => app.idOf(key, collection)) } }, session);

  async function nextVersion(_id, session, doc) {
    const update = [{ $set: { version: { $max: [{ $add: ["$version", 1] }, laterVersion(doc)] } } }];
    return (await app.versions.findOneAndUpdate({ _id }, update, { session, upsert: true, returnDocument: "after" })).version;
  }

  async function sendBoard(tenant, board, session) {
    const doc = (await readKeys(app.boards, tenant, [board], session)).get(board);
    const snapshot = doc ? await app.toBoard(doc, await app.settingsOf(tenant, session), session) : { delete: true };
    const version = await nextVersion(`${tenant}/boards/${board}`, session);
    await outbox("board_outbox").insertOne({ tenant_id: tenant, board, version, ...snapshot }, { session });
  }

  // changesOf returns the changes between two documents of a card. Either may be missing.
  async function changesOf(key, before, after, { tenant, settings, session, actor, comment, isImport }) {
    const _id = `${tenant}/cards/${key}`;
    if (!after) return [{ key, version: await nextVersion(_id, session, before), actor, delete: true }];
    const convert = (doc) => cardOf(app.toCard(doc, settings), settings);
    const whole = (doc) => ({ ...convert(doc), ...app.toCard(doc, settings).history });
    const importOf = (doc, version) => ({ key, version, import: whole(doc), state: stateOf(convert(doc)) });
    if (!before) {
      const former = (await app.versions.findOneAndDelete({ _id }, { session })) ?? after;
      if (isImport || former.version) return [importOf(after, laterVersion(former))];
      return [{ key, version: 1, actor, comment, create: convert(after), state: stateOf(convert(after)) }];
    }
    if (!comment && isDeepStrictEqual(before, after)) return [];
    const imports = before.version ? [] : [importOf(before, Date.now())];
    const version = versionOf(imports[0] ?? before) + 1;
    return [...imports, { key, version, actor, comment, ...editOf(convert(before), convert(after)) }];
  }

  async function send(tenant, changes, session) {
    const bulk = changes[0].key === changes.at(-1).key ? null : randomUUID();
    const filterOf = (key) => ({ ...app.ofTenant(tenant), _id: app.idOf(key, app.cards) });
    const updateOf = ({ key, version }) => ({ updateOne: { filter: filterOf(key), update: { $set: { version, rev: 0 } } } });
    await app.cards.bulkWrite(changes.map(updateOf), { session });
    await outbox("card_outbox").insertMany(changes.map((change) => ({ tenant_id: tenant, bulk, ...change })), { session });
  }

  async function sendCards(tenant, keys, before, session, options) {
    const context = { tenant, session, settings: await app.settingsOf(tenant, session), ...options };
    const after = await readKeys(app.cards, tenant, keys, session);
    const changes = [];
    for (const key of keys) changes.push(...(await changesOf(key, before.get(key), after.get(key), context)));
    if (changes.length > 0) await send(tenant, changes, session);
  }

  // save runs write in a transaction, and sends the boards and cards that the filters select before or after it.
  const save = (tenant, { boards, cards, actor, comment }, write) => inTransaction(async (session) => {
    const boardsBefore = await read(app.boards, tenant, boards, session);
    const before = await read(app.cards, tenant, cards, session);
    const result = await write(session);
    const boardIds = idsOf([...boardsBefore.keys(), ...(await read(app.boards, tenant, boards, session)).keys()]);
    for (const board of boardIds) await sendBoard(tenant, board, session);
    const keys = idsOf([...before.keys(), ...(await read(app.cards, tenant, cards, session)).keys()]);
    await sendCards(tenant, keys, before, session, { actor, comment: comment?.slice(0, 4096) });
    return result;
  });

  async function importAll(tenant) {
    const withOwn = async (collection, ids) => idsOf([...ids, ...(await collection.distinct("_id", app.ofTenant(tenant)))]);
    const declared = (await listAll(`tenants/${tenant}/boards`)).flatMap(({ name, status }) => (status.declared ? name : []));
    for (const board of await withOwn(app.boards, declared)) await inTransaction((session) => sendBoard(tenant, board, session));
    const keys = await withOwn(app.cards, (await listAll(`tenants/${tenant}/cards`)).flatMap((card) => card.key ?? []));
    for (let at = 0; at < keys.length; at += 100) {
      await inTransaction((session) => sendCards(tenant, keys.slice(at, at + 100), new Map(), session, { isImport: true }));
    }
  }

  // storeResult writes the fields that differ from the feed's state, and sends back what the application has refused.
  async function storeResult(tenant, doc, { key, version, rev, ...fields }, session) {
    const settings = await app.settingsOf(tenant, session);
    const own = app.toCard(doc, settings);
    const state = stateOf(cardOf(fields, settings));
    const changed = Object.fromEntries(differing(cardOf(own, settings), state));
    for (const list of ["labels", "assignees"].filter((field) => changed[field])) {
      const retained = own[list]?.filter((value) => state[list].includes(String(value))) ?? []; // in their types and order
      changed[list] = [...retained, ...without(fields[list], idsOf(retained))];
    }
    if (changed.column) await nextVersion(`${tenant}/boards/${own.board}`, session); // conflicts with the column's deletion
    const update = Object.keys(changed).length > 0 ? await app.toUpdate(changed, doc, settings, session) : {};
    const options = { session, ignoreUndefined: true, promoteLongs: false, returnDocument: "after" };
    const stored = await app.cards.findOneAndUpdate({ _id: doc._id }, { $set: { ...update, rev } }, options);
    const kept = stateOf(cardOf(app.toCard(stored, settings), settings));
    if (!isDeepStrictEqual(kept, state)) await send(tenant, [{ key, version: version + 1, ...editOf(state, kept) }], session);
  }

  async function receive(tenant, headers, body) {
    const { event, state, comment } = verify(tenant, headers, body);
    if (event?.problem) await app.setProblem?.(tenant, event.problem, event.kind === "triggerd.problem_opened");
    if (!state) return; // no launch of the feed
    await inTransaction(async (session) => {
      const doc = (await readKeys(app.cards, tenant, [state.key], session)).get(state.key);
      if (doc && comment) await app.addComment(comment, doc, session);
      const isNewer = versionOf(doc) === state.version && doc.rev < state.rev;
      if (isNewer) await storeResult(tenant, doc, state, session);
    });
  }

  return { provision, importAll, save, receive, triggersLink, verify, onDay };
};
