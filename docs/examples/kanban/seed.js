const { DateTime } = require("luxon");
const { Team, Board, Card } = require("./models.js");
const triggers = require("./automation.js");
const actions = require("./actions.js");

// Creates a customer whose cards predate the integration, and imports them.
module.exports = async function seed() {
  const members = [{ name: "Mona", isAdmin: true }, { name: "Ravi" }, { name: "Ines" }];
  const team = await Team.create({ name: "Northwind", timeZone: "America/Los_Angeles", members, cardCount: 5 });
  const board = await Board.create({
    team, title: "Website", labels: [{ name: "Bug" }, { name: "Design" }],
    lists: [{ name: "To do" }, { name: "Doing" }, { name: "Review" }, { name: "Done", isDone: true }],
  });
  const [mona, ravi, ines] = team.members;
  const [todo, doing, review, done] = board.lists;
  const [bug, design] = board.labels;
  const evening = (days) => DateTime.local({ zone: team.timeZone }).plus({ days }).startOf("day").set({ hour: 18 }).toJSDate();
  const cards = [
    { list: todo, title: "Fix the login on Safari", labels: [bug], priority: "high", dueAt: evening(2) },
    { list: todo, title: "Write the pricing page", priority: "low" },
    { list: doing, title: "Draw the new icons", labels: [design], assignees: [ines], dueAt: evening(7) },
    { list: review, title: "Speed up the search", assignees: [ravi], priority: "medium" },
    { list: done, title: "Renew the certificate", assignees: [mona], completed: true },
  ];
  await Card.create(cards.map((card, index) => ({ ...card, team, board, number: index + 1, createdBy: mona })));
  await triggers.provision(team.id, { name: team.name, bots: actions.botsOf(team.id) });
  await triggers.importAll(team.id);
  return team;
};
