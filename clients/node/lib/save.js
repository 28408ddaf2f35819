// Sends what a write of the application has changed.

const { isDeepStrictEqual } = require("node:util");
const { textsOf } = require("./cards.js");
const { repair } = require("./copy.js");
const { inTransaction, readByKey } = require("./transaction.js");

/** @import { ClientSession, Collection, Document } from "mongodb" */
/** @import connect from "../index.js" */
/** @import { Copy } from "./copy.js" */
/** @import { Transaction } from "./transaction.js" */
/** @import { App, Origin, Stored } from "./types.js" */

/** @typedef {Map<string, Stored>} Docs documents by their keys */

const maxComment = 4096;

// A write without an actor that touches more cards is a migration.
const maxNamelessCards = 100;

/**
 * @template T
 * @param {App} app
 * @param {string} tenant
 * @param {connect.Scope} scope
 * @param {(session: ClientSession) => connect.Awaitable<T>} write
 */
function save(app, tenant, scope, write) {
  return inTransaction(app, tenant, async (tx) => {
    const boardsBefore = scope.boards ? await tx.read(app.boards, scope.boards) : new Map();
    const cardsBefore = scope.cards ? await tx.read(app.cards, scope.cards) : new Map();
    const result = await write(tx.session);
    if (scope.boards) {
      const boardsAfter = await readAgain(tx, app.boards, scope.boards, boardsBefore);
      for (const board of keysOf(boardsBefore, boardsAfter)) await tx.sendBoard(board, boardsAfter.get(board));
    }
    if (scope.cards) {
      await sendCards(tx, cardsBefore, await readAgain(tx, app.cards, scope.cards, cardsBefore), scope);
    }
    return result;
  });
}

/**
 * @param {Docs} before
 * @param {Docs} after
 */
function keysOf(before, after) {
  return textsOf([...before.keys(), ...after.keys()]);
}

/**
 * Reads the documents that a filter selects after the write, or has selected before it.
 * @param {Transaction} tx
 * @param {Collection} collection
 * @param {Document} filter
 * @param {Docs} before
 */
async function readAgain(tx, collection, filter, before) {
  const ids = Array.from(before.values(), (doc) => doc._id);
  const after = await tx.read(collection, { $or: [filter, { _id: { $in: ids } }] });
  if (before.size === 0 && after.size === 0) {
    await tx.checkTenantField(collection, "_id" in filter ? { _id: filter._id } : {});
  }
  return after;
}

/**
 * @param {Transaction} tx
 * @param {Docs} selectedBefore
 * @param {Docs} after
 * @param {connect.Scope} scope
 */
async function sendCards(tx, selectedBefore, after, scope) {
  const comment = scope.comment?.slice(0, maxComment);
  const unselected = await readUnselected(tx, selectedBefore, after);
  const before = new Map([...selectedBefore, ...unselected]);
  const keys = keysOf(before, after);
  const touched = keys.filter((key) => comment || !isDeepStrictEqual(before.get(key), after.get(key)));
  const defaultActor = touched.length > maxNamelessCards ? "bot:migration" : undefined;
  const origin = { actor: scope.actor?.toString() || defaultActor, cause: scope.cause ?? undefined };
  const copies = await tx.copiesOf(keys, before);
  for (const copy of copies) {
    const former = before.get(copy.key);
    const doc = after.get(copy.key);
    if (!doc) {
      copy.delete(origin);
    } else if (!former && copy.version === 0) {
      copy.create((await tx.convert(doc)).card, origin, comment);
    } else if (!former || (unselected.has(copy.key) && !(await wasOnOwnBoard(tx, former, doc)))) {
      await sendWhole(tx, copy, doc, origin, comment);
    } else {
      await sendEdit(tx, copy, former, doc, origin, comment);
    }
  }
  await tx.sendCards(copies);
}

/**
 * Returns the former documents of the cards that only the second read has found, such as restored ones. A read outside
 * the transaction still sees them, and nobody else can change them before the transaction ends.
 * @param {Transaction} tx
 * @param {Docs} before
 * @param {Docs} after
 * @returns {Promise<Docs>}
 */
async function readUnselected(tx, before, after) {
  const ids = [...after].filter(([key]) => !before.has(key)).map(([, doc]) => doc._id);
  if (ids.length === 0) return new Map();
  return readByKey(tx.app, tx.app.cards, { _id: { $in: ids } }, { readConcern: "local" });
}

/**
 * Reports whether a card's former document is on a board of this tenant. If not, the document may be another
 * customer's, and must not be sent.
 * @param {Transaction} tx
 * @param {Stored} former
 * @param {Stored} doc
 */
async function wasOnOwnBoard(tx, former, doc) {
  const { board } = (await tx.convert(former)).card;
  return board === (await tx.convert(doc)).card.board || Boolean(await tx.readOne(tx.app.boards, board));
}

/**
 * Sends a card that returns after its deletion, or that comes from another customer.
 * @param {Transaction} tx
 * @param {Copy} copy
 * @param {Stored} doc
 * @param {Origin} origin
 * @param {string | undefined} comment
 */
async function sendWhole(tx, copy, doc, origin, comment) {
  const { card, fields } = await tx.convert(doc);
  copy.import(card, fields.history);
  if (comment) copy.edit(card, origin, comment);
}

/**
 * Brings the copy up to the former document, and then sends the write's own difference.
 * @param {Transaction} tx
 * @param {Copy} copy
 * @param {Stored} former
 * @param {Stored} doc
 * @param {Origin} origin
 * @param {string | undefined} comment
 */
async function sendEdit(tx, copy, former, doc, origin, comment) {
  const isChanged = Boolean(comment) || !isDeepStrictEqual(former, doc);
  const { card, fields } = await tx.convert(former);
  if (copy.agreed) {
    copy.editIfDifferent(card, repair); // a missed write
  } else if (isChanged) {
    copy.import(card, fields.history);
  }
  if (isChanged) copy.edit((await tx.convert(doc)).card, origin, comment);
}

module.exports = { save };
