// Brings triggerd's copies of a tenant's boards and cards up to date, and deletes the copies that the application no longer has.

const { isDeepStrictEqual } = require("node:util");
const { hasStuckChanges, listCopies, listUndelivered } = require("./api.js");
const { stateOf, textsOf } = require("./cards.js");
const { repair } = require("./copy.js");
const { failure } = require("./requirements.js");
const { cardPrefix, idOf, inTransaction, readByKey } = require("./transaction.js");

/** @import { Collection } from "mongodb" */
/** @import { Copy } from "./copy.js" */
/** @import { Transaction } from "./transaction.js" */
/** @import { App, Listed } from "./types.js" */

/** @typedef {{cards: Map<string, Listed>, undelivered: Set<string>, hasStuck: boolean}} Survey what triggerd has */

// A transaction imports at most this many cards, and stops after this many bytes of descriptions.
const batchCards = 100;
const batchBytes = 4 * 1024 * 1024;

/**
 * @param {App} app
 * @param {string} tenant
 */
async function importAll(app, tenant) {
  const copies = await listCopies(tenant);
  // The launches are read after the cards, so that a listed card's result is either among them or stored.
  const survey = {
    cards: copies.cards,
    undelivered: await listUndelivered(tenant),
    hasStuck: await hasStuckChanges(tenant),
  };
  const boards = await allKeys(app, tenant, app.boards, copies.boards);
  const cards = await allKeys(app, tenant, app.cards, [...copies.cards.keys(), ...(await recordedKeys(app, tenant))]);
  for (const board of boards) {
    await inTransaction(app, tenant, async (tx) => tx.sendBoard(board, await tx.readOne(app.boards, board)));
  }
  for (let done = 0; done < cards.length; ) {
    const batch = cards.slice(done, done + batchCards);
    done += await inTransaction(app, tenant, (tx) => importCards(tx, batch, survey));
  }
}

/**
 * Returns the keys of a tenant's documents and of their copies. It throws if idOf rejects a key, because the import
 * would delete that copy.
 * @param {App} app
 * @param {string} tenant
 * @param {Collection} collection
 * @param {string[]} copyKeys
 */
async function allKeys(app, tenant, collection, copyKeys) {
  const docs = await readByKey(app, collection, app.ofTenant(tenant), { projection: { _id: 1 } });
  if (docs.size === 0) await inTransaction(app, tenant, (tx) => tx.checkTenantField(collection, {}));
  const keys = textsOf([...docs.keys(), ...copyKeys]);
  const rejected = keys.find((key) => idOf(app, key, collection) === undefined);
  if (rejected !== undefined) {
    throw failure(
      `importAll has sent nothing, because idOf doesn't turn the key "${rejected}" into an _id of ` +
        `${collection.collectionName} with the same text. Correct idOf. If another sender, such as the module of ` +
        "0.10.0, has created that key, delete its copy first",
    );
  }
  return keys;
}

/**
 * Returns the keys of the cards that should have a copy. triggerd may not list them yet, or may have lost them.
 * @param {App} app
 * @param {string} tenant
 */
async function recordedKeys(app, tenant) {
  const prefix = cardPrefix(tenant);
  const filter = { _id: new RegExp(`^${prefix}`), agreed: { $exists: true } };
  const records = await app.versions.find(filter, { projection: { _id: 1 }, readPreference: "primary" }).toArray();
  return records.map((record) => record._id.slice(prefix.length));
}

/**
 * Reports whether triggerd's card is the agreed one, apart from results that are on their way. If not, one side was
 * restored, or changes are stuck, and only an import repairs the card.
 * @param {Copy} copy
 * @param {Survey} survey
 */
function isInStep(copy, { cards, undelivered, hasStuck }) {
  const listed = cards.get(copy.key);
  if (!copy.agreed || listed?.version !== copy.version || listed.rev < copy.rev) return false;
  return undelivered.has(listed.id) || (!hasStuck && isDeepStrictEqual(listed.state, stateOf(copy.agreed)));
}

/**
 * Edits, imports or deletes the first cards of a batch, and returns their number.
 * @param {Transaction} tx
 * @param {string[]} keys
 * @param {Survey} survey
 */
async function importCards(tx, keys, survey) {
  const { app } = tx;
  const docs = await tx.read(app.cards, { _id: { $in: keys.map((key) => idOf(app, key, app.cards)) } });
  const sent = [];
  let bytes = 0;
  for (const copy of await tx.copiesOf(keys, docs)) {
    const doc = docs.get(copy.key);
    if (doc) {
      const { card, fields } = await tx.convert(doc);
      if (isInStep(copy, survey)) {
        copy.editIfDifferent(card, repair);
      } else {
        copy.import(card, fields.history);
      }
      bytes += Buffer.byteLength(card.body);
    } else {
      copy.delete(repair);
    }
    sent.push(copy);
    if (bytes >= batchBytes) break;
  }
  await tx.sendCards(sent);
  return sent.length;
}

module.exports = { importAll };
