// These types import nothing from the driver, so they fit each of its versions. The type of a session comes from
// `client`. The types of your documents come from the parameters of `toCard` and `toBoard`.

/** Describes your data, and returns the functions that connect it to triggerd. */
declare function connect<
  Card = connect.Document,
  Board = connect.Document,
  Settings extends object = connect.Document,
  Session = unknown,
>(options: connect.Options<Card, Board, Settings, Session>): connect.Triggers<Session>;

declare namespace connect {
  export { connect };

  /** A value whose `String` is its id in triggerd: a string, an integer, an ObjectId, a Long or a UUID. */
  export type Id = string | number | bigint | { toString(): string };

  // biome-ignore lint/suspicious/noExplicitAny: like the driver's type of that name
  export type Document = { [field: string]: any };

  /** A filter for the driver. Mongoose doesn't cast it, so pass an ObjectId, not its text. */
  export type Filter = object;

  export type Optional<T> = T | null | undefined;

  export type Awaitable<T> = T | PromiseLike<T>;

  /** The driver's `MongoClient`. */
  export interface Client<Session> {
    startSession(): Session;
  }

  /** The driver's `Collection`, or a Mongoose model's `collection`. */
  export interface Collection {
    readonly collectionName: string;
  }

  export interface Options<Card, Board, Settings, Session> {
    /** The driver's client, or a function that returns the client once you have connected. */
    client: Client<Session> | (() => Client<Session>);
    cards: Collection;
    boards: Collection;
    /** A collection in your database that only this package writes. */
    versions: Collection;
    /** Returns the filter for a customer's cards and boards. A card that it leaves out counts as deleted. */
    ofTenant(tenant: string): Filter;
    /** Turns the text of an `_id` back into the `_id`, and any other text into `null`. */
    idOf(key: string, collection: Collection): Id | null | undefined;
    /** Returns the customer's settings. The package reads only `timeZone`, an IANA name. */
    settingsOf(tenant: string, session: Session): Awaitable<Settings | null>;
    toBoard(board: Board, settings: Settings, session: Session): Awaitable<BoardSnapshot>;
    toCard(card: Card, settings: Settings): CardFields;
    /** Returns the fields to `$set` for a result. A value that you leave out or `undefined` is refused. */
    toUpdate(result: Result, card: Card, settings: Settings, session: Session): Awaitable<object>;
    /** Stores a rule's comment. It may get a comment twice, so store the comment by its `id`. */
    addComment?(comment: Comment, card: Card, session: Session): unknown;
    /** Stores or removes a problem that the customer has to fix. */
    setProblem?(tenant: string, problem: Problem, isOpen: boolean): unknown;
    /** Lets a card without a record continue from the fields `version` and `rev`, which 0.11.0's module wrote. */
    upgradeFrom?: "0.11.0";
  }

  export interface BoardSnapshot {
    title?: Optional<string>;
    columns?: readonly { id: Id; name?: Optional<string>; terminal?: Optional<boolean> }[];
    people?: readonly { id: Id; name?: Optional<string> }[];
    /** A card with a `terminal` label is finished. */
    labels?: readonly { id: Id; name?: Optional<string>; group?: Optional<string>; terminal?: Optional<boolean> }[];
    /** The address of a card in your application. triggerd replaces `{key}` or `${card.key}`. */
    card_url?: Optional<string>;
    /** Assigning a person replaces the card's assignee. */
    one_assignee?: Optional<boolean>;
    /** The default is the `timeZone` of the customer's settings. */
    time_zone?: Optional<string>;
  }

  export interface CardFields {
    board: Id;
    column: Id;
    title?: Optional<string>;
    body?: Optional<string>;
    display_name?: Optional<Id>;
    /** The card's own address, which overrides the board's `card_url`. */
    url?: Optional<string>;
    /** Entries that are null or undefined are left out, also in `assignees`. */
    labels?: Optional<readonly Optional<Id>[]>;
    assignees?: Optional<readonly Optional<Id>[]>;
    /** A date, or a day such as "2027-03-31". */
    due?: Optional<Date | string>;
    locked?: Optional<boolean>;
    /** Only imports send it. */
    history?: { author?: Optional<Id>; created_at?: Optional<Date>; active_at?: Optional<Date> };
  }

  /** The fields that a result has changed. The entries that stay in a list have your types, and new ones are strings. */
  export interface Result {
    column?: string;
    labels?: Id[];
    assignees?: Id[];
    /** A day such as "2027-03-31", or "" to remove the date. */
    due?: string;
    locked?: boolean;
  }

  export interface Comment {
    id: string;
    by: string;
    at: string;
    text: string;
    /** The ids of the people whom the text mentions. */
    mentions?: string[];
  }

  export interface Problem {
    id: string;
    /** A sentence for the customer. It has names that members choose, so show it as text. */
    summary: string;
  }

  /** A tenant as in triggers.yaml, without `id` and `triggers`. */
  export interface Tenant {
    name?: string | undefined;
    /** The actions that you offer, as bots of triggers.yaml without `secret`. */
    bots?: readonly { name: string; url: string; [field: string]: unknown }[];
    [field: string]: unknown;
  }

  export interface Scope {
    /** Selects the boards that the write may change. */
    boards?: Filter | undefined;
    /** Selects the cards that the write may change. */
    cards?: Filter | undefined;
    /**
     * The user who makes the change, or "bot:NAME" for a change that fires no ordinary rule. Without it, the change is
     * a nameless person's, unless it touches more than 100 cards.
     */
    actor?: Optional<Id>;
    /** The header `webhook-id` of the launch that the write carries out. A verified launch's `save` sets it. */
    cause?: Optional<string>;
    /** The text of a comment that the write adds. */
    comment?: Optional<string>;
  }

  /** A request's headers, as Node.js or `fetch` has them. */
  export type Headers = { [name: string]: string | string[] | undefined } | { get(name: string): string | null };

  /** The most useful fields of a launch's body. */
  export interface Launch {
    /** "launch", or "test" for a request that must change nothing. */
    type: string;
    bot: { name: string };
    /** The inputs of an offered action. */
    args?: { [input: string]: string | undefined };
    card?: { key?: string; [field: string]: unknown };
    event?: { kind: string; problem?: Problem; [field: string]: unknown };
    state?: Required<Result> & { key: string; version: number; rev: number };
    comment?: Comment;
    [field: string]: unknown;
  }

  export interface VerifiedLaunch<Session> extends Launch {
    /** `save` for the launch's tenant, with the launch as its `cause`. */
    save<T>(scope: Scope, write: (session: Session) => Awaitable<T>): Promise<T>;
  }

  export interface LinkOptions {
    /** The user may see all boards. By default, the link opens nothing while a board lists `people` without the user. */
    all_boards?: boolean | undefined;
  }

  export interface Triggers<Session> {
    /** Creates or updates a customer's tenant, with its feed and the actions that you offer. */
    provision(tenant: Id, fields?: Tenant): Promise<void>;
    /** Brings triggerd's copies of a customer's boards and cards up to date, and deletes the other copies. */
    importAll(tenant: Id): Promise<void>;
    /** Runs `write` in a transaction, and sends what it has changed. After a conflict, `write` runs again. */
    save<T>(tenant: Id, scope: Scope, write: (session: Session) => Awaitable<T>): Promise<T>;
    /** Verifies and stores a launch of the feed. `body` is the request's raw body. */
    receive(tenant: Id, headers: Headers, body: string | Uint8Array): Promise<void>;
    /** Returns a launch, or throws an error with the name "WebhookVerificationError" and the `status` 401. */
    verify(tenant: Id, headers: Headers, body: string | Uint8Array): VerifiedLaunch<Session>;
    /** Returns a link that signs a user in to the customer's triggers. It works once, within five minutes. */
    triggersLink(tenant: Id, user: Id, options?: LinkOptions): Promise<string>;
    /** Returns a date on a day, at the local time of the former date, or else at noon. For "", it returns `null`. */
    onDay(day: string | null | undefined, former: Date | null | undefined, timeZone?: string): Date | null;
  }
}

export = connect;
