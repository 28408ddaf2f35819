// Calls of triggerd's HTTP API.

const { setTimeout: sleep } = require("node:timers/promises");
const { failure, variable } = require("./requirements.js");
const { secretOf } = require("./signatures.js");

/** @import connect from "../index.js" */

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
 */
async function* itemsOf(path) {
  let after = "";
  do {
    /** @type {{items: {name: string, key?: string, status?: {declared?: unknown}}[], next?: string}} */
    const page = await request("GET", `${path}?limit=100&after=${encodeURIComponent(after)}`);
    yield* page.items;
    after = page.next ?? "";
  } while (after);
}

/**
 * Returns the ids of a tenant's declared boards, and the keys of its cards.
 * @param {string} tenant
 */
async function listCopies(tenant) {
  const boards = [];
  for await (const board of itemsOf(`tenants/${tenant}/boards`)) {
    if (board.status?.declared) boards.push(board.name);
  }
  const cards = [];
  for await (const card of itemsOf(`tenants/${tenant}/cards`)) {
    if (card.key) cards.push(card.key);
  }
  return { boards, cards };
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

module.exports = { listCopies, provision, triggersLink };
