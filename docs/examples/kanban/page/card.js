// A card as its list shows it.
import { element } from "./dom.js";
import { editCard, priorities } from "./edit-card.js";
import { commentsOf, state, team, withId, withIds } from "./team.js";

const days = new Intl.DateTimeFormat("en", { month: "short", day: "numeric", timeZone: team?.timeZone });
const hues = [12, 265, 160, 210, 325, 45];

// colored gives an entry of a list the color of its place there.
function colored(node, entries, entry, offset = 0) {
  node.style.setProperty("--hue", hues[(entries.indexOf(entry) + offset) % hues.length]);
  return node;
}

const span = (className, ...children) => element("span", { className }, ...children);

function personView(person) {
  const initial = element("span", { ariaHidden: "true" }, [...person.name][0]);
  const avatar = element("span", { className: "avatar", title: person.name }, initial, span("unseen", person.name));
  return colored(avatar, state.members, person, 2);
}

export function cardView(board, card) {
  const labelView = (label) => colored(span("label", label.name), board.labels, label);
  const comments = commentsOf(card).length;
  const tags = [
    ...withIds(board.labels, card.labels).map(labelView),
    card.priority && span(`tag ${card.priority}`, `${withId(priorities, card.priority).name} priority`),
    card.completed && span("tag completed", "Completed"),
    card.locked && span("tag", "Locked"),
  ].filter(Boolean);
  const facts = [
    `#${card.number}`,
    card.dueAt && `Due ${days.format(new Date(card.dueAt))}`,
    comments > 0 && `${comments} ${comments === 1 ? "comment" : "comments"}`,
  ].filter(Boolean);
  // The title's button is for the keyboard. Its click reaches the card.
  const title = element("button", { id: `card-${card._id}`, type: "button", className: "title" }, card.title);
  title.setAttribute("aria-describedby", "how-to-move");
  const onclick = () => {
    title.focus({ preventScroll: true });
    editCard(card);
  };
  const node = element(
    "div",
    { className: "card", draggable: true, onclick },
    title,
    tags.length > 0 && span("tags", tags),
    span("facts", span("", facts.join(" · ")), withIds(state.members, card.assignees).map(personView)),
  );
  node.dataset.card = card._id;
  return node;
}
