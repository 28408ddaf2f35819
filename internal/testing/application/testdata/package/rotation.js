// The rotation of the master secret. It changes the environment, so it has a process of its own.
const assert = require("node:assert/strict");
const { run, listen, call } = require("../kanban/harness.js");

const env = process.env;

run(async () => {
  const { app, newCustomer } = require("./tasks.js");
  app.use((error, _req, res, _next) => res.sendStatus(error.status));
  await listen(app);
  return {
    async "launches arrive at each step"() {
      const { tenant, provision } = await newCustomer([{}]);
      const isAccepted = async () => (await call(tenant, "POST", "bots/app/test")).accepted;
      await provision();
      const former = env.MASTER_SECRET;
      env.MASTER_SECRET = "the new master secret";
      assert.equal(await isAccepted(), false);
      env.FORMER_MASTER_SECRET = former;
      assert.equal(await isAccepted(), true);
      await provision();
      assert.equal(await isAccepted(), true);
      delete env.FORMER_MASTER_SECRET;
      assert.equal(await isAccepted(), true);
    },
  };
});
