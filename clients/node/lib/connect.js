const { provision, triggersLink } = require("./api.js");
const { onDay } = require("./dates.js");
const { importAll } = require("./import.js");
const { receive } = require("./receive.js");
const { checkOptions, tenantOf } = require("./requirements.js");
const { save } = require("./save.js");
const { header, verify } = require("./signatures.js");

/**
 * @param {import("./types.js").App} app
 * @returns {import("../index.js").Triggers<import("mongodb").ClientSession>}
 */
function connect(app) {
  checkOptions(app);
  return {
    async provision(tenant, fields = {}) {
      await provision(tenantOf(tenant), fields);
      // This creates the collection, which a transaction across shards can't do.
      await app.versions.createIndex({ _id: 1 });
    },
    importAll: async (tenant) => importAll(app, tenantOf(tenant)),
    save: async (tenant, scope, write) => save(app, tenantOf(tenant), scope, write),
    receive: async (tenant, headers, body) => receive(app, String(tenant), verify(String(tenant), headers, body)),
    verify(tenant, headers, body) {
      const launch = verify(String(tenant), headers, body);
      const cause = header(headers, "webhook-id");
      /** @type {import("../index.js").VerifiedLaunch<import("mongodb").ClientSession>["save"]} */
      const saveWithCause = async (scope, write) => save(app, tenantOf(tenant), { ...scope, cause }, write);
      // The function isn't enumerable, so a queue can still clone the launch.
      return Object.defineProperty(Object.assign(launch, { save: saveWithCause }), "save", { enumerable: false });
    },
    triggersLink: async (tenant, user, options = {}) => triggersLink(tenantOf(tenant), String(user), options),
    onDay,
  };
}

module.exports = { connect };
