// Starts `triggerd mcp`, lists its tools, and makes the calls in $CALLS: [{name, arguments}].
// It prints one line for the list and one for each result.
import { Client } from "@modelcontextprotocol/sdk/client/index.js";
import { StdioClientTransport } from "@modelcontextprotocol/sdk/client/stdio.js";

const client = new Client({ name: "test", version: "1" });
await client.connect(new StdioClientTransport({ command: "triggerd", args: ["mcp"], env: process.env }));
const { tools } = await client.listTools();
console.log("tools:", tools.map((tool) => tool.name).sort().join(" "));
for (const call of JSON.parse(process.env.CALLS)) {
  const result = await client.callTool(call);
  console.log(`${call.name} ${result.isError ? "failed" : "returned"}:`, JSON.stringify(result.content[0].text));
}
await client.close();
