// The package's internal types. Unlike the public ones, they use the driver's.

import type { ClientSession, Collection, Document, MongoClient } from "mongodb";
import type connect = require("../index.js");

export type Id = connect.Id;
export type Settings = { timeZone?: string | null };

/** A card or board of the application. */
export type Stored = Document & { _id: Id };

export interface App extends connect.Options<Stored, Stored, Settings, ClientSession> {
  client: MongoClient | (() => MongoClient);
  cards: Collection;
  boards: Collection;
  versions: Collection<VersionRecord>;
}

/** The fields that a result can change. The lists are sorted. */
export interface State {
  column: string;
  labels: string[];
  assignees: string[];
  due: string;
  locked: boolean;
}

/** A card in triggerd's types. */
export interface Card extends State {
  board: string;
  title: string;
  body: string;
  display_name: string;
  /** It is absent unless the card has its own address. */
  url?: string;
}

/** A card with hashes in place of its texts. */
export type Summary = Card;

/** A document of `versions`. A board's has only the version, and so has a deleted card's. */
export interface VersionRecord {
  _id: string;
  version: number;
  rev?: number;
  agreed?: Summary;
}

/** The fields of a change that say who or what has made it. */
export interface Origin {
  actor?: string;
  cause?: string;
  refusal?: true;
}

/** The fields of a change that edit a card. */
export interface Edit extends Partial<Omit<Card, "column" | "labels" | "assignees">> {
  move?: string;
  add_labels?: string[];
  remove_labels?: string[];
  assign?: string[];
  unassign?: string[];
}

export interface Change extends Origin, Edit {
  key: string;
  version: number;
  create?: Card;
  import?: Card & connect.CardFields["history"];
  delete?: true;
  comment?: string;
  state?: State;
}

/** A card as triggerd has listed it. */
export interface Listed {
  id: string;
  version: number;
  rev: number;
  state: State;
}
