// Describes the application's data to triggerd.
const mongoose = require("mongoose");
const { connect } = require("triggerd-mongodb");
const { Team, Board, Card, Comment, priorities } = require("./models.js");

const { ObjectId } = mongoose.Types;

// triggerd has no custom fields, so the priority and the flag "completed" are labels there.
// A rule that removes all labels spares those with a group.
const fieldLabels = [
  ...priorities.map((id) => ({ id, name: id, group: "Priority" })),
  { id: "completed", name: "Completed", group: "Completion", terminal: true },
];

const named = ({ _id, name }) => ({ id: _id, name });

// existing returns the ObjectIds of the entries that still exist. The others are refused.
const existing = (ids, entries) => ids.flatMap((id) => entries.id(id)?._id ?? []);

// The package adds the team's time_zone.
function toBoard(board, team) {
  return {
    title: board.title,
    card_url: `${process.env.APP_URL}/?team=${team.id}&card={key}`,
    columns: board.lists.map((list) => ({ ...named(list), terminal: list.isDone })),
    people: team.members.map(named),
    labels: [...board.labels.map(named), ...fieldLabels],
  };
}

function toCard(card) {
  return {
    board: card.board,
    column: card.list,
    display_name: `#${card.number}`,
    title: card.title,
    body: card.description,
    labels: [...card.labels, card.priority, card.completed && "completed"].filter(Boolean),
    assignees: card.assignees,
    due: card.dueAt,
    locked: card.locked,
    history: { author: card.createdBy, created_at: card.createdAt, active_at: card.updatedAt },
  };
}

async function toUpdate({ column, labels, assignees, due, locked }, card, team, session) {
  const board = await Board.findById(card.board).session(session);
  // Mongoose doesn't see this write, so it can't maintain its own two fields.
  const update = { updatedAt: new Date(), __v: (card.__v ?? 0) + 1, locked };
  if (column) update.list = board.lists.id(column)?._id;
  if (assignees) update.assignees = existing(assignees, team.members);
  if (due !== undefined) update.dueAt = triggers.onDay(due, card.dueAt, team.timeZone);
  if (labels) {
    update.labels = existing(labels, board.labels);
    update.priority = priorities.find((id) => labels.includes(id)) ?? null;
    update.completed = labels.includes("completed");
  }
  return update;
}

function addComment({ id, text }, card, session) {
  const own = { team: card.team, card: card._id, externalId: id };
  return Comment.updateOne(own, { text }, { session, upsert: true });
}

function setProblem(tenant, problem, isOpen) {
  const field = { [`problems.${problem.id}`]: problem.summary };
  return Team.updateOne({ _id: tenant }, isOpen ? { $set: field } : { $unset: field });
}

const triggers = connect({
  client: () => mongoose.connection.getClient(),
  cards: Card.collection,
  boards: Board.collection,
  versions: mongoose.connection.collection("versions"),
  ofTenant: (tenant) => ({ team: new ObjectId(tenant), archived: { $ne: true } }),
  idOf: (key) => (mongoose.isObjectIdOrHexString(key) ? new ObjectId(key) : null),
  settingsOf: (tenant, session) => Team.findById(tenant).session(session),
  toBoard,
  toCard,
  toUpdate,
  addComment,
  setProblem,
});

module.exports = triggers;
