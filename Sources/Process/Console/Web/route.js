// The address holds all that a reader chooses, as in #/tables?sort=-size_bytes. So each view can be linked, and Back works.

export function current() {
  const [path, query] = location.hash.replace(/^#\/?/, "").split("?");
  return {page: path, choices: Object.fromEntries(new URLSearchParams(query))};
}

export function queryOf(values) {
  const given = Object.entries(values).filter(([, value]) => value !== undefined && value !== null && value !== "");
  return given.length ? `?${new URLSearchParams(given)}` : "";
}

export function to(page, choices = {}) {
  return `#/${page}${queryOf(choices)}`;
}

/** The address of this page with some other choices. */
export function changed(changes) {
  const {page, choices} = current();
  return to(page, {...choices, ...changes});
}
