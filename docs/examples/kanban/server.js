// A small kanban application. It has no sign-in: a request names its user in the header X-User.
const express = require("express");
const mongoose = require("mongoose");
const { Team, Board, Card, Comment } = require("./models.js");
const { check, find, editCard, createCard } = require("./cards.js");
const triggers = require("./automation.js");
const actions = require("./actions.js");

const cardFields = ["title", "description", "list", "labels", "assignees", "priority", "completed", "locked", "archived", "dueAt"];
const pick = (body, fields) => Object.fromEntries(Object.entries(body).filter(([field]) => fields.includes(field)));
const idsOf = (entries) => entries.map((entry) => entry._id);

const app = express();
app.post("/feed/:tenant", express.raw({ type: "application/json" }), async (req, res) => {
  res.json(await triggers.receive(req.params.tenant, req.headers, req.body));
});
app.post("/actions/:tenant", express.raw({ type: "application/json", limit: "4mb" }), async (req, res) => {
  res.json(await actions.perform(req.params.tenant, req.headers, req.body));
});
app.use(express.json({ limit: "1mb" }));
app.get("/", (req, res) => res.sendFile("index.html", { root: __dirname }));
app.use("/page", express.static(`${__dirname}/page`));
app.get("/teams", async (req, res) => res.json(await Team.find()));

app.post("/teams", async (req, res) => {
  const team = await Team.create(pick(req.body, ["name", "timeZone", "members"]));
  await triggers.provision(team.id, { name: team.name, bots: actions.botsOf(team.id) });
  res.json(team);
});

const ofTeam = express.Router();
app.use("/teams/:team", async (req, res, next) => {
  req.team = await Team.findById(req.params.team);
  req.user = req.team?.members.id(req.get("x-user") ?? req.query.user);
  check(req.user, 403, "you are not a member of this team");
  next();
}, ofTeam);

for (const name of ["board", "list", "card", "member"]) {
  ofTeam.param(name, (req, res, next, id) => {
    check(mongoose.isObjectIdOrHexString(id), 404, `there is no such ${name}`);
    req[name] = new mongoose.Types.ObjectId(id);
    next();
  });
}

const save = (req, scope, write) => triggers.save(req.team.id, { ...scope, actor: req.user.id }, write);

// The automations show all of the team's cards, and can change them.
ofTeam.get("/automations", async (req, res) => {
  check(req.user.isAdmin, 403, "only an administrator of the team may edit its automations");
  res.redirect(await triggers.triggersLink(req.team.id, req.user.id, { all_boards: true }));
});

async function deleteCards(filter, session) {
  await Comment.deleteMany({ card: { $in: idsOf(await Card.find(filter, "_id").session(session)) } }, { session });
  await Card.deleteMany(filter, { session });
}

ofTeam.get("/", async (req, res) => {
  const own = { team: req.team._id };
  const [boards, cards, comments] = await Promise.all([Board, Card, Comment].map((Model) => Model.find(own).lean()));
  res.json({ team: req.team, boards, cards, comments });
});

ofTeam.delete("/members/:member", async (req, res) => {
  await save(req, { boards: {}, cards: { assignees: req.member } }, async (session) => {
    await Team.updateOne({ _id: req.team._id }, { $pull: { members: { _id: req.member } } }, { session });
    await Card.updateMany({ team: req.team._id, assignees: req.member }, { $pull: { assignees: req.member } }, { session });
  });
  res.json({});
});

// Creates or edits a board. A removed list takes its cards with it, and a removed label leaves its cards.
ofTeam.put("/boards/:board", async (req, res) => {
  const own = { team: req.team._id, _id: req.board };
  const ofBoard = { team: req.team._id, board: req.board };
  res.json(await save(req, { boards: own, cards: ofBoard }, async (session) => {
    const board = (await Board.findOne(own).session(session)) ?? new Board(own);
    await board.set(pick(req.body, ["title", "lists", "labels"])).save({ session });
    await deleteCards({ ...ofBoard, list: { $nin: idsOf(board.lists) } }, session);
    const removed = { $nin: idsOf(board.labels) };
    await Card.updateMany({ ...ofBoard, labels: { $elemMatch: removed } }, { $pull: { labels: removed } }, { session });
    return board;
  }));
});

ofTeam.delete("/boards/:board", async (req, res) => {
  await save(req, { boards: { _id: req.board }, cards: { board: req.board } }, async (session) => {
    await (await find(Board, req.team._id, req.board, session)).deleteOne({ session });
    await deleteCards({ board: req.board }, session);
  });
  res.json({});
});

// Moves all cards of a list.
ofTeam.post("/boards/:board/lists/:list/move", async (req, res) => {
  const ofList = { board: req.board, list: req.list };
  await save(req, { cards: ofList }, async (session) => {
    const target = (await find(Board, req.team._id, req.board, session)).lists.id(req.body.to);
    check(target, 422, "the board has no such list");
    await Card.updateMany(ofList, { list: target._id }, { session });
  });
  res.json({});
});

// Creates or edits a card. The client chooses the id, so it can also put a deleted card back.
ofTeam.put("/boards/:board/cards/:card", async (req, res) => {
  const own = { team: req.team._id, _id: req.card };
  res.json(await save(req, { cards: own }, async (session) => {
    const fields = { ...pick(req.body, cardFields), board: req.board };
    const card = await Card.findOne(own).session(session);
    return card ? editCard(card, fields, session) : createCard(own, { ...fields, createdBy: req.user._id }, session);
  }));
});

ofTeam.delete("/cards/:card", async (req, res) => {
  const own = { team: req.team._id, _id: req.card };
  await save(req, { cards: own }, (session) => deleteCards(own, session));
  res.json({});
});

ofTeam.post("/cards/:card/comments", async (req, res) => {
  const text = String(req.body.text ?? "");
  res.json(await save(req, { cards: { _id: req.card }, comment: text }, async (session) => {
    const card = await find(Card, req.team._id, req.card, session);
    check(!card.locked, 409, "the card is locked");
    // A comment is activity, and an import sends updatedAt as the card's last activity.
    await Card.updateOne({ _id: card._id }, { updatedAt: new Date() }, { session });
    return new Comment({ team: card.team, card: card._id, author: req.user._id, text }).save({ session });
  }));
});

const statuses = { ValidationError: 422, CastError: 422, WebhookVerificationError: 401 };
app.use((error, req, res, next) => {
  const status = error.status ?? statuses[error.name] ?? 500;
  if (status === 500) console.error(error);
  // If an offered action fails, triggerd shows member_message to the rule's author.
  res.status(status).json({ error: error.message, member_message: error.userMessage });
});

module.exports = app;
