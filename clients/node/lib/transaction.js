const { randomUUID } = require("node:crypto");
const { cardOf, summaryOf } = require("./cards.js");
const { Copy } = require("./copy.js");
const { checkZone } = require("./dates.js");
const { checkTenantFields, clientOf, failure, tenantFieldsOf, variable } = require("./requirements.js");

/** @import { ClientSession, Collection, Document, FindOptions } from "mongodb" */
/** @import { App, Id, Settings, Stored } from "./types.js" */

/** The reads and writes of one attempt at a transaction, for one tenant. */
class Transaction {
  /** @type {Settings | undefined} */
  #settings;

  /**
   * @param {App} app
   * @param {string} tenant
   * @param {ClientSession} session
   */
  constructor(app, tenant, session) {
    this.app = app;
    this.tenant = tenant;
    this.session = session;
  }

  /** Returns the customer's settings. Only the first call reads them. */
  async settings() {
    if (this.#settings) return this.#settings;
    const settings = await this.app.settingsOf(this.tenant, this.session);
    if (!settings) throw failure(`settingsOf has returned nothing for the tenant ${this.tenant}`);
    checkZone(settings.timeZone);
    this.#settings = settings;
    return settings;
  }

  /**
   * Returns a document as the result of toCard, and in triggerd's types.
   * @param {Stored} doc
   */
  async convert(doc) {
    const settings = await this.settings();
    const fields = this.app.toCard(doc, settings);
    if (fields instanceof Promise) {
      throw failure("toCard must not be async: it can use only the card's document and the customer's settings");
    }
    return { fields, card: cardOf(fields, settings) };
  }

  /**
   * Returns the tenant's documents that a filter selects, by their keys.
   * @param {Collection} collection
   * @param {Document} filter
   */
  read(collection, filter) {
    const ofTenant = { $and: [this.app.ofTenant(this.tenant), filter] };
    return readByKey(this.app, collection, ofTenant, { session: this.session });
  }

  /**
   * Returns the tenant's document with a key, if there is one.
   * @param {Collection} collection
   * @param {string} key
   */
  async readOne(collection, key) {
    const _id = idOf(this.app, key, collection);
    return _id === undefined ? undefined : (await this.read(collection, { _id })).get(key);
  }

  /**
   * @param {Collection} collection
   * @param {Document} among
   */
  checkTenantField(collection, among) {
    const fields = tenantFieldsOf(this.app.ofTenant(this.tenant), this.tenant);
    return checkTenantFields(collection, fields, among, this.session);
  }

  /**
   * Returns the copies of some cards, in the order of the keys.
   * @param {string[]} keys
   * @param {Map<string, Stored>} docs the cards before this transaction, as far as they exist
   */
  async copiesOf(keys, docs) {
    const ids = keys.map((key) => cardPrefix(this.tenant) + key);
    const found = await this.app.versions.find({ _id: { $in: ids } }, { session: this.session }).toArray();
    const records = new Map(found.map((record) => [record._id, record]));
    const copies = [];
    for (const [index, key] of keys.entries()) {
      copies.push(new Copy(key, records.get(ids[index]) ?? (await this.#recordInDocument(docs.get(key)))));
    }
    return copies;
  }

  /**
   * Returns what 0.11.0's module has stored in a card's own document, if the application has switched from it.
   * @param {Stored | undefined} doc
   */
  async #recordInDocument(doc) {
    if (!this.app.upgradeFrom || !doc?.version) return undefined;
    const { card } = await this.convert(doc);
    return { version: doc.version, rev: doc.rev, agreed: summaryOf(card) };
  }

  /**
   * Writes the records of some copies, and puts their changes into the outbox.
   * @param {Copy[]} copies
   */
  async sendCards(copies) {
    const options = { session: this.session, ignoreUndefined: true };
    const modified = copies.filter((copy) => copy.isModified);
    if (modified.length === 0) return;
    const replacements = modified.map(({ key, version, rev, agreed }) => ({
      replaceOne: {
        filter: { _id: cardPrefix(this.tenant) + key },
        replacement: { version, rev, agreed },
        upsert: true,
      },
    }));
    await this.app.versions.bulkWrite(replacements, options);

    const changed = modified.filter((copy) => copy.changes.length > 0);
    if (changed.length === 0) return;
    const common = { tenant_id: this.tenant, at: new Date(), bulk: changed.length > 1 ? randomUUID() : undefined };
    const changes = changed.flatMap((copy) => copy.changes.map((change) => ({ ...common, ...change })));
    await this.#outbox("card_outbox").insertMany(changes, options);
  }

  /**
   * Puts a board's snapshot into the outbox, or its deletion if the document is missing.
   * @param {string} board
   * @param {Stored | undefined} doc
   */
  async sendBoard(board, doc) {
    const snapshot = doc ? await this.#snapshotOf(doc) : { delete: true };
    // The current time is above triggerd's version, also after a restore.
    const record = await this.app.versions.findOneAndUpdate(
      { _id: `${this.tenant}/boards/${board}` },
      [{ $set: { version: { $max: [{ $add: ["$version", 1] }, Date.now()] } } }],
      { session: this.session, upsert: true, returnDocument: "after" },
    );
    const change = { ...snapshot, tenant_id: this.tenant, board, version: record?.version };
    await this.#outbox("board_outbox").insertOne(change, { session: this.session, ignoreUndefined: true });
  }

  /** @param {Stored} doc */
  async #snapshotOf(doc) {
    const settings = await this.settings();
    const snapshot = await this.app.toBoard(doc, settings, this.session);
    const zone = snapshot.time_zone ?? settings.timeZone;
    checkZone(zone);
    return { ...snapshot, time_zone: zone };
  }

  /** @param {"card_outbox" | "board_outbox"} name */
  #outbox(name) {
    return clientOf(this.app).db(variable("TRIGGERD_DATABASE")).collection(name);
  }
}

/**
 * Runs work in a transaction, and again after a conflict.
 * @template T
 * @param {App} app
 * @param {string} tenant
 * @param {(transaction: Transaction) => Promise<T>} work
 */
function inTransaction(app, tenant, work) {
  return clientOf(app).withSession((session) =>
    session.withTransaction(() => work(new Transaction(app, tenant, session)), { readPreference: "primary" }),
  );
}

/**
 * Returns the options with which a Long stays a Long, so that a result doesn't change a value's type. With useBigInt64,
 * a bigint does that, and the driver rejects promoteLongs.
 * @param {App} app
 * @param {Collection} collection
 */
function keepingLongs(app, collection) {
  const { useBigInt64 } = collection.bsonOptions ?? clientOf(app).bsonOptions; // Mongoose's collections have none
  return useBigInt64 ? {} : { promoteLongs: false };
}

/**
 * Returns documents by their keys.
 * @param {App} app
 * @param {Collection} collection
 * @param {Document} filter
 * @param {FindOptions} options
 * @returns {Promise<Map<string, Stored>>}
 */
async function readByKey(app, collection, filter, options) {
  const cursor = collection.find(filter, { ...keepingLongs(app, collection), readPreference: "primary", ...options });
  const docs = await cursor.toArray();
  return new Map(docs.map((doc) => [String(doc._id), doc]));
}

/**
 * Returns the _id for a key, or undefined if the application's idOf rejects the key.
 * @param {App} app
 * @param {string} key
 * @param {Collection} collection
 * @returns {Id | undefined}
 */
function idOf(app, key, collection) {
  const id = app.idOf(key, collection) ?? undefined;
  return String(id) === key ? id : undefined;
}

/**
 * Returns the beginning of the _id of each record of a tenant's cards.
 * @param {string} tenant
 */
function cardPrefix(tenant) {
  return `${tenant}/cards/`;
}

exports.Transaction = Transaction;
exports.inTransaction = inTransaction;
exports.readByKey = readByKey;
exports.keepingLongs = keepingLongs;
exports.idOf = idOf;
exports.cardPrefix = cardPrefix;
