/// The part of the web page that shows `/activity`: charts of the last hour, and the costliest statements.
enum ActivityCharts {
  static let style = """
    #charts { display: grid; grid-template-columns: repeat(auto-fit, minmax(280px, 1fr)); gap: 16px; }
    .chart svg { display: block; width: 100%; height: 100px; border-bottom: 1px solid var(--line); overflow: visible; }
    .chart path { fill: none; stroke: currentColor; stroke-width: 2; stroke-linecap: round; stroke-linejoin: round;
      vector-effect: non-scaling-stroke; }
    .first { color: var(--data); } .second { color: var(--warn); }
    .spread { display: flex; justify-content: space-between; gap: 8px; font-size: 12px; }
    #statements td { white-space: nowrap; }
    #statements code { display: block; max-height: 6em; overflow-y: auto; white-space: normal; overflow-wrap: anywhere; }
    """

  static let body = """
    <h2>The last hour</h2>
    <div id="charts"></div>
    <h2>Costliest statements</h2>
    <div class="scroll"><table id="statements"></table></div>
    """

  /// Uses `make`, `fill` and `row` of the page, which turn users' texts into text nodes only.
  static let script = """
    function figure(number) { return String(number >= 100 ? Math.round(number) : +number.toPrecision(2)); }
    function time(seconds) { return seconds >= 1 ? figure(seconds) + " s" : figure(seconds * 1000) + " ms"; }
    function drawn(tag, attributes, ...children) {
      const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
      for (const name in attributes) element.setAttribute(name, attributes[name]);
      element.append(...children);
      return element;
    }
    // A step without a value leaves a gap.
    function line(activity, field, top) {
      let before = 0;
      return activity.steps.filter(step => step[field] !== undefined).map(step => {
        const point = (3600 + step.time - activity.now).toFixed(0) + " " + (100 - 100 * step[field] / top).toFixed(1);
        const follows = step.time - before === activity.stepSeconds;
        before = step.time;
        return follows ? "L" + point : "M" + point + "h0";
      }).join("");
    }
    function chart(activity, title, shown, series) {
      const colors = ["first", "second"];
      const values = series.map(([, field]) => activity.steps.map(step => step[field]).filter(value => value !== undefined));
      const top = Math.max(0, ...values.flat());
      return make("section", "region chart", make("h3", "", title),
        make("div", "spread", ...series.map(([name], index) =>
          make("span", colors[index], name + " " + (values[index].length ? shown(values[index].at(-1)) : "–"))),
          make("span", "soft", "peak " + shown(top))),
        drawn("svg", {viewBox: "0 0 3600 100", preserveAspectRatio: "none", role: "img", "aria-label": title},
          ...series.map(([, field], index) => drawn("path", {class: colors[index], d: line(activity, field, top || 1)}))),
        make("div", "spread soft", make("span", "", "60 min ago"), make("span", "", "now")));
    }
    function showActivity(activity) {
      fill("charts", [
        chart(activity, "Statements a second", figure, [["all", "statementsPerSecond"], ["errors", "errorsPerSecond"]]),
        chart(activity, "Statement latency", time, [["median", "statementMedianSeconds"], ["99th", "statementP99Seconds"]]),
        chart(activity, "Commit latency", time, [["median", "commitMedianSeconds"], ["99th", "commitP99Seconds"]]),
        chart(activity, "Waiting for locks", figure, [["statements", "waitingForLocks"]])]);
      fill("statements", activity.statements.length
        ? [row("th", ["statement", "user", "database", "calls", "rows", "total", "mean", "longest"])].concat(
          activity.statements.map(each => row("td", [make("code", "", each.query), each.user, each.database, each.calls,
            each.rows, time(each.totalSeconds), time(each.totalSeconds / each.calls), time(each.maxSeconds)])))
        : [row("td", ["No statement has run yet."])]);
    }
    async function askActivity() {
      try {
        showActivity(await (await fetch("/activity", {signal: AbortSignal.timeout(5000)})).json());
      } finally {
        setTimeout(askActivity, 10000);
      }
    }
    askActivity();
    """
}
