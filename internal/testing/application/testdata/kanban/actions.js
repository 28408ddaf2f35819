// The actions that docs/examples/kanban offers to its customers.
const assert = require("node:assert/strict");
const { run, listen, request, signedFetch, signedPost, eventually } = require("./harness.js");

const env = process.env;

run(async () => {
  const { Card, Comment, Launch } = require(`${env.KANBAN}/models.js`);
  const triggers = require(`${env.KANBAN}/automation.js`);
  const { botsOf } = require(`${env.KANBAN}/actions.js`);
  const { importedCustomer } = require("./customer.js");
  await listen(require(`${env.KANBAN}/server.js`));
  await Launch.init();

  async function customerWithActions(cardCount) {
    const customer = await importedCustomer(cardCount);
    const { team, board, mona, todo } = customer;
    await triggers.provision(team.id, { bots: botsOf(team.id) });
    const bearer = (token) => ({ authorization: `Bearer ${token}` });
    const member = await request(`${env.TRIGGERD_URL}/v1/tokens`, "POST", bearer(env.TRIGGERD_TOKEN), { name: mona.id, tenant: team.id, role: "member" });
    return {
      ...customer,
      saveRule: (rule) => request(`${env.TRIGGERD_URL}/v1/tenants/${team.id}/subscriptions`, "POST", bearer(member.token), rule),
      post: (id, launch, signer = team.id) => signedPost(`actions/${team.id}`, launch, { id, signer }),
      creation: (args) => ({ type: "launch", bot: { name: "create-card" }, args: { title: "New", board: board.id, list: todo.id, ...args } }),
    };
  }
  const archiving = (card) => ({ type: "launch", bot: { name: "archive-card" }, card: { key: card.id } });

  return {
    async "a member's rule creates a card, which fires the other rules but not that one"() {
      const { board, card, doing, done, own, admin, edit, saveRule, agree } = await customerWithActions();
      const args = { title: "Follow up on ${card.display_name}", board: "Website", list: "Doing" };
      await saveRule({ name: "follow-up", on: { board: board.id, to: "Doing" }, bot: "create-card", args });
      await saveRule({ name: "triage", on: { board: board.id, kinds: ["card.created"] }, do: { add_labels: ["medium"] } });
      await saveRule({ name: "finished", on: { board: board.id, to: "Done" }, do: { add_labels: ["Completed"] } });
      await edit(card, { list: doing.id, description: "<p>&</p>".repeat(40_000) });
      await eventually(async () => assert.ok(await Card.exists({ ...own, title: "Follow up on #1", list: doing._id, priority: "medium" })));
      await agree();

      await edit(card, { list: done.id }); // events are matched in order
      await eventually(async () => assert.ok(await Card.exists({ _id: card._id, completed: true })));
      const launches = (await admin("GET", "effects?subscription=follow-up")).items;
      assert.equal(launches.filter((launch) => launch.accepted_at).length, 1);
      assert.equal(await Card.countDocuments(own), 3);
    },

    async "a member's rule archives a card, and a user restores it"() {
      const { board, card, cards, todo, done, edit, saveRule, agree, copy, stored } = await customerWithActions();
      await saveRule({ name: "tidy", on: { board: board.id, to: "Done" }, bot: "archive-card" });
      await edit(card, { list: done.id });
      await eventually(async () => assert.equal((await stored(card)).archived, true));
      await agree();
      assert.equal(await copy(card), undefined);
      assert.equal((await stored(cards[1])).archived, false);

      await edit(card, { archived: false, list: todo.id });
      await agree();
      assert.equal((await copy(card)).column, todo.id);
    },

    async "archiving a card loses no result of another rule"() {
      const { board, cards, doing, done, own, edit, saveRule, admin, agree } = await customerWithActions(40);
      await saveRule({ name: "advance", on: { board: board.id, to: "Doing" }, do: { move: "Done" } });
      await saveRule({ name: "archive", on: { board: board.id, to: "Done" }, bot: "archive-card" });
      await saveRule({ name: "finish", on: { board: board.id, to: "Done" }, do: { add_labels: ["Completed"], comment: "Finished" } });
      for (const [index, card] of cards.entries()) await edit(card, { list: index % 2 ? doing.id : done.id });
      await eventually(async () => assert.equal(await Card.countDocuments({ ...own, archived: true }), 40));
      await agree();
      assert.equal(await Card.countDocuments({ ...own, list: done._id, completed: true }), 40);
      assert.equal(await Comment.countDocuments({ card: { $in: cards.map((card) => card._id) }, text: "Finished" }), 40);
      const results = (await admin("GET", "effects?subscription=finish&changes=true")).items;
      assert.deepEqual(results.map((result) => result.undelivered), Array(40).fill(undefined));
    },

    async "a member's mistake is the member's problem"() {
      const { board, card, done, admin, edit, saveRule } = await customerWithActions();
      const args = { title: "${card.body}", board: "Website", list: "Doing" };
      await saveRule({ name: "follow-up", on: { board: board.id, to: "Done" }, bot: "create-card", args });
      await edit(card, { list: done.id });
      await eventually(async () => {
        const { troubles } = await admin("GET", "status");
        assert.deepEqual(troubles.map((trouble) => [trouble.by_member, trouble.cause]), [[true, "the card needs a title"]]);
      });
    },

    async "only the member's own mistake has a message for the member"() {
      const { team, card, creation } = await customerWithActions();
      const messageFor = async (launch) => (await (await signedFetch(`actions/${team.id}`, launch, { signer: team.id })).json()).member_message;
      assert.equal(await messageFor(creation({ title: "" })), "the card needs a title");
      assert.equal(await messageFor(creation({ board: card.id })), "there is no such board");
      assert.equal(await messageFor({ ...archiving(card), card: undefined }), "there is no card to archive");
      assert.equal(await messageFor({ ...archiving(card), bot: { name: "app" } }), undefined);
    },

    async "a repeated launch acts once"() {
      const { card, own, edit, post, creation, stored } = await customerWithActions();
      assert.deepEqual(await Promise.all([1, 2, 3].map(() => post("first", creation()))), [200, 200, 200]);
      assert.equal(await Card.countDocuments({ ...own, title: "New" }), 1);
      assert.equal(await post("second", creation()), 200);
      assert.equal(await Card.countDocuments({ ...own, title: "New" }), 2);

      assert.equal(await post("third", archiving(card)), 200);
      await edit(card, { archived: false });
      assert.equal(await post("third", archiving(card)), 200);
      assert.equal((await stored(card)).archived, false);
    },

    async "a test, a wrong signature or wrong args change nothing"() {
      const { card, admin, own, post, creation } = await customerWithActions();
      const other = await importedCustomer();
      const everything = () => Card.find({ $or: [own, other.own] }).sort("_id").lean();
      const original = await everything();
      for (const bot of ["create-card", "archive-card"]) assert.equal((await admin("POST", `bots/${bot}/test`)).accepted, true);
      assert.equal(await post("key", creation(), other.team.id), 401);
      assert.equal(await post("key", creation({ board: other.board.id, list: other.todo.id })), 404);
      assert.equal(await post("key", creation({ board: undefined })), 404);
      for (const args of [{ list: other.todo.id }, { list: undefined }, { list: "To do" }, { board: "Website" }, { title: "" }]) {
        assert.equal(await post("key", creation(args)), 422, JSON.stringify(args));
      }
      assert.equal(await post("key", { ...archiving(card), bot: { name: "app" } }), 404);
      assert.equal(await post("key", { ...archiving(card), card: undefined }), 422);
      assert.equal(await post("foreign", archiving(other.card)), 200);
      assert.deepEqual(await everything(), original);

      assert.equal(await post("key", creation({ team: other.team.id, locked: "true" })), 200, "a rejected launch doesn't use up its key");
      assert.equal(await Card.countDocuments({ ...own, title: "New", locked: false }), 1);
    },
  };
});
