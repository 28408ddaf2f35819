// Cards in triggerd's types, and the differences between them.

const { createHash } = require("node:crypto");
const { isDeepStrictEqual } = require("node:util");
const { dayOf } = require("./dates.js");

/** @import connect from "../index.js" */
/** @import { Card, Edit, Id, Settings, State, Summary } from "./types.js" */

// triggerd keeps at most this many bytes, so further characters needn't be sent.
const maxTitle = 1024;
const maxBody = 256 * 1024;

/**
 * Returns a list without its empty entries, such as the null of a card that has no assignee.
 * @param {Iterable<Id | null | undefined> | null | undefined} ids
 */
function presentOf(ids) {
  return Array.from(ids ?? []).filter((id) => id !== null && id !== undefined);
}

/**
 * Returns ids as a sorted set of texts.
 * @param {Iterable<Id | null | undefined> | null | undefined} ids
 */
function textsOf(ids) {
  return [...new Set(presentOf(ids).map(String))].sort();
}

/**
 * @template {Id} T
 * @param {readonly T[]} ids
 * @param {string[]} excluded
 */
function without(ids, excluded) {
  return ids.filter((id) => !excluded.includes(String(id)));
}

/**
 * Returns the fields that a result can change.
 * @param {Omit<connect.CardFields, "board">} fields
 * @param {Settings} [settings] needed only if due is a Date
 * @returns {State}
 */
function stateOf(fields, settings) {
  return {
    column: String(fields.column),
    labels: textsOf(fields.labels),
    assignees: textsOf(fields.assignees),
    due: dayOf(fields.due, settings?.timeZone),
    locked: Boolean(fields.locked),
  };
}

/**
 * Converts the result of toCard.
 * @param {connect.CardFields} fields
 * @param {Settings} settings
 * @returns {Card}
 */
function cardOf(fields, settings) {
  return {
    ...stateOf(fields, settings),
    board: String(fields.board),
    title: fields.title?.slice(0, maxTitle) ?? "",
    body: fields.body?.slice(0, maxBody) ?? "",
    display_name: String(fields.display_name ?? ""),
    ...(fields.url ? { url: fields.url } : {}),
  };
}

/**
 * Returns what a record keeps of a card. A hash is enough to notice that a text has changed.
 * @param {Card} card
 * @returns {Summary}
 */
function summaryOf(card) {
  /** @param {string} text */
  const hash = (text) => createHash("sha256").update(text).digest("base64").slice(0, 22);
  return { ...card, title: hash(card.title), body: hash(card.body), display_name: hash(card.display_name) };
}

/**
 * Returns the fields of a change that turn one card into another. For equal cards, there are none.
 * @param {Summary} from
 * @param {Card} to
 */
function editOf(from, to) {
  const summary = summaryOf(to);
  /** @type {Edit} */
  const edit = {};
  for (const field of /** @type {const} */ (["board", "title", "body", "display_name", "due"])) {
    if (from[field] !== summary[field]) edit[field] = to[field];
  }
  if (from.url !== to.url) edit.url = to.url ?? "";
  if (from.locked !== to.locked) edit.locked = to.locked;
  if (from.column !== to.column || from.board !== to.board) edit.move = to.column;
  if (!isDeepStrictEqual(from.labels, to.labels)) {
    edit.add_labels = without(to.labels, from.labels);
    edit.remove_labels = without(from.labels, to.labels);
  }
  if (!isDeepStrictEqual(from.assignees, to.assignees)) {
    edit.assign = without(to.assignees, from.assignees);
    edit.unassign = without(from.assignees, to.assignees);
  }
  return edit;
}

/**
 * Returns the fields that a result has changed, apart from those that the application has changed too. triggerd
 * applies the application's change to these, and sends another result if a difference remains.
 * @param {Summary} agreed
 * @param {Card} own
 * @param {State} result
 * @returns {Partial<State>}
 */
function changedByResult(agreed, own, result) {
  const fields = /** @type {(keyof State)[]} */ (Object.keys(result));
  const changed = fields.filter((field) => {
    const isMissed = !isDeepStrictEqual(own[field], agreed[field]);
    const isOfFormerBoard = field === "column" && own.board !== agreed.board;
    return !isMissed && !isOfFormerBoard && !isDeepStrictEqual(result[field], agreed[field]);
  });
  return Object.fromEntries(changed.map((field) => [field, result[field]]));
}

module.exports = { presentOf, textsOf, without, stateOf, cardOf, summaryOf, editOf, changedByResult };
