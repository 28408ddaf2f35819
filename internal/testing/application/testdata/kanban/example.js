// docs/examples/kanban, as its users reach it.
const assert = require("node:assert/strict");
const express = require("express");
const mongoose = require("mongoose");
const { run, listen, request, signedPost, call, eventually, drained, bytesOf, withFields, assertSameBytes } = require("./harness.js");

const env = process.env;
const newId = () => new mongoose.Types.ObjectId();

// post sends a launch to a tenant's feed with the signature of signer, and returns the response's status.
const post = (tenant, launch, signer = tenant, tail) => signedPost(`feed/${tenant}`, launch, { signer, tail });

// resultFor returns a launch that changes some fields of a card.
async function resultFor(customer, fields) {
  const { key, version, rev, column, labels, assignees, due } = await customer.copy(customer.card);
  return { state: { key, version, rev: rev + 1, column, labels, assignees, due, locked: false, ...fields } };
}

run(async () => {
  const { Team, Board, Card, Comment } = require(`${env.KANBAN}/models.js`);
  const triggers = require(`${env.KANBAN}/automation.js`);
  const { newCustomer, importedCustomer } = require("./customer.js");
  const launchSizes = new Map(); // by tenant
  const recordSize = (req, res, next) => {
    launchSizes.set(req.params.tenant, [...(launchSizes.get(req.params.tenant) ?? []), Number(req.get("content-length"))]);
    next();
  };
  await listen(express().use("/feed/:tenant", recordSize).use(require(`${env.KANBAN}/server.js`)));

  return {
    async "without a rule, no byte changes"() {
      const { team, board, card, bug, mona, doing, own, use, edit, echo, agree, copy } = await newCustomer();
      const everything = async () =>
        (await Promise.all([bytesOf(Team.collection, { _id: team._id }), bytesOf(Board.collection, own), bytesOf(Card.collection, own)])).flat();
      const original = await everything();
      await triggers.provision(team.id);
      await triggers.importAll(team.id);
      await echo();
      assertSameBytes(await everything(), original);
      assert.equal((await copy(card)).due, "2027-03-30");

      await edit(card, { list: doing.id, labels: [bug.id], assignees: [mona.id], priority: "high", completed: true, dueAt: null });
      await use("POST", `cards/${card.id}/comments`, { text: "Mine." });
      await edit(card, { locked: true });
      await use("PUT", `boards/${board.id}/cards/${newId()}`, { title: "New", list: doing.id, dueAt: "2027-04-01T06:59:00Z" });
      const edited = await everything();
      await agree();
      await echo();
      assertSameBytes(await everything(), edited);
      assert.equal((await copy(card)).comments, 1);
      assert.equal(await Comment.countDocuments(own), 1);
    },

    async "a rule changes only its fields"() {
      const { card, mona, ravi, bug, design, doing, done, own, admin, edit, rule, agree, echo, stored } = await importedCustomer();
      await rule(doing, { move: done.id, assign: ["Mona"], add_labels: ["Bug", "high", "Completed"], due: "2027-01-15", comment: "Done." });
      const [first, second] = await bytesOf(Card.collection, own);
      const edited = await edit(card, { list: doing.id });
      const mongoosesFields = async () => {
        const { updatedAt, __v } = await stored(card);
        assert.ok(updatedAt > new Date(edited.updatedAt) && __v > edited.__v);
        return { updatedAt, __v };
      };
      await eventually(async () => assert.equal((await stored(card)).completed, true));
      await eventually(async () => assert.equal(await Comment.countDocuments({ card, text: "Done." }), 1));
      await echo();
      assertSameBytes(await bytesOf(Card.collection, own), [withFields(first, {
        list: done._id, assignees: [ravi._id, mona._id], labels: [design._id, bug._id], priority: "high", completed: true,
        dueAt: new Date("2027-01-15T18:30:00-08:00"), ...(await mongoosesFields()),
      }), second]);

      await admin("POST", "subscriptions/rule/undo", {});
      await eventually(async () => {
        const undone = withFields(first, { list: doing._id, ...(await mongoosesFields()) });
        assertSameBytes(await bytesOf(Card.collection, own), [undone, second]);
      });
      await agree();
    },

    async "a refused result is sent back"() {
      const { board, card, doing, done, bug, edit, rule, agree, copy, stored } = await importedCustomer();
      await rule(doing, { move: done.id, add_labels: [bug.id, "high"] });
      await Board.updateOne({ _id: board._id }, { $pull: { lists: { _id: done._id }, labels: { _id: bug._id } } }); // triggerd doesn't know yet
      await edit(card, { list: doing.id });
      await eventually(async () => assert.equal((await stored(card)).priority, "high"));
      await agree();
      assert.equal((await copy(card)).column, doing.id);
      assert.ok(!(await copy(card)).labels.includes(bug.id));
    },

    async "a late, repeated or forged launch changes nothing"() {
      const customer = await importedCustomer();
      const other = await importedCustomer();
      const { team, card, doing, own, edit, admin, stored } = customer;
      assert.equal((await admin("POST", "bots/app/test")).accepted, true);
      const comment = { id: "c1", text: "Hello." };
      const locking = { ...(await resultFor(customer, { locked: true })), comment };
      const original = await bytesOf(Card.collection, own);
      assert.equal(await post(team.id, locking, other.team.id), 401);
      assert.equal(await post(team.id, locking, team.id, " "), 401);
      assert.equal(await post(other.team.id, locking), 200);
      assertSameBytes(await bytesOf(Card.collection, own), original);
      assert.equal(await Comment.countDocuments({ card }), 0);

      assert.equal(await post(team.id, await resultFor(customer, { column: doing.id, rev: locking.state.rev + 1 })), 200);
      assert.equal(await post(team.id, locking), 200);
      assert.equal((await stored(card)).locked, false, "an earlier rev");
      await edit(card, { title: "Edited" });
      assert.equal(await post(team.id, locking), 200);
      assert.equal((await stored(card)).locked, false, "an earlier version");
      assert.equal(await Comment.countDocuments({ card }), 1);
    },

    async "a write that bypasses save survives the next edit"() {
      const { card, mona, done, edit, agree, echo, stored } = await importedCustomer();
      const missed = { list: done._id, assignees: [mona._id], priority: "high", dueAt: new Date("2027-05-05T12:00:00Z") };
      await Card.updateOne({ _id: card._id }, missed);
      await edit(card, { title: "Corrected" });
      await echo();
      await agree();
      const doc = await stored(card);
      assert.deepEqual(doc, { ...doc, ...missed });
    },

    async "a deleted list blocks nothing"() {
      const { team, board, card, todo, doing, done, ravi, design, use, admin, edit, rule, agree, copy, stored } = await importedCustomer();
      await rule(doing, { move: done.id, add_labels: ["high"] });
      const { lists } = await use("PUT", `boards/${board.id}`, { lists: [todo, doing, { name: "Later " }], labels: [] });
      await use("DELETE", `members/${ravi.id}`);
      const second = await use("PUT", `boards/${newId()}`, { title: "Empty" });
      await triggers.provision(team.id);
      await edit(card, { list: doing.id });
      await eventually(async () => assert.equal((await stored(card)).priority, "high"));
      await agree();
      assert.equal((await copy(card)).column, doing.id);
      assert.ok(!(await copy(card)).labels.includes(design.id));
      assert.deepEqual((await admin("GET", `boards/${board.id}/people`)).items.map((person) => person.name), ["Mona"]);

      await use("PUT", `boards/${second._id}`, { lists: [lists[2]] });
      await use("PUT", `boards/${second._id}/cards/${card.id}`, { list: lists[2]._id });
      await use("DELETE", `boards/${board.id}`);
      await agree();
      assert.equal((await copy(card)).board, second._id);
      assert.deepEqual((await admin("GET", "boards")).items.map(({ name }) => name), [second._id]);
    },

    async "a card returns after its hard deletion"() {
      const { team, card, cards, todo, doing, use, edit, rule, agree, copy, stored } = await importedCustomer();
      await rule(doing, { add_labels: ["high"] });
      const trashed = await stored(cards[1]);
      await edit(cards[1], { title: "Later" });
      await use("DELETE", `cards/${card.id}`);
      await use("DELETE", `cards/${cards[1].id}`);
      await agree();
      assert.equal(await copy(card), undefined);
      await edit(card, { title: "Back", list: todo.id });
      await triggers.save(team.id, { cards: { _id: trashed._id } }, (session) => Card.collection.insertOne(trashed, { session }));
      await edit(card, { list: doing.id });
      await eventually(async () => assert.equal((await stored(card)).priority, "high"));
      await agree();
    },

    async "the first edit of a card that was never imported fires rules"() {
      const { team, board, card, doing, use, edit, rule, agree, stored } = await newCustomer(1);
      await triggers.provision(team.id);
      await use("PUT", `boards/${board.id}`, { title: "Renamed" });
      await drained(team.id);
      await rule(doing, { add_labels: ["high"] });
      await edit(card, { list: doing.id });
      await eventually(async () => assert.equal((await stored(card)).priority, "high"));
      await agree();
    },

    async "moving more cards than the storm guard allows pauses no rule"() {
      const { board, todo, done, own, use, admin, rule } = await importedCustomer(120);
      await rule(done, { add_labels: ["completed"] });
      await use("POST", `boards/${board.id}/lists/${todo.id}/move`, { to: done.id });
      await eventually(async () => assert.equal(await Card.countDocuments({ ...own, completed: true }), 120));
      assert.equal((await admin("GET", "subscriptions/rule")).status.paused, false);
    },

    async "importAll keeps a result that is on its way"() {
      const { team, card, mona, doing, admin, edit, rule, copy, stored, agree } = await importedCustomer();
      await rule(doing, { assign: [mona.id], comment: "Assigned to Mona." });
      await admin("POST", "subscriptions/sync/pause", {});
      await edit(card, { list: doing.id });
      await eventually(async () => assert.notEqual((await admin("GET", "effects?subscription=sync&state=held")).items.length, 0));
      await triggers.importAll(team.id);
      assert.equal((await copy(card)).version, (await mongoose.connection.collection("versions").findOne({ _id: `${team.id}/cards/${card.id}` })).version);
      await admin("POST", "subscriptions/sync/resume", {});
      await eventually(async () => assert.ok((await stored(card)).assignees.map(String).includes(mona.id)));
      await agree();
    },

    async "importAll repairs a restore"() {
      const { team, board, card, cards, todo, doing, done, own, use, admin, edit, agree } = await importedCustomer();
      const collections = [[Board.collection, own], [Card.collection, own], [mongoose.connection.collection("versions"), { _id: RegExp(`^${team.id}`) }]];
      const backup = await Promise.all(collections.map(([collection, filter]) => collection.find(filter).toArray()));
      await use("PUT", `boards/${board.id}`, { lists: [todo, doing] });
      await use("PUT", `boards/${newId()}`, { title: "Lost" });
      await use("PUT", `boards/${board.id}/cards/${newId()}`, { title: "Lost", list: todo.id });
      await edit(card, { list: doing.id });
      await edit(card, { title: "Lost" });
      await use("DELETE", `cards/${cards[1].id}`);
      await agree();

      for (const [index, [collection, filter]] of collections.entries()) {
        await collection.deleteMany(filter);
        await collection.insertMany(backup[index]);
      }
      await triggers.importAll(team.id);
      await edit(card, { list: done.id });
      await agree();
      assert.deepEqual((await admin("GET", "boards")).items.map(({ name, columns }) => [name, columns.length]), [[board.id, 3]]);
    },

    async "a result arrives for a card with a long description"() {
      const { team, card, doing, admin, edit, rule, stored } = await importedCustomer();
      await rule(doing, { add_labels: ["high"] });
      const description = "<p>&</p>".repeat(40_000);
      await edit(card, { list: doing.id, description });
      await eventually(async () => assert.equal((await stored(card)).priority, "high"));
      assert.equal((await stored(card)).description, description);
      assert.equal((await admin("GET", `cards/key:${card.id}`)).body, description.slice(0, 256 * 1024));
      assert.ok(Math.max(...launchSizes.get(team.id)) < 20_000);
    },

    async "customers sign up at once, and reach the editor"() {
      const members = [{ name: "Ada", isAdmin: true }, { name: "Bo" }];
      const signUp = () => request(`${env.APP_URL}/teams`, "POST", {}, { name: "New", timeZone: "UTC", members });
      const teams = await Promise.all(Array.from({ length: 10 }, signUp));
      for (const team of teams) assert.equal((await call(team._id, "GET", "subscriptions/sync")).compact, true);
      const open = (user) => fetch(`${env.APP_URL}/teams/${teams[0]._id}/automations?user=${user._id}`);
      assert.equal((await open(teams[0].members[1])).status, 403);
      await call(teams[0]._id, "POST", "board-changes", { board: "private", version: 1, people: [{ id: "somebody-else" }] });
      const response = await open(teams[0].members[0]);
      assert.equal(response.status, 200);
      assert.ok(response.url.startsWith(env.TRIGGERD_URL));
    },

    async "the seed data is imported"() {
      const team = await require(`${env.KANBAN}/seed.js`)();
      await drained(team.id);
      assert.equal((await call(team.id, "GET", "cards")).items.length, 5);
      assert.match(await (await fetch(env.APP_URL)).text(), /<title>Kanban/);
    },
  };
});
