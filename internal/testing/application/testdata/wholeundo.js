// One call of an undo works for two seconds, and its caller continues with `next`. The scripts call only once, and the
// released ones stay as they are. On a busy machine, this preloaded file makes the further calls for them.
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
