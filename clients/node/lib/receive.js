// Stores a launch of the feed.

const { changedByResult, presentOf, stateOf, textsOf, without } = require("./cards.js");
const { repair } = require("./copy.js");
const { failure } = require("./requirements.js");
const { idOf, inTransaction, keepingLongs } = require("./transaction.js");

/** @import { Document } from "mongodb" */
/** @import connect from "../index.js" */
/** @import { Copy } from "./copy.js" */
/** @import { Transaction } from "./transaction.js" */
/** @import { App, State, Stored } from "./types.js" */

/** @typedef {NonNullable<connect.Launch["state"]>} FeedState */

/**
 * @param {App} app
 * @param {string} tenant
 * @param {connect.Launch} launch
 */
async function receive(app, tenant, { type, event, state, comment }) {
  if (type === "test") return;
  if (event?.problem) await app.setProblem?.(tenant, event.problem, event.kind === "triggerd.problem_opened");
  if (!state || idOf(app, state.key, app.cards) === undefined) return;

  await inTransaction(app, tenant, async (tx) => {
    const doc = await tx.readOne(app.cards, state.key);
    const [copy] = await tx.copiesOf([state.key], new Map(doc && [[state.key, doc]]));
    if (state.version > copy.version) copy.forget(state.version);
    if (doc) {
      if (comment) await addComment(tx, comment, doc);
      await storeState(tx, copy, doc, state);
    } else if (copy.agreed || copy.version === state.version) {
      copy.delete(repair); // the deletion has bypassed save
    }
    await tx.sendCards([copy]);
  });
}

/**
 * @param {Transaction} tx
 * @param {connect.Comment} comment
 * @param {Stored} doc
 */
async function addComment(tx, comment, doc) {
  if (!tx.app.addComment) throw failure("a rule has commented on a card, but the option addComment is missing");
  await tx.app.addComment(comment, doc, tx.session);
}

/**
 * Sends a missed write, stores the result's other fields, and takes back those that the application refuses.
 * @param {Transaction} tx
 * @param {Copy} copy
 * @param {Stored} doc
 * @param {FeedState} state
 */
async function storeState(tx, copy, doc, state) {
  const { card: own, fields } = await tx.convert(doc);
  if (!copy.agreed) {
    copy.import(own, fields.history); // nothing tells the result from the application's own writes
    return;
  }
  const isNewer = state.version === copy.version && state.rev > copy.rev;
  const changed = isNewer ? changedByResult(copy.agreed, own, stateOf(state)) : {};
  if (isNewer) copy.accept(changed, state.rev);
  copy.editIfDifferent({ ...own, ...changed }, repair); // a missed write
  if (Object.keys(changed).length === 0) return;

  const stored = await update(tx, doc, inOwnTypes(changed, fields, state));
  const kept = stateOf((await tx.convert(stored)).card);
  copy.editIfDifferent({ ...own, ...kept }, { refusal: true });
}

/**
 * Returns the argument of toUpdate. The entries that stay in a list keep the application's types and order.
 * @param {Partial<State>} changed
 * @param {connect.CardFields} own
 * @param {FeedState} state
 */
function inOwnTypes(changed, own, state) {
  /** @type {connect.Result} */
  const result = { ...changed };
  for (const list of /** @type {const} */ (["labels", "assignees"])) {
    const wanted = changed[list];
    if (!wanted) continue;
    const retained = presentOf(own[list]).filter((id) => wanted.includes(String(id)));
    result[list] = [...retained, ...without(state[list] ?? [], textsOf(retained))];
  }
  return result;
}

/**
 * Writes what toUpdate returns, and returns the card's new document.
 * @param {Transaction} tx
 * @param {Stored} doc
 * @param {connect.Result} result
 * @returns {Promise<Stored>}
 */
async function update(tx, doc, result) {
  const { app, session } = tx;
  const fields = await app.toUpdate(result, doc, await tx.settings(), session);
  const defined = Object.entries(fields ?? {}).filter(([, value]) => value !== undefined);
  if (defined.length === 0) return doc;
  // The tenant's field may be the shard key.
  /** @type {Document} */
  const filter = { ...app.ofTenant(tx.tenant), _id: doc._id };
  const stored = await app.cards.findOneAndUpdate(
    filter,
    { $set: Object.fromEntries(defined) },
    { session, ignoreUndefined: true, ...keepingLongs(app, app.cards), returnDocument: "after" },
  );
  if (!stored) throw failure("toUpdate must not delete or archive its card: return the fields to $set instead");
  return stored;
}

module.exports = { receive };
