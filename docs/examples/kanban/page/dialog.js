// The page's one dialog.
import { button, byId, element, field } from "./dom.js";

export const dialog = document.querySelector("dialog");

// The board may be drawn again while the dialog is open, so the focus returns by id.
let openerId = "";
dialog.addEventListener("close", () => byId(openerId)?.focus());

// attempt runs a write, and reports whether it has succeeded. Otherwise the dialog shows the error.
export async function attempt(write) {
  const failure = dialog.querySelector(".failure");
  failure.textContent = "";
  try {
    await write();
    return true;
  } catch (error) {
    failure.textContent = `That didn't work: ${error.message}.`;
    return false;
  }
}

// openForm shows a form, which closes once save has succeeded. aside stands beside its buttons, and below follows it.
export function openForm({ title, content, action = "Save", isDangerous, save, aside, below }) {
  const submit = element("button", { className: isDangerous ? "danger" : "primary" }, action);
  const cancel = button("Cancel", () => dialog.close());
  const onsubmit = async (event) => {
    event.preventDefault();
    submit.disabled = true;
    if (await attempt(save)) dialog.close();
    submit.disabled = false;
  };
  const form = element(
    "form",
    { onsubmit },
    element("h2", { id: "dialog-title" }, title),
    content,
    element("p", { className: "failure", role: "alert" }),
    element("div", { className: "buttons" }, aside, cancel, submit),
  );
  if (!dialog.open) openerId = document.activeElement.id;
  dialog.replaceChildren(form, below ?? "");
  if (!dialog.open) dialog.showModal();
  (form.querySelector("input") ?? cancel).focus();
}

// askForName asks for the name or title of something new.
export function askForName(title, label, create) {
  const name = element("input", { required: true });
  openForm({ title, content: field(label, name), action: "Add", save: () => create(name.value.trim()) });
}

// deleteButton returns a button that asks before it deletes.
export function deleteButton(name, consequence, save) {
  const content = element("p", {}, consequence);
  const ask = () => openForm({ title: `Delete ${name}?`, content, action: "Delete", isDangerous: true, save });
  return button("Delete…", ask, { className: "quiet aside" });
}
