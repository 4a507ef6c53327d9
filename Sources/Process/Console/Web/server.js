// Requests to the node that has served the page.
import {queryOf} from "./route.js";

/** The node gives a statement up before that. */
const timeoutMilliseconds = 25000;

export class ServerError extends Error {
  /** `code` is the SQLSTATE, where a statement has failed. */
  constructor(message, code) {
    super(message);
    this.code = code;
  }
}

/** Set once the node has refused the login. More requests with a wrong password would lock the role out. */
let refusal = null;

function refused(reason) {
  refusal = new ServerError(`${reason}; reload the page to log in`);
  return refusal;
}

export async function get(path, values = {}) {
  if (refusal) throw refusal;
  // `fetch` refuses an address with a password, which a relative one would inherit from the page.
  const address = new URL(path + queryOf(values), location.origin + location.pathname);
  let response, text;
  try {
    response = await fetch(address, {signal: AbortSignal.timeout(timeoutMilliseconds)});
    text = await response.text();
  } catch {
    throw new ServerError("this node does not answer");
  }
  if (response.headers.get("Content-Type") === "application/json") {
    const answer = JSON.parse(text);
    if (response.ok) return answer;
    throw new ServerError([answer.message, answer.detail].filter(Boolean).join(". "), answer.code);
  }
  throw [401, 403, 429].includes(response.status) ? refused(text.trim()) : new ServerError(`this node answers ${response.status}`);
}

const recent = new Map();

/** Parts of a page that want the same at the same time share one request. */
function shared(path, values = {}) {
  const key = path + queryOf(values);
  if (!recent.has(key)) {
    const request = get(path, values);
    const forget = () => setTimeout(() => recent.delete(key), 500);
    recent.set(key, request);
    request.then(forget, forget);
  }
  return recent.get(key);
}

export function cluster() {
  return shared("cluster");
}

/** One page of a listing: its rows as objects, the number of all rows, and its SQL. */
export async function list(name, values) {
  const {columns, rows, total, sql} = await shared(`console/data/${name}`, values);
  return {rows: rows.map(row => Object.fromEntries(columns.map((column, index) => [column, row[index]]))), total, sql};
}
