// The actions that the application offers to its customers' rules.
const mongoose = require("mongoose");
const { Launch } = require("./models.js");
const { check, createCard, archiveCard } = require("./cards.js");
const triggers = require("./automation.js");

const { ObjectId } = mongoose.Types;

const bots = [
  {
    name: "create-card",
    title: "Create a card",
    inputs: [
      { name: "title", title: "Title" },
      { name: "board", title: "Board", type: "board" },
      { name: "list", title: "List", type: "column" },
    ],
  },
  { name: "archive-card", title: "Archive the card" },
];

function botsOf(tenant) {
  return bots.map((bot) => ({ ...bot, url: `${process.env.APP_URL}/actions/${tenant}`, for_members: true }));
}

// saveOnce writes a card for a launch, which can arrive twice. With the launch's own save, triggerd cuts loops.
function saveOnce(save, key, own, write) {
  return save({ cards: own }, async (session) => {
    const launch = { team: own.team, key };
    const isRepeat = await Launch.findOneAndUpdate(launch, launch, { session, upsert: true });
    if (!isRepeat) await write(session);
  });
}

async function perform(tenant, headers, body) {
  const { type, bot, card, args = {}, save } = triggers.verify(tenant, headers, body);
  if (type === "test") return;
  const key = headers["webhook-id"];
  const team = new ObjectId(tenant);
  switch (bot.name) {
    case "create-card": {
      const own = { team, _id: new ObjectId() };
      const { title, board, list } = args;
      return saveOnce(save, key, own, (session) => createCard(own, { title, board, list }, session));
    }
    case "archive-card": {
      check(mongoose.isObjectIdOrHexString(card?.key), 422, "there is no card to archive");
      const own = { team, _id: new ObjectId(card.key) };
      return saveOnce(save, key, own, (session) => archiveCard(own, session));
    }
    default: // no member can cause or fix this
      throw Object.assign(new Error("there is no such action"), { status: 404 });
  }
}

module.exports = { botsOf, perform };
