// The client and the function write, which the guide's triggerd.js uses.
import { defineContract, postgres15, postgresDriver } from "@prisma/orm-postgres/contract-builder";
import postgres from "@prisma/orm-postgres/runtime";

const contract = defineContract({ requiredCapabilities: [...postgres15, ...postgresDriver] }, ({ field, model, type }) => ({
  models: {
    Task: model("Task", {
      fields: { id: field.column(type.BigInt()).id(), list_id: field.column(type.BigInt()), title: field.column(type.String()) },
    }).sql({ table: "task" }),
    Comment: model("Comment", {
      fields: { id: field.column(type.Uuid()).id(), task_id: field.column(type.BigInt()), body: field.column(type.String()) },
    }).sql({ table: "comment" }),
  },
}));

export const db = postgres({ contract, url: process.env.DATABASE_URL });

export const move = (tx, task, list) => tx.orm.public.Task.where({ id: BigInt(task) }).updateFirst({ list_id: BigInt(list) });

export async function write(tx, work) {
  if (work.action) return createCard(tx, work.tenant, work.args);
  if (work.move) await move(tx, work.key, work.move);
  if (work.comment) await tx.orm.public.Comment.create({ task_id: BigInt(work.key), body: work.comment.text });
}

async function createCard(tx, team, args) {
  const lists = tx.raw.sql`select list.name from list join board on board.id = board_id
    where list.id::text = ${args.list} and team_id::text = ${team}`;
  const [list] = await tx.query(lists.returnsRow({ name: "pg/text@1" }).build());
  if (list) {
    await tx.orm.public.Task.create({ list_id: BigInt(args.list), title: args.title });
  } else {
    await tx.execute(tx.raw.sql`select triggerd.decline('the team has no such list')`.affectedCount().build());
  }
}
