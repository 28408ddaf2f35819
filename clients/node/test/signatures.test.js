const assert = require("node:assert/strict");
const { test } = require("node:test");
const { signed, newCustomer } = require("./fixture.js");

const launch = { type: "launch", args: { title: "Größe" } };
const rejected = { name: "WebhookVerificationError", status: 401 };

test("verify accepts each form of headers and body", () => {
  const { tenant, triggers } = newCustomer();
  const [headers, body] = signed(tenant, launch);
  const twoSignatures = { ...headers, "webhook-signature": `v1,other ${headers["webhook-signature"]}` };
  const upperCase = Object.fromEntries(Object.entries(headers).map(([name, value]) => [name.toUpperCase(), value]));
  for (const form of [headers, new Headers(headers), twoSignatures, upperCase]) {
    assert.deepEqual(triggers.verify(tenant, form, body), launch);
    assert.deepEqual(triggers.verify(tenant, form, new TextEncoder().encode(body)), launch);
  }
});

test("verify rejects a launch that the tenant's secret hasn't just signed", () => {
  const { tenant, triggers } = newCustomer();
  const [headers, body] = signed(tenant, launch);
  const minutes = (count) => new Date(Date.now() + count * 60_000);
  const requests = [
    signed("other", launch),
    signed(tenant, launch, { master: "another secret" }),
    signed(tenant, launch, { at: minutes(-60) }),
    signed(tenant, launch, { at: minutes(60) }),
    signed(tenant, launch, { id: "a.1" }),
    [headers, `${body} `],
    [{ ...headers, "webhook-id": "launch-2" }, body],
    [{ ...headers, "webhook-timestamp": "now" }, body],
    [{ ...headers, "webhook-signature": "v1," }, body],
    [{}, body],
  ];
  for (const request of requests) assert.throws(() => triggers.verify(tenant, ...request), rejected);
  assert.throws(() => triggers.verify(tenant, headers, launch), /raw body/);
});

test("verify accepts the former secret until it is removed", (t) => {
  const { tenant, triggers } = newCustomer();
  t.after(() => delete process.env.FORMER_MASTER_SECRET);
  const former = signed(tenant, launch, { master: "the former secret" });
  process.env.FORMER_MASTER_SECRET = "the former secret";
  assert.deepEqual(triggers.verify(tenant, ...former), launch);
  assert.deepEqual(triggers.verify(tenant, ...signed(tenant, launch)), launch);
  process.env.FORMER_MASTER_SECRET = "";
  assert.throws(() => triggers.verify(tenant, ...former), rejected);
  assert.throws(() => triggers.verify(tenant, ...signed(tenant, launch, { master: "" })), rejected);
});
