// Checks of what the package needs from the application. Each throws an error that names the requirement.

/** @import { ClientSession, Collection, Document, MongoClient } from "mongodb" */
/** @import { App, Id } from "./types.js" */

const oldestDriver = 6;

/** @param {string} message */
function failure(message) {
  return new Error(`triggerd-mongodb: ${message}`);
}

/** @param {App} app */
function checkOptions(app) {
  for (const name of /** @type {const} */ (["cards", "boards", "versions"])) {
    const isModel = typeof app[name] === "function";
    if (isModel || typeof app[name]?.insertMany !== "function") {
      throw failure(`the option ${name} must be a collection of the driver, such as a Mongoose model's collection`);
    }
  }
  for (const name of /** @type {const} */ (["ofTenant", "idOf", "settingsOf", "toBoard", "toCard", "toUpdate"])) {
    if (typeof app[name] !== "function") throw failure(`the option ${name} must be a function`);
  }
  if (app.upgradeFrom !== undefined && app.upgradeFrom !== "0.11.0") {
    throw failure('the option upgradeFrom must be "0.11.0": no other module can switch to this package');
  }
  if (typeof app.client !== "function") clientOf(app);
}

/**
 * Returns the application's client, whose driver must be recent enough.
 * @param {App} app
 * @returns {MongoClient}
 */
function clientOf(app) {
  const client = typeof app.client === "function" ? app.client() : app.client;
  if (typeof client?.withSession !== "function") {
    throw failure(
      "the option client must be the driver's MongoClient. If Mongoose connects later, pass " +
        "() => connection.getClient(), and connect before the first call",
    );
  }
  // Drivers 4 and 5 state their version here. Some later ones don't, and earlier ones have no options.
  const options = /** @type {{metadata?: {driver?: {version?: string}}} | undefined} */ (client.options);
  const major = options ? Number.parseInt(options.metadata?.driver?.version ?? "", 10) : 3;
  if (major < oldestDriver) {
    throw failure(`the MongoDB driver has version ${major}: upgrade to driver ${oldestDriver}, or to Mongoose 8`);
  }
  return client;
}

/**
 * Returns an environment variable.
 * @param {"TRIGGERD_DATABASE" | "TRIGGERD_URL" | "TRIGGERD_TOKEN" | "APP_URL" | "MASTER_SECRET"} name
 */
function variable(name) {
  const value = process.env[name];
  if (!value) throw failure(`the environment variable ${name} is not set`);
  return value;
}

/**
 * Returns a tenant's id as a text.
 * @param {Id | null | undefined} tenant
 */
function tenantOf(tenant) {
  const id = String(tenant ?? "");
  if (!/^[\w-]{1,64}$/.test(id)) {
    throw failure("the tenant must be an id of 1 to 64 letters, digits, hyphens and underscores");
  }
  return id;
}

/**
 * Throws if there are documents, but none has a field by which ofTenant selects a customer. Call it after a read has
 * found nothing, which would otherwise go unnoticed.
 * @param {Collection} collection
 * @param {string[]} fields
 * @param {Document} among selects the documents to look at
 * @param {ClientSession} session
 */
async function checkTenantFields(collection, fields, among, session) {
  /** @param {Document} filter */
  const exists = (filter) => collection.findOne({ ...among, ...filter }, { session, projection: { _id: 1 } });
  for (const field of fields) {
    if (await exists({ [field]: { $exists: true } })) continue;
    if (await exists({})) {
      throw failure(
        `documents in ${collection.collectionName} lack the tenant's field "${field}", by which ofTenant selects. ` +
          "Store the tenant's id in each card and board",
      );
    }
  }
}

/**
 * Returns the fields by which a filter selects a customer: those that have the tenant's id, or else any id.
 * @param {Document} ofTenant the result of ofTenant
 * @param {string} tenant
 */
function tenantFieldsOf(ofTenant, tenant) {
  const withId = Object.keys(ofTenant).filter((field) => !field.startsWith("$") && isId(ofTenant[field]));
  const withTenant = withId.filter((field) => String(ofTenant[field]) === tenant);
  return withTenant.length > 0 ? withTenant : withId;
}

/**
 * Reports whether a value of a filter is an id, rather than a flag or an operator.
 * @param {unknown} value
 */
function isId(value) {
  const isBsonValue = typeof value === "object" && value !== null && "_bsontype" in value;
  return isBsonValue || ["string", "number", "bigint"].includes(typeof value);
}

module.exports = { failure, checkOptions, clientOf, variable, tenantOf, checkTenantFields, tenantFieldsOf };
