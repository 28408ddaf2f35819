// Runs the guide's code for Mongoose. The test replaces each marked line with the block of that title.
import assert from "node:assert/strict";
import express from "express";
import mongoose from "mongoose";
import { botsOf } from "./actions.js";
import { triggers } from "./automation.js";
import { addRule, eventually, listen } from "./harness.js";
import { Board, Card, Comment, Team } from "./models.js";
import { routes } from "./routes.js";

await mongoose.connect(process.env.MONGO_URI ?? "", { dbName: process.env.APP_DATABASE ?? "" });
await listen(express().use(routes));

const team = await Team.create({ name: "Northwind", timeZone: "Asia/Tokyo", members: [{ name: "Mona" }] });
const lists = [{ name: "To do" }, { name: "Doing" }, { name: "Done" }];
const board = await Board.create({ team: team._id, title: "Website", lists, labels: [{ name: "Bug" }] });
const [user] = team.members;
const [todo, doing, done] = board.lists;
const place = { team: team._id, board: board._id, list: todo._id };
const card = await Card.create({ ...place, title: "Moved", dueAt: new Date() });
await Card.create({ ...place, title: "Deleted" });

// guide: provision

const result = { add_labels: ["Bug"], assign: ["${actor.login}"], due: "2027-03-31", comment: "Started." };
await addRule(team.id, { name: "start", on: { board: board.id, to: "Doing" }, do: result });
await addRule(team.id, { name: "tidy", on: { board: board.id, to: "Done" }, bot: "archive-card" });

// guide: changes

const expected = { labels: board.labels[0]._id, assignees: user._id, dueAt: new Date("2027-03-31T12:00+09:00") };
await eventually(async () => assert.ok(await Card.exists({ _id: card._id, ...expected })));
await eventually(async () => assert.ok(await Comment.exists({ card: card._id, text: "Started." })));
assert.equal(await Card.countDocuments({ team: team._id }), 1);

await triggers.save(team.id, { cards: { _id: card._id }, actor }, (session) =>
  Card.updateOne({ _id: card._id }, { list: done._id }, { session }));
await eventually(async () => assert.ok(await Card.exists({ _id: card._id, archived: true })));

// guide: link

assert.equal((await fetch(url)).status, 200);
console.log("the rule's result has arrived");
process.exit(0);
