// A section of a page that keeps itself up to date.
import {make, update} from "../dom.js";
import {moment} from "../format.js";
import {poll} from "../poll.js";
import {note} from "./widgets.js";

/**
 * `load(choices)` fetches the data, and `show(data, choices)` returns its elements. `controls` stand beside the title.
 * After a failure the last data stays, dimmed. `advice(error)` may add what to do about it.
 */
export function panel({title, style = "", controls = [], seconds = 3, load, show, advice}) {
  const problem = make("div", "problem");
  const body = make("div", "", make("div", "card soft", "Loading…"));
  const heading = title && make("div", "heading", make("h2", "", title), controls.map(control => control.element));
  let loaded = null;

  async function refresh(choices, signal) {
    try {
      const data = await load(choices);
      if (signal.aborted) return;
      update(body, show(data, choices));
      update(problem, []);
      body.className = "";
      loaded = {choices, time: Date.now() / 1000};
    } catch (error) {
      if (signal.aborted) return;
      const isKept = loaded?.choices === choices;
      if (!isKept) update(body, []);
      body.className = "stale";
      update(problem, note(error.code === "42501" ? "warn" : "bad", error.message,
        isKept && make("span", "soft", ` (shown as of ${moment(loaded.time)})`), advice?.(error)));
    }
  }

  return {
    element: make("section", {class: `panel ${style}`, "aria-label": title}, heading, problem, body),
    follow(choices, signal) {
      for (const control of controls) control.follow(choices);
      poll(() => refresh(choices, signal), seconds, signal);
    },
  };
}
