// The problems that docs/examples/kanban shows to its customers.
const assert = require("node:assert/strict");
const { run, listen, request, signedPost, eventually } = require("./harness.js");

const env = process.env;
const server = require(`${env.KANBAN}/server.js`); // before Mongoose connects, as in main.js

run(async () => {
  const triggers = require(`${env.KANBAN}/automation.js`);
  const { importedCustomer } = require("./customer.js");
  await listen(server);

  async function customerWithMember() {
    const customer = await importedCustomer();
    const { team, board, mona, use } = customer;
    const bearer = (token) => ({ authorization: `Bearer ${token}` });
    const { token } = await request(`${env.TRIGGERD_URL}/v1/tokens`, "POST", bearer(env.TRIGGERD_TOKEN), { name: mona.id, tenant: team.id, role: "member" });
    const member = (method, path, body) => request(`${env.TRIGGERD_URL}/v1/tenants/${team.id}/${path}`, method, bearer(token), body);
    return {
      ...customer, member,
      saveRule: (rule) => member("POST", "subscriptions", { name: "m-rule", on: { board: board.id, to: "Doing" }, ...rule }),
      shows: (...texts) => eventually(async () => assert.deepEqual(Object.values((await use("GET", "")).team.problems ?? {}), texts)),
    };
  }

  return {
    async "a broken webhook, but not the operator's broken bot"() {
      const { board, card, doing, admin, member, edit, saveRule, shows } = await customerWithMember();
      const url = `${env.APP_URL}/hooks/${card.id}?key=hunter2`; // the response quotes the path
      await admin("POST", "bots", { name: "offered", url, for_members: true });
      await member("POST", "bots", { name: "m-zapier", url });
      await saveRule({ name: "m-first", on: { board: board.id, to: "Doing" }, bot: "offered" });
      await saveRule({ bot: "m-zapier" });
      await edit(card, { list: doing.id });
      await eventually(async () => assert.equal((await admin("GET", "effects?state=failed")).items.length, 2));
      await shows("requests to the webhook “zapier” have failed with status 404");

      const { items: [failed] } = await member("GET", "effects?state=failed&subscription=m-rule");
      await member("POST", `effects/${encodeURIComponent(failed.id)}/discard`, {});
      await shows();
    },

    async "a paused rule"() {
      const { cards, doing, member, edit, saveRule, shows } = await customerWithMember();
      await saveRule({ title: "Mark as urgent", do: { add_labels: ["high"] }, max_per_minute: 1 });
      await eventually(async () => { // two moves may fall into different minutes
        for (const card of cards) await edit(card, { list: card.list });
        for (const card of cards) await edit(card, { list: doing.id });
        assert.ok((await member("GET", "subscriptions/m-rule")).status.paused);
      });
      await shows("the trigger “Mark as urgent” was paused automatically, and does nothing until you resume it");
      await member("POST", "subscriptions/m-rule/resume", {});
      await shows();
    },

    async "the monthly limit"() {
      const { team, card, doing, edit, saveRule, shows } = await customerWithMember();
      await triggers.provision(team.id, { member_limits: { runs_per_month: 1 } });
      await saveRule({ do: { add_labels: ["high"] } });
      await edit(card, { list: doing.id });
      await shows("your triggers do nothing, because the monthly limit of 1 run is reached");
      await triggers.provision(team.id, { member_limits: { runs_per_month: 100 } });
      await shows();
    },

    async "a key that is no ObjectId"() {
      const { team } = await importedCustomer();
      const state = { key: "NW-103", version: 1, rev: 1 };
      assert.equal(await signedPost(`feed/${team.id}`, { state }, { signer: team.id }), 200);
      assert.equal(await signedPost(`actions/${team.id}`, { bot: { name: "archive-card" }, card: state }, { signer: team.id }), 422);
    },
  };
});
