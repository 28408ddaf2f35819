// The package triggerd-mongodb beside a real server.
const assert = require("node:assert/strict");
const { connect } = require("triggerd-mongodb");
const { run, listen, call, eventually, copiesOf, echo, bytesOf, assertSameBytes } = require("../kanban/harness.js");

run(async () => {
  const { client, cards, boards, comments, options, triggers, modules, app, newId, newCard, newCustomer } = require("./tasks.js");
  await listen(app);

  return {
    async "without a rule, no import, edit or launch changes a byte"() {
      const ownVersions = [{ version: "3.1" }, { version: "2.4.1", rev: "b" }, { version: 1, rev: 0 }, { version: undefined, rev: undefined }];
      const { tenant, board, keys, agree, ...customer } = await newCustomer(ownVersions.map((own) => ({ ...own, labels: ["b", "a"] })));
      const own = { team: tenant };
      const everything = async (session) => [...(await bytesOf(boards, own, session)), ...(await bytesOf(cards, own, session))];
      const original = await everything();
      await customer.import();
      await triggers.importAll(tenant);
      await echo(tenant, cards, own);
      assertSameBytes(await everything(), original);
      assert.deepEqual((await call(tenant, "GET", "boards")).items.map(({ name }) => name), [board]);

      const written = await triggers.save(tenant, { boards: {}, cards: {}, actor: "mona" }, async (session) => {
        await boards.updateOne(own, { $set: { title: "Renamed" } }, { session });
        await cards.updateMany(own, { $set: { list: "doing", owner: newId(), due: "2027-03-31" } }, { session });
        await cards.insertOne(newCard(tenant, board, { version: 1 }), { session });
        return everything(session);
      });
      await echo(tenant, cards, own);
      assertSameBytes(await everything(), written);

      await cards.updateOne({ _id: keys[0] }, { $set: { list: "done", labels: ["c"], owner: null } });
      const bypassed = await everything();
      await call(tenant, "POST", "subscriptions/sync/run", { all: true });
      await agree();
      await echo(tenant, cards, own);
      assertSameBytes(await everything(), bypassed);
    },

    async "a new card fires rules, although it has its own version"() {
      const customer = await newCustomer([{}]);
      const { tenant, board, rule, stored } = customer;
      await customer.import();
      await rule("welcome", { kinds: ["card.created"] }, { do: { add_labels: ["new"] } });
      const card = newCard(tenant, board, { version: 1 });
      await triggers.save(tenant, { cards: { _id: card._id }, actor: "mona" }, (session) => cards.insertOne(card, { session }));
      await eventually(async () => assert.deepEqual(await stored(card._id), { ...card, labels: ["new"], results: [] }));
    },

    async "a card that is restored and moved in one save fires the rule of its new list"() {
      const customer = await newCustomer([{}]);
      const { keys: [key], rule, edit, stored } = customer;
      await customer.import();
      await rule("start", { to: "doing" }, { do: { add_labels: ["started"] } });
      await edit(key, { $set: { archived: true } });
      await edit(key, { $set: { archived: false, list: "doing" } });
      await eventually(async () => assert.deepEqual((await stored(key)).labels, ["started"]));
    },

    async "a refused move is shown, and an undo brings back the one assignee"() {
      const customer = await newCustomer([{ owner: "ravi" }]);
      const { tenant, keys: [key], rule, edit, stored, agree } = customer;
      await customer.import();
      await rule("start", { to: "doing" }, { do: { move: "full", assign: ["robot"] } });
      await edit(key, { $set: { list: "doing" } });
      await eventually(async () => assert.equal((await stored(key)).owner, "robot"));
      await agree();
      await eventually(async () => {
        const { items } = await call(tenant, "GET", "events");
        assert.deepEqual(items.flatMap((event) => event.refused ?? []), ["column"]);
      });
      await call(tenant, "POST", "subscriptions/start/undo", {});
      await eventually(async () => assert.equal((await stored(key)).owner, "ravi"));
    },

    async "200 results take at most 220 transactions, and don't block a rename of their board"() {
      const customer = await newCustomer(Array(200).fill({}));
      const { tenant, board, rule } = customer;
      await customer.import();
      await rule("advance", { to: "doing" }, { do: { move: "checked" } });

      let transactions = 0;
      const renames = [];
      const rename = async (title) => {
        let attempts = 0;
        await triggers.save(tenant, { boards: { _id: board }, cards: { board }, actor: "mona" }, (session) => {
          attempts++;
          return boards.updateOne({ _id: board }, { $set: { title } }, { session });
        });
        return attempts;
      };
      const counting = { withSession: (work) => client.withSession((session) => work(countAttempts(session))), db: (name) => client.db(name), options: {} };
      function countAttempts(session) {
        const withTransaction = session.withTransaction.bind(session);
        session.withTransaction = (attempt, settings) => withTransaction(() => {
          if (++transactions % 80 === 20) renames.push(Promise.all(renames).then(() => rename(`After ${transactions}`)));
          return attempt();
        }, settings);
        return session;
      }
      modules.set(tenant, connect({ ...options, client: counting }));

      await triggers.save(tenant, { cards: {}, actor: "mona" }, (session) => cards.updateMany({ board }, { $set: { list: "doing" } }, { session }));
      await eventually(async () => assert.equal(await cards.countDocuments({ board, list: "checked" }), 200));
      const attempts = await Promise.all(renames);
      console.log(`200 results took ${transactions} transactions, and the renames ${attempts.join(", ")} attempts`);
      assert.ok(transactions >= 200 && transactions <= 220);
      assert.ok(Math.max(...attempts) <= 3);
    },

    async "an application switches from the module of 0.11.0 without an import"() {
      const former = require("../0.11.0/kanban/triggers.js")(options);
      const withoutVersion = { version: undefined, rev: undefined };
      const customer = await newCustomer(Array(4).fill(withoutVersion), { module: former, idOf: () => newId().toLowerCase() });
      const { tenant, keys: [edited, awaiting, archived, deleted], rule, edit, stored, agree } = customer;
      await customer.import();
      await rule("start", { to: "doing" }, { do: { add_labels: ["started"], comment: "Started." } });
      const hasResult = (key) => eventually(async () => {
        assert.deepEqual((await stored(key)).labels, ["started"]);
        assert.equal(await comments.countDocuments({ card: key }), 1);
      });
      await edit(edited, { $set: { list: "doing" } });
      await edit(archived, { $set: { archived: true } });
      await hasResult(edited);

      // The old process stops while a result is on its way.
      modules.set(tenant, { save: former.save, receive: () => Promise.reject(Object.assign(new Error("stopped"), { status: 500 })) });
      await edit(awaiting, { $set: { list: "doing" } });
      await eventually(async () => assert.deepEqual((await copiesOf(tenant))[awaiting].labels, ["started"]));
      const { version } = await stored(edited);
      modules.set(tenant, connect({ ...options, upgradeFrom: "0.11.0" }));

      await hasResult(awaiting);
      await edit(edited, { $set: { title: "After the switch" } });
      await edit(archived, { $set: { archived: false, list: "doing" } });
      await edit(deleted, { $set: { archived: true } });
      await hasResult(archived);
      await agree();
      assert.equal((await copiesOf(tenant))[edited].version, version + 1);
      assert.equal((await stored(edited)).version, version);
    },
  };
});
