// Makes and updates elements. Names and statements come from users, so a string only ever becomes a text node.

function filled(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (value !== undefined && value !== null && value !== "") element.setAttribute(name, value);
  }
  element.append(...present(children));
  return element;
}

function present(children) {
  return [children].flat(Infinity).filter(child => child !== undefined && child !== null && child !== false && child !== "");
}

/** `attributes` may be a string of classes. Children may be nested in arrays; null and false are left out. */
export function make(tag, attributes, ...children) {
  return filled(document.createElement(tag), typeof attributes === "string" ? {class: attributes} : attributes, children);
}

export function draw(tag, attributes, ...children) {
  return filled(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);
}

/** Gives an element new children. It changes only what differs, so focus, selection and scroll positions stay. */
export function update(parent, children) {
  const wanted = present(children).map(child => child instanceof Node ? child : new Text(child));
  wanted.forEach((child, index) => {
    const old = parent.childNodes[index];
    if (!old) parent.append(child);
    else if (old.nodeName !== child.nodeName) old.replaceWith(child);
    else if (old instanceof Element) adapt(old, child);
    else if (old.data !== child.data) old.data = child.data;
  });
  while (parent.childNodes.length > wanted.length) parent.lastChild.remove();
}

function adapt(old, wanted) {
  for (const name of old.getAttributeNames()) {
    // The reader opens and closes details.
    if (!wanted.hasAttribute(name) && name !== "open") old.removeAttribute(name);
  }
  for (const {name, value} of wanted.attributes) {
    if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  }
  update(old, [...wanted.childNodes]);
}
