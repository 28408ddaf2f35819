const { isObjectIdOrHexString, Types: { ObjectId } } = require("mongoose");
const { Launch } = require("./models.js");
const { check, createCard, archiveCard } = require("./cards.js");
const triggers = require("./automation.js");

const place = [{ name: "board", title: "Board", type: "board" }, { name: "list", title: "List", type: "column" }];
const bots = [
  { name: "create-card", title: "Create a card", inputs: [{ name: "title", title: "Title" }, ...place] },
  { name: "archive-card", title: "Archive the card" },
];
exports.botsOf = (tenant) => bots.map((bot) => ({ ...bot, url: `${process.env.APP_URL}/actions/${tenant}`, for_members: true }));

exports.perform = async (tenant, headers, body) => {
  const { type, bot, card, args: { title, board, list } = {} } = triggers.verify(tenant, headers, body);
  if (type === "test") return;
  const creates = bot.name === "create-card";
  check(creates || bot.name === "archive-card", 404, "there is no such action");
  check(creates || isObjectIdOrHexString(card?.key), 422, "there is no card to archive");
  const own = { team: new ObjectId(tenant), _id: creates ? new ObjectId() : new ObjectId(card.key) };
  await triggers.save(tenant, { cards: own }, async (session) => {
    const launch = { team: own.team, key: headers["webhook-id"] };
    const isRepeat = await Launch.findOneAndUpdate(launch, launch, { session, upsert: true });
    if (isRepeat) return;
    await (creates ? createCard(own, { title, board, list }, session) : archiveCard(own, session));
  });
};
