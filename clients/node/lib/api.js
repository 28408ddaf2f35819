// Calls of triggerd's HTTP API.

const { setTimeout: sleep } = require("node:timers/promises");
const { stateOf } = require("./cards.js");
const { failure, variable } = require("./requirements.js");
const { secretOf } = require("./signatures.js");

/** @import connect from "../index.js" */
/** @import { Listed } from "./types.js" */

const maxAttempts = 8;
const busyStatuses = [429, 503];

/**
 * Sends a request, and retries while triggerd is busy.
 * @template Response
 * @param {string} method
 * @param {string} path
 * @param {object} [body]
 * @returns {Promise<Response>}
 */
async function request(method, path, body) {
  const url = `${variable("TRIGGERD_URL").replace(/\/$/, "")}/v1/${path}`;
  const headers = { authorization: `Bearer ${variable("TRIGGERD_TOKEN")}`, "content-type": "application/json" };
  for (let attempt = 1; ; attempt++) {
    const response = await fetch(url, { method, headers, body: JSON.stringify(body) });
    const text = await response.text();
    if (response.ok) return JSON.parse(text);
    if (!busyStatuses.includes(response.status) || attempt === maxAttempts) {
      throw failure(`${method} /v1/${path} failed with status ${response.status}: ${text}`);
    }
    await sleep(1000 * (attempt + Math.random()));
  }
}

/**
 * Yields the items of all pages of a list.
 * @param {string} path
 * @param {Record<string, string>} [filter]
 * @returns {AsyncGenerator<connect.Document>}
 */
async function* itemsOf(path, filter) {
  let after = "";
  do {
    /** @type {{items: connect.Document[], next?: string}} */
    const page = await request("GET", `${path}?${new URLSearchParams({ ...filter, limit: "100", after })}`);
    yield* page.items;
    after = page.next ?? "";
  } while (after);
}

/**
 * Returns the ids of a tenant's declared boards, and its keyed cards by their keys.
 * @param {string} tenant
 */
async function listCopies(tenant) {
  const boards = [];
  for await (const board of itemsOf(`tenants/${tenant}/boards`)) {
    if (board.status?.declared) boards.push(String(board.name));
  }
  /** @type {Map<string, Listed>} */
  const cards = new Map();
  for await (const card of itemsOf(`tenants/${tenant}/cards`)) {
    if (card.key)
      cards.set(card.key, {
        id: card.id,
        version: card.version,
        rev: card.rev,
        state: stateOf({ ...card, column: card.column }),
      });
  }
  return { boards, cards };
}

/**
 * Returns triggerd's ids of the cards whose results the feed has yet to deliver.
 * @param {string} tenant
 */
async function listUndelivered(tenant) {
  /** @type {Set<string>} */
  const ids = new Set();
  for await (const trigger of itemsOf(`tenants/${tenant}/subscriptions`)) {
    if (!trigger.feed) continue;
    // A launch that is being retried alternates between pending and claimed.
    for (const state of ["held", "pending", "claimed", "pending"]) {
      const launches = itemsOf(`tenants/${tenant}/effects`, { subscription: trigger.name, state });
      for await (const launch of launches) ids.add(launch.card_id);
    }
  }
  return ids;
}

/** @param {string} tenant */
async function hasStuckChanges(tenant) {
  /** @type {{troubles: {kind: string}[]}} */
  const { troubles } = await request("GET", `tenants/${tenant}/status`);
  return troubles.some((trouble) => trouble.kind === "card_changes_stuck");
}

/**
 * @param {string} tenant
 * @param {connect.Tenant} fields
 */
async function provision(tenant, { bots: offered = [], ...fields }) {
  const feedBot = { name: "app", url: `${variable("APP_URL")}/feed/${tenant}` };
  const bots = [feedBot, ...offered].map((bot) => ({ ...bot, secret: { env: "SECRET" } }));
  const triggers = [
    { name: "sync", feed: true, compact: true, bot: "app" },
    {
      name: "problems",
      title: "Report problems",
      on: { kinds: ["triggerd.problem_opened", "triggerd.problem_cleared"] },
      when: "event.problem.by_member",
      bot: "app",
    },
  ];
  const file = JSON.stringify({ tenants: [{ ...fields, id: tenant, bots, triggers }] });
  await request("POST", "apply", { file, secrets: [{ env: "SECRET", text: secretOf(tenant) }] });
}

/**
 * @param {string} tenant
 * @param {string} name
 * @param {connect.LinkOptions} options
 */
async function triggersLink(tenant, name, { all_boards }) {
  const invitation = { name, tenant, role: "member", invitation: true, ttl: "5m", session_ttl: "1h" };
  /** @type {{link: string}} */
  const { link } = await request("POST", "tokens", { ...invitation, all_boards });
  return new URL(link, variable("TRIGGERD_URL")).href;
}

module.exports = { hasStuckChanges, listCopies, listUndelivered, provision, triggersLink };
