// Sends all of a tenant's boards and cards, and deletes the copies that the application no longer has.

const { listCopies } = require("./api.js");
const { textsOf } = require("./cards.js");
const { repair } = require("./copy.js");
const { failure } = require("./requirements.js");
const { cardPrefix, idOf, inTransaction, readByKey } = require("./transaction.js");

/** @import { Collection } from "mongodb" */
/** @import { Transaction } from "./transaction.js" */
/** @import { App } from "./types.js" */

// A transaction imports at most this many cards, and stops after this many bytes of descriptions.
const batchCards = 100;
const batchBytes = 4 * 1024 * 1024;

/**
 * @param {App} app
 * @param {string} tenant
 */
async function importAll(app, tenant) {
  const copies = await listCopies(tenant);
  const boards = await allKeys(app, tenant, app.boards, copies.boards);
  const cards = await allKeys(app, tenant, app.cards, copies.cards.concat(await recordedKeys(app, tenant)));
  for (const board of boards) {
    await inTransaction(app, tenant, async (tx) => tx.sendBoard(board, await tx.readOne(app.boards, board)));
  }
  for (let done = 0; done < cards.length; ) {
    const batch = cards.slice(done, done + batchCards);
    done += await inTransaction(app, tenant, (tx) => importCards(tx, batch));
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
 * Imports or deletes the first cards of a batch, and returns their number.
 * @param {Transaction} tx
 * @param {string[]} keys
 */
async function importCards(tx, keys) {
  const { app } = tx;
  const docs = await tx.read(app.cards, { _id: { $in: keys.map((key) => idOf(app, key, app.cards)) } });
  const sent = [];
  let bytes = 0;
  for (const copy of await tx.copiesOf(keys, docs)) {
    const doc = docs.get(copy.key);
    if (doc) {
      const { card, fields } = await tx.convert(doc);
      copy.import(card, fields.history);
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
