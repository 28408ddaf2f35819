import assert from "node:assert/strict";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import type { Express } from "express";

export async function listen(app: Express) {
  const server = app.listen(0, "127.0.0.1");
  await once(server, "listening");
  process.env.APP_URL = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

// eventually repeats a check until it passes. Its deadline only turns a hang into a failure.
export async function eventually(check: () => Promise<void>) {
  for (const deadline = Date.now() + 180_000; ; await sleep(250)) {
    try {
      return await check();
    } catch (error) {
      if (Date.now() > deadline) throw error;
    }
  }
}

// addRule saves a trigger, once triggerd has its board.
export function addRule(tenant: string, rule: object) {
  return eventually(async () => {
    const response = await fetch(`${process.env.TRIGGERD_URL}/v1/tenants/${tenant}/subscriptions`, {
      method: "POST",
      headers: { authorization: `Bearer ${process.env.TRIGGERD_TOKEN}`, "content-type": "application/json" },
      body: JSON.stringify(rule),
    });
    assert.ok(response.ok, await response.text());
  });
}
