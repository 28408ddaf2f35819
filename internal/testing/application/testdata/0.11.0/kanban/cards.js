const { Team, Board, Card } = require("./models.js");

function check(condition, status, message) {
  if (!condition) throw Object.assign(new Error(message), { status });
}

async function find(Model, team, _id, session) {
  const doc = await Model.findOne({ team, _id }).session(session);
  check(doc, 404, `there is no such ${Model.modelName.toLowerCase()}`);
  return doc;
}

// editCard accepts only a board of the card's team, and a list of that board.
async function editCard(card, fields, session) {
  const board = await find(Board, card.team, fields.board, session);
  card.set(fields);
  check(board.lists.id(card.list), 422, "the board has no such list");
  return card.save({ session });
}

async function createCard(own, fields, session) {
  const team = await Team.findByIdAndUpdate(own.team, { $inc: { cardCount: 1 } }, { session, new: true });
  return editCard(new Card({ ...own, number: team.cardCount }), fields, session);
}

const archiveCard = (own, session) => Card.updateOne(own, { archived: true }, { session });

module.exports = { check, find, editCard, createCard, archiveCard };
