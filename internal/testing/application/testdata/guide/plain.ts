// Runs the guide's code for the plain driver.
import assert from "node:assert/strict";
import express from "express";
import { client, projects, tasks, triggers } from "./driver.js";
import { addRule, eventually, listen } from "./harness.js";

await client.connect();
const app = express().post("/feed/:tenant", express.raw({ type: "application/json" }), async (req, res) => {
  await triggers.receive(req.params.tenant, req.headers, req.body);
  res.json({});
});
await listen(app);

const team = "northwind";
await projects.insertOne({ _id: "website", team, name: "Website", statuses: ["todo", "in_progress"] });
await tasks.insertOne({ _id: "T-1", team, project: "website", status: "todo", title: "Fix the login", owner: "mona" });
await triggers.provision(team);
await triggers.importAll(team);
await addRule(team, { name: "start", on: { board: "website", to: "in_progress" }, do: { assign: ["ravi"] } });

const { modifiedCount } = await triggers.save(team, { cards: { _id: "T-1" }, actor: "mona" }, (session) =>
  tasks.updateOne({ _id: "T-1" }, { $set: { status: "in_progress" } }, { session }));
assert.equal(modifiedCount, 1);
await eventually(async () => assert.ok(await tasks.findOne({ owner: "ravi" })));
console.log("the rule's result has arrived");
process.exit(0);
