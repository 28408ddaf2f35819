// The dialogs of boards and lists.
import { askForName, deleteButton, openForm } from "./dialog.js";
import { button, checkbox, element, field, options, tick } from "./dom.js";
import { newId, saveBoard, saveCard, state, withId, write } from "./team.js";

// Somebody else may have added a list while a dialog was open. The server deletes each list that a write lacks.
const latestLists = (board) => (withId(state.boards, board._id) ?? board).lists;

export const addBoard = () => askForName("Add a board", "Title", (title) => saveBoard({ _id: newId() }, { title }));

// Rules about open cards, such as overdue ones, skip the cards of a list with isDone.
const doneTick = (isDone) => tick("Its cards are finished", isDone);

export function addList(board) {
  const name = element("input", { required: true });
  const isDone = checkbox(false);
  const save = () =>
    saveBoard(board, { lists: [...latestLists(board), { name: name.value.trim(), isDone: isDone.checked }] });
  openForm({ title: "Add a list", content: [field("Name", name), doneTick(isDone)], action: "Add", save });
}

export function addCard(board, list) {
  const card = { _id: newId(), board: board._id };
  askForName(`Add a card to ${list.name}`, "Title", (title) => saveCard(card, { title, list: list._id }));
}

export function editList(board, list) {
  const isOther = ({ _id }) => _id !== list._id;
  const name = element("input", { value: list.name, required: true });
  const target = element("select", {}, options([{ _id: "", name: "Leave them here" }, ...board.lists.filter(isOther)]));
  const isDone = checkbox(Boolean(list.isDone));
  const save = async () => {
    const fields = {};
    if (name.value !== list.name) fields.name = name.value;
    if (isDone.checked !== Boolean(list.isDone)) fields.isDone = isDone.checked;
    if (Object.keys(fields).length > 0) {
      const lists = latestLists(board).map((entry) => (isOther(entry) ? entry : { ...entry, ...fields }));
      await saveBoard(board, { lists });
    }
    if (target.value) await write("POST", `/boards/${board._id}/lists/${list._id}/move`, { to: target.value });
  };
  const remove = () => saveBoard(board, { lists: latestLists(board).filter(isOther) });
  openForm({
    title: "Edit the list",
    content: [field("Name", name), doneTick(isDone), field("Move all its cards to", target)],
    save,
    aside: deleteButton(list.name, "Its cards are deleted too.", remove),
  });
}

export function editBoard(board) {
  const title = element("input", { value: board.title, required: true });
  const rows = element("div", { className: "stack" });
  const labelOf = new Map(); // by input
  const addRow = (label) => {
    const name = element("input", { value: label.name, required: true, ariaLabel: "Name of the label" });
    const remove = () => {
      labelOf.delete(name);
      name.parentElement.remove();
      more.focus();
    };
    labelOf.set(name, label);
    rows.append(element("div", { className: "row" }, name, button("Remove", remove, { className: "quiet" })));
    return name;
  };
  const more = button("+ Add a label", () => addRow({ name: "" }).focus(), { className: "quiet" });
  for (const label of board.labels) addRow(label);

  const save = () => {
    const fields = {};
    if (title.value !== board.title) fields.title = title.value;
    const labels = [...labelOf].map(([name, label]) => ({ ...label, name: name.value }));
    if (JSON.stringify(labels) !== JSON.stringify(board.labels)) {
      const addedByOthers = withId(state.boards, board._id)?.labels.filter(({ _id }) => !withId(board.labels, _id));
      fields.labels = labels.concat(addedByOthers ?? []);
    }
    return saveBoard(board, fields);
  };
  const remove = () => write("DELETE", `/boards/${board._id}`);
  openForm({
    title: "Edit the board",
    content: [field("Title", title), element("fieldset", {}, element("legend", {}, "Labels"), rows, more)],
    save,
    aside: deleteButton(board.title, "Its lists and cards are deleted too.", remove),
  });
}
