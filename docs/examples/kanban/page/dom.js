// Helpers that build elements. Every text becomes a text node, so no name can be markup.

// element takes properties, such as className or ariaLabel. It leaves out children that are empty or false.
export function element(tag, properties, ...children) {
  const node = Object.assign(document.createElement(tag), properties);
  node.append(...children.flat().filter(Boolean));
  return node;
}

export const byId = (id) => document.getElementById(id);

export const button = (text, onclick, properties) =>
  element("button", { type: "button", onclick, ...properties }, text);

export const options = (entries, selected) =>
  entries.map(({ _id, name }) => new Option(name, _id, false, _id === selected));

export const field = (name, control) => element("label", { className: "field" }, element("span", {}, name), control);

export const tick = (name, checkbox) => element("label", { className: "tick" }, checkbox, name);

export const checkbox = (checked, value = "") => element("input", { type: "checkbox", checked, value });
