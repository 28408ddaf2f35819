// The requests of docs/your-application.md. The test replaces each marked line with the block of that title.
const assert = require("node:assert/strict");
const { createHmac } = require("node:crypto");
const { run, request, call } = require("../kanban/harness.js");

const secret = `
// guide: secret
`.trim();
const file =
// guide: tenant
const apply =
// guide: apply
const action =
// guide: action
const link =
// guide: link

const env = process.env;
const post = (path, body) => request(`${env.TRIGGERD_URL}/v1/${path}`, "POST", { authorization: `Bearer ${env.TRIGGERD_TOKEN}` }, body);

run(() => ({
  async "the requests provision a tenant as the package does"() {
    assert.equal(secret, `whsec_${createHmac("sha256", "example").update("acme").digest("base64")}`);
    file.tenants[0].bots.push(action);
    await post("apply", { ...apply, file: JSON.stringify(file), secrets: [{ ...apply.secrets[0], text: secret }] });
    const configuration = async () => [await call("acme", "GET", "bots"), await call("acme", "GET", "subscriptions")];
    const revisions = async () => (await configuration()).flatMap(({ items }) => items.map(({ name, status }) => [name, status.revision]));
    const provisioned = await revisions();
    assert.deepEqual(provisioned.map(([name, revision]) => revision && name).sort(), ["app", "create-card", "problems", "sync"]);

    Object.assign(env, { MASTER_SECRET: "example", APP_URL: "https://app.example" });
    await require("./tasks.js").triggers.provision("acme", { name: "Acme", bots: [action] });
    assert.deepEqual(await revisions(), provisioned);

    assert.equal((await fetch(new URL((await post("tokens", link)).link, env.TRIGGERD_URL))).status, 200);
  },
}));
