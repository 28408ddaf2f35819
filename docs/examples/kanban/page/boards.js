// Draws the boards, and moves their cards.
import { cardView } from "./card.js";
import { button, byId, element } from "./dom.js";
import { addCard, addList, editBoard, editList } from "./edit-board.js";
import { commentsOf, saveCard, state, withId } from "./team.js";

const boards = byId("boards");
const nodeOf = (card) => byId(`card-${card._id}`)?.parentElement;

// dragged is the card in the user's hand. Drawing the boards would end the drag, so that waits.
let dragged;

// drawn has what the page has last shown of each card, by id.
let drawn;

// move shows the card in its new place at once. fields has its list, or says that it is archived.
async function move(card, fields) {
  const changed = Object.entries(fields).filter(([name, value]) => card[name] !== value);
  if (changed.length === 0) return;
  Object.assign(card, fields);
  drawBoards();
  byId("failure").textContent = "";
  try {
    await saveCard(card, Object.fromEntries(changed));
  } catch (error) {
    byId("failure").textContent = `The card wasn't moved: ${error.message}.`;
  }
}

function endDrag() {
  if (!dragged) return;
  dragged = undefined;
  drawBoards();
}

boards.addEventListener("dragstart", (event) => {
  dragged = withId(state.cards, event.target.dataset?.card);
  if (!dragged) return;
  event.dataTransfer.effectAllowed = "move";
  event.dataTransfer.setData("text/plain", dragged.title);
  event.target.classList.add("lifted");
});
boards.addEventListener("dragend", endDrag);

boards.addEventListener("keydown", (event) => {
  const card = withId(state.cards, event.target.closest(".card")?.dataset.card);
  const step = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
  if (!card || card.archived || !step || !event.shiftKey) return;
  event.preventDefault();
  const { lists } = withId(state.boards, card.board);
  const next = lists[lists.findIndex(({ _id }) => _id === card.list) + step];
  if (!next) return;
  move(card, { list: next._id });
  nodeOf(card).scrollIntoView({ block: "nearest", inline: "nearest" });
});

// acceptDrops gives a card of the board these fields when it is dropped on the node.
function acceptDrops(node, board, fields) {
  node.ondragover = (event) => {
    if (dragged?.board !== board._id) return;
    event.preventDefault();
    node.classList.add("target");
  };
  node.ondragenter = node.ondragover;
  node.ondragleave = (event) => {
    if (!node.contains(event.relatedTarget)) node.classList.remove("target");
  };
  node.ondrop = (event) => {
    event.preventDefault();
    const card = withId(state.cards, dragged._id);
    endDrag();
    if (card) move(card, fields);
  };
  return node;
}

function listHead(name, count, ...controls) {
  const counter = element("span", { className: "count" }, String(count));
  return element("div", { className: "head" }, element("h3", {}, name), counter, controls);
}

function listView(board, list) {
  const cards = state.cards.filter((card) => card.list === list._id && !card.archived);
  const edit = { id: `edit-${list._id}`, className: "quiet more", ariaLabel: `Edit the list ${list.name}` };
  const more = button("···", () => editList(board, list), edit);
  const view = element(
    "div",
    { className: "list" },
    listHead(list.name, cards.length, more),
    cards.map((card) => cardView(board, card)),
    button("+ Add a card", () => addCard(board, list), { id: `add-to-${list._id}`, className: "quiet" }),
  );
  return acceptDrops(view, board, { list: list._id, archived: false });
}

function archiveView(board) {
  const cards = state.cards.filter((card) => card.board === board._id && card.archived);
  if (cards.length === 0) return undefined;
  const views = cards.map((card) => cardView(board, card));
  const view = element("div", { className: "list archive" }, listHead("Archive", cards.length), views);
  return acceptDrops(view, board, { archived: true });
}

function boardView(board) {
  const head = element(
    "div",
    { className: "head" },
    element("h2", {}, board.title),
    button("+ Add a list", () => addList(board), { id: `add-list-${board._id}`, className: "quiet" }),
    button("Edit the board", () => editBoard(board), { id: `edit-board-${board._id}`, className: "quiet" }),
  );
  const lists = [...board.lists.map((list) => listView(board, list)), archiveView(board)];
  return element("section", {}, head, element("div", { id: `lists-${board._id}`, className: "lists" }, lists));
}

function placeOf(card) {
  return card.archived ? "the archive" : withId(withId(state.boards, card.board)?.lists ?? [], card.list)?.name;
}

// markChanges highlights each card that differs from the last drawing, and tells a screen reader.
function markChanges() {
  const before = drawn;
  const shownOf = (card) => `${placeOf(card)} ${commentsOf(card).length} ${nodeOf(card)?.textContent}`;
  drawn = new Map(state.cards.map((card) => [card._id, shownOf(card)]));
  const changed = state.cards.filter(({ _id }) => before && before.get(_id) !== drawn.get(_id));
  for (const card of changed) nodeOf(card)?.classList.add("changed");
  if (changed.length === 1) byId("news").textContent = `Updated: ${changed[0].title}, in ${placeOf(changed[0])}`;
  if (changed.length > 1) byId("news").textContent = `Updated: ${changed.length} cards`;
}

// drawBoards keeps the focus, and how far each board is scrolled.
export function drawBoards() {
  if (dragged) return;
  const focusedId = boards.contains(document.activeElement) ? document.activeElement.id : "";
  const scrolled = [...boards.querySelectorAll(".lists")].map(({ id, scrollLeft }) => ({ id, scrollLeft }));
  boards.replaceChildren(...state.boards.map(boardView));
  for (const { id, scrollLeft } of scrolled) byId(id)?.scrollTo({ left: scrollLeft });
  byId(focusedId)?.focus({ preventScroll: true });
  markChanges();
}
