const { connection, isObjectIdOrHexString, Types: { ObjectId } } = require("mongoose");
const { Team, Board, Card, Comment, priorities } = require("./models.js");
const connect = require("./triggers.js");

const fieldLabels = [...priorities.map((id) => ({ id, name: id, group: "Priority" })), { id: "completed", name: "Completed" }];
const existing = (ids, entries) => ids?.flatMap((id) => entries.id(id)?._id ?? []);

const triggers = connect({
  client: connection.getClient(), cards: Card.collection, boards: Board.collection, versions: connection.collection("versions"),
  ofTenant: (tenant) => ({ team: new ObjectId(tenant), archived: { $ne: true } }),
  idOf: (key) => (isObjectIdOrHexString(key) ? new ObjectId(key) : null),
  settingsOf: (tenant, session) => Team.findById(tenant).session(session),
  toBoard: (board, team) => ({
    title: board.title, card_url: `${process.env.APP_URL}/?team=${team.id}&card=\${card.key}`,
    columns: board.lists.map(({ _id, name, isDone }) => ({ id: _id, name, terminal: isDone })),
    people: team.members.map(({ _id, name }) => ({ id: _id, name })),
    labels: [...board.labels.map(({ _id, name }) => ({ id: _id, name })), ...fieldLabels],
  }),
  toCard: (card) => ({
    board: card.board, column: card.list, display_name: `#${card.number}`, title: card.title, body: card.description,
    labels: [...card.labels, card.priority, card.completed && "completed"].filter(Boolean),
    assignees: card.assignees, due: card.dueAt, locked: card.locked,
    history: { author: card.createdBy, created_at: card.createdAt, active_at: card.updatedAt },
  }),
  async toUpdate({ column, labels, assignees, due, locked }, card, team, session) {
    const board = await Board.findById(card.board).session(session);
    return {
      list: board.lists.id(column)?._id, assignees: existing(assignees, team.members), locked,
      labels: existing(labels, board.labels), completed: labels?.includes("completed"),
      priority: labels && (priorities.find((id) => labels.includes(id)) ?? null),
      dueAt: due === undefined ? undefined : triggers.onDay(due, card.dueAt, team.timeZone),
    };
  },
  addComment: ({ id, text }, card, session) =>
    Comment.updateOne({ team: card.team, card: card._id, externalId: id }, { text }, { session, upsert: true }),
  setProblem: (tenant, problem, isOpen) =>
    Team.updateOne({ _id: tenant }, { [isOpen ? "$set" : "$unset"]: { [`problems.${problem.id}`]: problem.summary } }),
});

module.exports = triggers;
