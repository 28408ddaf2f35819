const { editOf, stateOf, summaryOf } = require("./cards.js");

/** @import connect from "../index.js" */
/** @import { Card, Change, Origin, State, Summary, VersionRecord } from "./types.js" */

/** @type {Origin} The origin of a difference that the package has only discovered. It fires no ordinary rule. */
const repair = { actor: "bot:application" };

/** What the application knows about triggerd's copy of a card. It collects the changes of one transaction. */
class Copy {
  /** @type {Change[]} */
  changes = [];

  /** Whether the record has to be written. */
  isModified = false;

  /**
   * @param {string} key
   * @param {Omit<VersionRecord, "_id">} [record]
   */
  constructor(key, record) {
    this.key = key;
    /** The version of the last change. It is 0 if none was ever sent. */
    this.version = Number(record?.version ?? 0);
    /** The rev of the last result that was stored since that change. */
    this.rev = Number(record?.rev ?? 0);
    /** @type {Summary | undefined} The card after that change or result. It is missing if triggerd has no copy. */
    this.agreed = record?.agreed;
  }

  /**
   * @param {Card} card
   * @param {Origin} origin
   * @param {string} [comment]
   */
  create(card, origin, comment) {
    this.#send({ version: 1, ...origin, comment, create: card }, card);
  }

  /**
   * @param {Card} card
   * @param {connect.CardFields["history"]} history
   */
  import(card, history) {
    this.#send({ version: this.#laterVersion(), import: { ...card, ...history } }, card);
  }

  /**
   * Sends the difference from the agreed state. A change without a difference still counts as activity.
   * @param {Card} card
   * @param {Origin} origin
   * @param {string} [comment]
   */
  edit(card, origin, comment) {
    this.#send({ version: this.version + 1, ...origin, comment, ...this.#editTo(card) }, card);
  }

  /**
   * Sends the difference from the agreed state, if there is one.
   * @param {Card} card
   * @param {Origin} origin
   */
  editIfDifferent(card, origin) {
    if (Object.keys(this.#editTo(card)).length > 0) this.edit(card, origin);
  }

  /** @param {Origin} origin */
  delete(origin) {
    this.#send({ version: this.#laterVersion(), ...origin, delete: true });
  }

  /**
   * Makes the fields of a result part of the agreed state.
   * @param {Partial<State>} fields
   * @param {number} rev
   */
  accept(fields, rev) {
    this.agreed &&= { ...this.agreed, ...fields };
    this.rev = rev;
    this.isModified = true;
  }

  /**
   * Drops the agreed state, because triggerd has a version that the record doesn't know, as after a restore.
   * @param {number} version
   */
  forget(version) {
    this.version = version;
    this.agreed = undefined;
  }

  /** @param {Card} card */
  #editTo(card) {
    if (!this.agreed) throw new Error(`card ${this.key} must be imported before it is edited`);
    return editOf(this.agreed, card);
  }

  // After a restore, triggerd may have a higher version than the record. The current time is above both.
  #laterVersion() {
    return Math.max(this.version + 1, Date.now());
  }

  /**
   * @param {Omit<Change, "key">} change
   * @param {Card} [card] the card after the change, unless it is deleted
   */
  #send(change, card) {
    this.changes.push({ key: this.key, ...change, state: card && stateOf(card) });
    this.version = change.version;
    this.rev = 0;
    this.agreed = card && summaryOf(card);
    this.isModified = true;
  }
}

exports.Copy = Copy;
exports.repair = repair;
