// Runs each file that the arguments name through Knex's raw, in one transaction, as a migration of Knex does.
import { readFile } from "node:fs/promises";
import knex from "knex";

const db = knex({ client: "pg", connection: process.env.DATABASE_URL });
try {
  await db.transaction(async (tx) => {
    for (const name of process.argv.slice(2)) {
      await tx.raw(await readFile(name, "utf8"));
    }
  });
} finally {
  await db.destroy();
}
