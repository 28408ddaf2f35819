// The dialog of a card.
import { attempt, deleteButton, dialog, openForm } from "./dialog.js";
import { checkbox, element, field, options, tick } from "./dom.js";
import { changes, commentsOf, dateOf, localTime, saveCard, state, withId, write } from "./team.js";

export const priorities = [
  { _id: "", name: "None" },
  { _id: "low", name: "Low" },
  { _id: "medium", name: "Medium" },
  { _id: "high", name: "High" },
];

// choices returns checkboxes. Their applyTo makes the user's changes in a list of ids, and is undefined without any.
function choices(legend, entries, chosen) {
  const boxes = entries.map(({ _id }) => checkbox(chosen.includes(_id), _id));
  const ticks = entries.map(({ name }, index) => tick(name, boxes[index]));
  const applyTo = (ids) => {
    const changed = boxes.filter((box) => box.checked !== chosen.includes(box.value));
    if (changed.length === 0) return undefined;
    const kept = ids.filter((id) => !changed.some((box) => box.value === id));
    return [...kept, ...changed.filter((box) => box.checked).map((box) => box.value)];
  };
  return { view: entries.length > 0 && element("fieldset", {}, element("legend", {}, legend), ticks), applyTo };
}

// commentsView shows new comments while the dialog is open.
function commentsView(card) {
  const list = element("ul", {});
  const commentView = ({ author, text }) =>
    element("li", {}, element("b", {}, author ? (withId(state.members, author)?.name ?? "Someone") : "A rule"), text);
  const draw = () => list.replaceChildren(...commentsOf(card).map(commentView));
  draw();
  changes.addEventListener("change", draw);
  dialog.addEventListener("close", () => changes.removeEventListener("change", draw), { once: true });

  const text = element("input", { required: true, ariaLabel: "Your comment", placeholder: "Write a comment" });
  const submit = element("button", {}, "Comment");
  const onsubmit = async (event) => {
    event.preventDefault();
    submit.disabled = true;
    if (await attempt(() => write("POST", `/cards/${card._id}/comments`, { text: text.value }))) text.value = "";
    submit.disabled = false;
    text.focus();
  };
  const form = element("form", { className: "row", onsubmit }, text, submit);
  return element("div", { className: "comments" }, element("h3", {}, "Comments"), list, form);
}

export function editCard(card) {
  const board = withId(state.boards, card.board);
  const title = element("input", { value: card.title, required: true });
  const description = element("textarea", { value: card.description ?? "", rows: 2 });
  const list = element("select", {}, options(board.lists, card.list));
  const priority = element("select", {}, options(priorities, card.priority));
  const due = element("input", { type: "datetime-local", value: card.dueAt ? localTime(card.dueAt) : "" });
  const labels = choices("Labels", board.labels, card.labels);
  const assignees = choices("Assignees", state.members, card.assignees);
  const completed = checkbox(card.completed);
  const locked = checkbox(card.locked);
  const archived = checkbox(card.archived);
  const values = () => ({
    title: title.value,
    description: description.value,
    list: list.value,
    priority: priority.value || null,
    dueAt: due.value ? dateOf(due.value).toISOString() : null,
    completed: completed.checked,
    locked: locked.checked,
    archived: archived.checked,
  });

  // A rule may change the card while the dialog is open, so the dialog sends only what the user has changed.
  const opened = values();
  const save = () => {
    const latest = withId(state.cards, card._id);
    if (!latest) throw new Error("the card was deleted");
    const fields = Object.fromEntries(Object.entries(values()).filter(([name, value]) => value !== opened[name]));
    fields.labels = labels.applyTo(latest.labels);
    fields.assignees = assignees.applyTo(latest.assignees);
    const isChanged = Object.values(fields).some((value) => value !== undefined);
    return isChanged && saveCard(latest, fields);
  };
  const flags = [tick("Completed", completed), tick("Locked", locked), tick("Archived", archived)];
  const remove = () => write("DELETE", `/cards/${card._id}`);
  openForm({
    title: `Card #${card.number}`,
    content: [
      field("Title", title),
      field("Description", description),
      element("div", { className: "row" }, field("List", list), field("Priority", priority), field("Due", due)),
      labels.view,
      assignees.view,
      element("fieldset", {}, element("legend", {}, "State"), flags),
    ],
    save,
    aside: deleteButton(`card #${card.number}`, "Its comments are deleted too.", remove),
    below: commentsView(card),
  });
}
