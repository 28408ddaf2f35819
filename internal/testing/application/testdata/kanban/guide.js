// The guide's examples, in docs/examples/kanban. The test replaces each marked line with the block of that title.
const assert = require("node:assert/strict");
const { run, listen, eventually } = require("./harness.js");

run(async () => {
  const { Board, Card } = require(`${process.env.KANBAN}/models.js`);
  const triggers = require(`${process.env.KANBAN}/automation.js`);
  const actions = require(`${process.env.KANBAN}/actions.js`);
  await listen(require(`${process.env.KANBAN}/server.js`));
  return {
    async "the guide"() {
      const { team, board, card, mona: user, todo, doing, own, admin, rule, agree, stored } = await require("./customer.js").newCustomer();

      // guide: provision
      await agree();
      await rule(doing, { add_labels: ["high"], assign: ["${actor.login}"] });

      // guide: changes
      await eventually(async () => assert.equal((await stored(card)).priority, "high"));
      await agree();
      assert.equal(await Card.countDocuments({ assignees: user._id, dueAt: null }), 1);
      assert.equal(await Card.countDocuments(own), 1);
      assert.deepEqual((await admin("GET", `boards/${board.id}`)).columns.map((column) => column.name), ["Doing", "Done"]);

      // guide: link
      assert.equal((await fetch(url)).status, 200);
    },
  };
});
