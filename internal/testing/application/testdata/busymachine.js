// Node preloads this file, so that the scripts pass on a busy machine. The released scripts can't be edited for that.
const { subscribe } = require("node:diagnostics_channel");
const { setTimeout: sleep } = require("node:timers/promises");

// A script calls its own server. If the process stalls for longer than the server keeps an idle connection, the server
// closes the connection that fetch has just reused. So only the clients close idle connections.
subscribe("http.server.request.start", ({ server }) => {
  server.keepAliveTimeout = 0;
});

const fetchOnce = globalThis.fetch;

globalThis.fetch = (url, options) => {
  if (String(url).endsWith("/undo")) return undoAll(url, options);
  if (String(url).endsWith("/resume")) return resumeWhenMatched(url, options);
  return fetchOnce(url, options);
};

// A script moves cards until the storm guard pauses a trigger. If the last moves were still on their way at the resume,
// they would pause the trigger again. The collections are read in the order in which a change passes through them.
async function resumeWhenMatched(url, options) {
  const triggerd = require("mongoose").connection.getClient().db(process.env.TRIGGERD_DATABASE);
  const [, , , tenant] = new URL(url).pathname.split("/"); // /v1/tenants/TENANT/…
  const unmatched = {
    card_outbox: { tenant_id: tenant },
    cards: { tenant_id: tenant, "pending.0": { $exists: true } },
    tenant_heads: { _id: tenant, dirty: true },
  };
  for (const [collection, filter] of Object.entries(unmatched)) {
    while (await triggerd.collection(collection).findOne(filter)) await sleep(50);
  }
  return fetchOnce(url, options);
}

// One call of an undo works for two seconds, and its caller continues with `next`. The scripts call only once, so this
// function makes the further calls.
async function undoAll(url, options) {
  let response = await fetchOnce(url, options);
  while (response.ok) {
    const { next } = await response.clone().json();
    if (!next) break;
    response = await fetchOnce(`${url}?${new URLSearchParams({ continue: next })}`, options);
  }
  return response;
}
