// prisma.js ADDRESS serves the guide's triggerd.js, which takes and returns the objects of the Fetch API.
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { move } from "./models.js";
import { actingAs, POST } from "./triggerd.js";

async function moves(request) {
  const form = await request.formData();
  for (const list of form.get("lists").split(",")) {
    await actingAs({ id: request.headers.get("X-User") }, (tx) => move(tx, form.get("task"), list));
  }
  return new Response();
}

const routes = { "/triggerd": POST, "/moves": moves };
const address = new URL(`http://${process.argv[2]}`);

createServer(async (incoming, outgoing) => {
  try {
    const { method, headers, url } = incoming;
    const response = await routes[url](new Request(new URL(url, address), { method, headers, body: await text(incoming) }));
    outgoing.statusCode = response.status;
  } catch (error) {
    console.error(error);
    outgoing.statusCode = 500;
  }
  outgoing.end();
}).listen(address.port, address.hostname);
