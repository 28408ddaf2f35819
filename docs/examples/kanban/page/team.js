// The team's data. The page polls for it, so a rule's result appears within a second.

const query = new URLSearchParams(location.search);
const teams = await (await fetch("/teams")).json();

// team is undefined if the address names an unknown one.
export const team = query.has("team") ? teams.find(({ _id }) => _id === query.get("team")) : teams[0];
export const linkedCard = query.get("card");

// The tab remembers its user, so that a visit to the automations doesn't change it.
const userKey = `user of ${team?._id}`;
const user = team?.members.find(({ _id }) => _id === sessionStorage.getItem(userKey)) ?? team?.members[0];

export const state = { user: user?._id, members: [], problems: [], boards: [], cards: [], comments: [] };

export function chooseUser(id) {
  state.user = id;
  sessionStorage.setItem(userKey, id);
}

// changes has the event "change".
export const changes = new EventTarget();

export const withId = (entries, id) => entries.find(({ _id }) => _id === id);
export const withIds = (entries, ids) => entries.filter(({ _id }) => ids.includes(_id));
export const commentsOf = (card) => state.comments.filter((comment) => comment.card === card._id);
export const newId = () => crypto.randomUUID().replaceAll("-", "").slice(0, 24);

let received;
let latestRead = 0;
let writing = 0;

async function request(method, path, body) {
  const headers = { "x-user": state.user, "content-type": "application/json" };
  const response = await fetch(`/teams/${team._id}${path}`, { method, headers, body: JSON.stringify(body) });
  if (!response.ok) throw new Error((await response.json()).error);
  return response.text();
}

// refresh ignores a response that a write or a later read has overtaken.
export async function refresh() {
  const read = ++latestRead;
  const text = await request("GET", "");
  if (read !== latestRead || writing > 0 || text === received) return;
  received = text;
  const data = JSON.parse(text);
  state.members = data.team.members;
  state.problems = Object.values(data.team.problems ?? {});
  state.boards = data.boards;
  state.cards = data.cards;
  state.comments = data.comments;
  changes.dispatchEvent(new Event("change"));
}

// write throws the server's error.
export async function write(method, path, body) {
  writing++;
  try {
    await request(method, path, body);
  } finally {
    writing--;
    received = undefined; // the page may show a move that the server has rejected
    await refresh();
  }
}

// A rule may change a card at any time, so fields must have only what the user has changed.
export const saveCard = (card, fields) => write("PUT", `/boards/${card.board}/cards/${card._id}`, fields);
export const saveBoard = (board, fields) => write("PUT", `/boards/${board._id}`, fields);

// localTime returns a time in the team's zone, as an input of the type datetime-local has it.
export const localTime = (date) =>
  new Date(date).toLocaleString("sv-SE", { timeZone: team.timeZone }).replace(" ", "T").slice(0, 16);

// dateOf is the inverse of localTime.
export function dateOf(text) {
  const local = Date.parse(`${text}Z`);
  const offsetAt = (time) => Date.parse(`${localTime(time)}Z`) - time;
  return new Date(local - offsetAt(local - offsetAt(local)));
}
