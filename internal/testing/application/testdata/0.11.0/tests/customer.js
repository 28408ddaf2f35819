// A customer of docs/examples/kanban, whose data predates the integration. Require this file after connecting.
const assert = require("node:assert/strict");
const { request, call, eventually, copiesOf, drained, echo } = require("./harness.js");

const { Team, Board, Card } = require(`${process.env.KANBAN}/models.js`);
const triggers = require(`${process.env.KANBAN}/automation.js`);

async function newCustomer(cardCount = 2) {
  const team = await Team.create({ name: "Northwind", timeZone: "America/Los_Angeles", members: [{ name: "Mona" }, { name: "Ravi" }] });
  const board = await Board.create({
    team, title: "Website", labels: [{ name: "Bug" }, { name: "Design" }],
    lists: [{ name: "To do" }, { name: "Doing" }, { name: "Done", isDone: true }],
  });
  const [mona, ravi] = team.members;
  const [todo, doing, done] = board.lists;
  const [bug, design] = board.labels;
  const cards = await Card.insertMany(Array.from({ length: cardCount }, (_, index) => ({
    team, board, list: todo, number: index + 1, title: "Old", labels: [design], assignees: [ravi], priority: "low",
    dueAt: new Date("2027-03-30T18:30:00-07:00"), createdBy: ravi,
  })));
  const own = { team: team._id };
  const use = (method, path, body) => request(`${process.env.APP_URL}/teams/${team.id}/${path}`, method, { "x-user": mona.id }, body);
  const admin = (method, path, body) => call(team.id, method, path, body);
  return {
    team, board, mona, ravi, todo, doing, done, bug, design, cards, card: cards[0], own, use, admin,
    edit: (card, fields) => use("PUT", `boards/${board.id}/cards/${card.id}`, fields),
    rule: (list, action) => admin("POST", "subscriptions", { name: "rule", on: { board: board.id, to: list.id }, do: action }),
    copy: async (card) => (await copiesOf(team.id))[card.id],
    stored: (card) => Card.collection.findOne({ _id: card._id }),
    echo: () => echo(team.id, Card.collection, own),

    // agree waits until no change is left, and both sides have the same cards.
    agree: () => eventually(async () => {
      await drained(team.id);
      const ofDoc = (doc) => ({
        key: doc.id, board: `${doc.board}`, column: `${doc.list}`, title: doc.title, locked: doc.locked,
        labels: [...doc.labels.map(String), doc.priority, doc.completed && "completed"].filter(Boolean).sort(),
        assignees: doc.assignees.map(String).sort(), due: doc.dueAt?.toLocaleDateString("sv-SE", { timeZone: team.timeZone }),
      });
      const ofCopy = ({ key, board, column, title, locked = false, labels, assignees, due }) =>
        ({ key, board, column, title, locked, labels: labels.sort(), assignees: assignees.sort(), due });
      const byKey = (a, b) => a.key.localeCompare(b.key);
      assert.deepEqual(Object.values(await copiesOf(team.id)).map(ofCopy).sort(byKey), (await Card.find({ ...own, archived: false })).map(ofDoc).sort(byKey));
    }),
  };
}

async function importedCustomer(cardCount) {
  const customer = await newCustomer(cardCount);
  await triggers.provision(customer.team.id);
  await triggers.importAll(customer.team.id);
  await customer.agree();
  return customer;
}

module.exports = { newCustomer, importedCustomer };
