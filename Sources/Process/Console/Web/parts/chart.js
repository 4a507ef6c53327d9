// Lines over time. The pointer and the arrow keys choose the moment whose values the legend shows.
import {draw, make, update} from "../dom.js";
import {minute, moment, size} from "../format.js";

const width = 1000;
const colourCount = 6;

/** By title: what each chart has drawn last, and the time that its reader points at. */
const drawn = new Map();
const pointed = new Map();

/**
 * `span` has the `start`, `end` and `step` of the time axis in seconds. Each of `series` has a `name`, and `points` as a map from times to
 * values. `format` turns a value into text.
 */
export function chart(description) {
  drawn.set(description.title, description);
  return make("section", {class: "card chart", "data-title": description.title}, content(description));
}

function timesOf(series) {
  return [...new Set(series.flatMap(line => [...line.points.keys()]))].sort((one, other) => one - other);
}

/** The round number at or above a value. */
function ceiling(value, format) {
  if (value <= 0) return 1;
  if (format === size) return 2 ** Math.ceil(Math.log2(value));
  const unit = 10 ** Math.floor(Math.log10(value));
  return [1, 2, 5, 10].map(factor => factor * unit).find(round => round >= value);
}

function content({title, span, series, format}) {
  const times = timesOf(series);
  const time = pointed.get(title) ?? times.at(-1);
  const peak = Math.max(0, ...series.map(line => Math.max(0, ...line.points.values())));
  const top = ceiling(peak, format);
  const x = at => (width * Math.max(0, at - span.start) / (span.end - span.start)).toFixed(1);
  // A step without a value leaves a gap.
  const path = points => times.filter(at => points.has(at)).map(at => {
    const place = `${x(at)} ${(100 - 100 * points.get(at) / top).toFixed(1)}`;
    return points.has(at - span.step) ? `L${place}` : `M${place}h0`;
  }).join("");
  const colour = index => `series${index % colourCount}`;
  const label = `${title}, peak ${format(peak)}. The arrow keys show earlier values.`;
  return [
    make("h3", "", title),
    make("div", "legend",
      series.map((line, index) => make("span", colour(index), `${line.name} ${format(line.points.get(time))}`)),
      make("span", "soft", time === undefined ? "nothing in this time" : `at ${moment(time)}`)),
    make("div", {class: "plot", tabindex: 0, role: "img", "aria-label": label},
      make("div", "axis", format(times.length ? top : null)),
      draw("svg", {viewBox: `0 0 ${width} 100`, preserveAspectRatio: "none"},
        draw("path", {class: "rules", d: `M0 0H${width}M0 50H${width}M0 100H${width}`}),
        series.map((line, index) => draw("path", {class: colour(index), d: path(line.points)})),
        pointed.has(title) && draw("path", {class: "cursor", d: `M${x(time)} 0V100`})),
      make("div", "axis", [minute(span.start), minute((span.start + span.end) / 2), "now"].map(text => make("span", "", text)))),
  ];
}

/** `choose(times, pointedTime, description)` returns the time to point at; nothing for the newest. */
function point(event, choose) {
  const element = event.target.closest?.(".plot")?.parentElement;
  if (!element) return;
  const description = drawn.get(element.dataset.title);
  const times = timesOf(description.series);
  const time = choose(times, pointed.get(description.title) ?? times.at(-1), description);
  if (time === undefined) pointed.delete(description.title);
  else pointed.set(description.title, time);
  update(element, content(description));
}

document.addEventListener("pointermove", event => point(event, (times, _, {span}) => {
  const box = event.target.closest(".plot").getBoundingClientRect();
  const time = span.start + (span.end - span.start) * (event.clientX - box.left) / box.width;
  return times.find(at => at + span.step / 2 >= time) ?? times.at(-1);
}));
document.addEventListener("keydown", event => {
  const steps = {ArrowLeft: -1, ArrowRight: 1, PageUp: -10, PageDown: 10}[event.key];
  if (!steps || event.altKey) return;
  point(event, (times, time) => {
    event.preventDefault();
    return times[Math.max(0, Math.min(times.length - 1, times.indexOf(time) + steps))];
  });
});
for (const leaving of ["pointerout", "focusout"]) document.addEventListener(leaving, event => point(event, () => undefined));
