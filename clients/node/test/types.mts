// tsc checks this file, and nothing runs it. It uses the declarations as a TypeScript project does.

import { type ClientSession, type MongoClient, ObjectId } from "mongodb";
import connectByDefault, { connect, type Result } from "../index.js";

declare const client: MongoClient;

interface Task {
  _id: ObjectId;
  project: ObjectId;
  status: string;
}

const options = {
  client,
  cards: client.db().collection<Task>("tasks"),
  boards: client.db().collection("projects"),
  versions: client.db().collection("versions"),
  ofTenant: (tenant: string) => ({ tenant }),
  idOf: (key: string) => new ObjectId(key),
  settingsOf: async () => ({ timeZone: "UTC" }),
  toBoard: () => ({ columns: [{ id: 1, name: "To do" }] }),
  toCard: (task: Task) => ({ board: task.project, column: task.status }),
  toUpdate: (result: Result) => ({ status: result.column }),
};

const triggers = connect(options);
connectByDefault({ ...options, client: () => client });

export const session: ClientSession = await triggers.save(42, { cards: {} }, (session) => session);

// @ts-expect-error: save returns what write returns
export const text: string = await triggers.save(42, {}, async () => 1);

// @ts-expect-error: a card needs a column
connect({ ...options, toCard: (task: Task) => ({ board: task.project }) });

// @ts-expect-error: toUpdate gets the document of toCard
connect({ ...options, toUpdate: (_result, task) => ({ status: task.missing }) });
