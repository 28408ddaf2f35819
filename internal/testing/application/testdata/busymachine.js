// Node preloads this file, so that the scripts pass on a busy machine. The released scripts can't be edited for that.
const { subscribe } = require("node:diagnostics_channel");

// A script calls its own server. If the process stalls for longer than the server keeps an idle connection, the server
// closes the connection that fetch has just reused. So only the clients close idle connections.
subscribe("http.server.request.start", ({ server }) => {
  server.keepAliveTimeout = 0;
});

// One call of an undo works for two seconds, and its caller continues with `next`. The scripts call only once, so this
// wrapper makes the further calls.
const fetchOnce = globalThis.fetch;

globalThis.fetch = async (url, options) => {
  let response = await fetchOnce(url, options);
  while (String(url).endsWith("/undo") && response.ok) {
    const { next } = await response.clone().json();
    if (!next) break;
    response = await fetchOnce(`${url}?${new URLSearchParams({ continue: next })}`, options);
  }
  return response;
};
