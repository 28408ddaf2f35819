const mongoose = require("mongoose");

const { ObjectId } = mongoose.Schema.Types;
const name = { type: String, required: true };
const id = { type: ObjectId, required: true };
const priorities = ["low", "medium", "high"];
const isTimeZone = (timeZone) => Boolean(new Intl.DateTimeFormat("en", { timeZone })); // it throws for an unknown zone

const Team = mongoose.model("Team", new mongoose.Schema({
  name,
  timeZone: { ...name, validate: isTimeZone },
  members: [{ name, isAdmin: { type: Boolean, default: false } }],
  cardCount: { type: Number, default: 0 },
  problems: { type: Map, of: String },
}));

const Board = mongoose.model("Board", new mongoose.Schema({
  team: { ...id, index: true },
  title: name,
  lists: [{ name, isDone: Boolean }],
  labels: [{ name }],
}));

const Card = mongoose.model("Card", new mongoose.Schema({
  team: { ...id, index: true },
  board: id,
  list: id,
  number: Number,
  title: name,
  description: String,
  labels: [ObjectId],
  assignees: [ObjectId],
  priority: { type: String, enum: priorities, default: null },
  completed: { type: Boolean, default: false },
  locked: { type: Boolean, default: false },
  archived: { type: Boolean, default: false },
  dueAt: { type: Date, default: null },
  createdBy: ObjectId,
}, { timestamps: true }));

const Comment = mongoose.model("Comment", new mongoose.Schema({
  team: { ...id, index: true },
  card: { ...id, index: true },
  author: ObjectId,
  text: name,
  externalId: String,
}, { timestamps: true }));

const launchSchema = new mongoose.Schema({ team: id, key: name, at: { type: Date, default: Date.now, expires: "7d" } });
const Launch = mongoose.model("Launch", launchSchema.index({ team: 1, key: 1 }, { unique: true }));

module.exports = { Team, Board, Card, Comment, Launch, priorities };
