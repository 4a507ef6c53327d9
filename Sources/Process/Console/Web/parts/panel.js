// A section of a page that keeps itself up to date.
import {make, update} from "../dom.js";
import {moment} from "../format.js";
import {poll} from "../poll.js";
import {note} from "./widgets.js";

/**
 * `load(choices)` fetches the data, and `show(data, choices)` returns its elements. `controls` stand beside the title.
 * `isSteady` says that the data is the same for all choices. After a failure the last data stays, dimmed; `advice(error)` may add what
 * to do about it.
 */
export function panel({title, style = "", controls = [], seconds = 3, isSteady = false, load, show, advice}) {
  const problem = make("div", "problem");
  const body = make("div", "", make("div", "card soft", "Loading…"));
  const heading = title && make("div", "heading", make("h2", "", title), controls.map(control => control.element));
  let choices, updates, loaded;

  function succeed(data) {
    update(body, show(data, choices));
    update(problem, []);
    body.className = "";
    loaded = {data, time: Date.now() / 1000};
  }

  function fail(error) {
    if (!loaded) update(body, []);
    body.className = "stale";
    update(problem, note(error.code === "42501" ? "warn" : "bad", error.message,
      loaded && make("span", "soft", ` (shown as of ${moment(loaded.time)})`), advice?.(error)));
  }

  async function refresh(signal) {
    try {
      const data = await load(choices);
      if (!signal.aborted) succeed(data);
    } catch (error) {
      if (!signal.aborted) fail(error);
    }
  }

  function restart() {
    updates?.abort();
    updates = new AbortController();
    loaded = null;
    const {signal} = updates;
    poll(() => refresh(signal), seconds, signal);
  }

  return {
    element: make("section", {class: `panel ${style}`, "aria-label": title}, heading, problem, body),
    follow(next) {
      choices = next;
      for (const control of controls) control.follow(choices);
      if (!isSteady || !updates) restart();
      // Its links keep the other choices.
      else if (loaded) update(body, show(loaded.data, choices));
    },
    stop: () => updates?.abort(),
  };
}
