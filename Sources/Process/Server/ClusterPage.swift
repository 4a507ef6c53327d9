/// The page at `/`: the cluster at a glance, for a browser. It shows what `/cluster` says, asks again every two seconds, and
/// takes nothing from elsewhere.
enum ClusterPage {
  static let html = #"""
    <!DOCTYPE html>
    <html lang="en">
    <head>
    <meta charset="utf-8">
    <meta name="viewport" content="width=device-width, initial-scale=1">
    <meta http-equiv="Content-Security-Policy"
      content="default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'; connect-src 'self'; img-src data:">
    <link rel="icon" href="data:,">
    <title>Apus</title>
    <style>
    :root {
      color-scheme: light dark;
      --back: #f4f5f7; --card: #fff; --text: #1d2430; --soft: #667085; --line: #dfe3e8;
      --good: #16794c; --warn: #b25e09; --bad: #c0262d; --data: #3457d5;
    }
    @media (prefers-color-scheme: dark) {
      :root {
        --back: #12151b; --card: #1b2029; --text: #e6e9ef; --soft: #97a1b0; --line: #303846;
        --good: #4cc38a; --warn: #f0a04b; --bad: #ff6b6b; --data: #8aa4ff;
      }
    }
    * { box-sizing: border-box; }
    body { margin: 0 auto; max-width: 1280px; padding: 24px; background: var(--back); color: var(--text);
      font: 14px/1.5 system-ui, sans-serif; }
    header { display: flex; flex-wrap: wrap; align-items: baseline; gap: 4px 24px; }
    h1 { font-size: 22px; margin: 0; } h2 { font-size: 16px; margin: 28px 0 8px; } h3 { font-size: 14px; margin: 0 0 8px; }
    .soft, footer, th { color: var(--soft); } .right { text-align: right; }
    #age { margin-left: auto; }
    .alarm { margin-top: 8px; padding: 8px 12px; border-left: 4px solid var(--warn); background: var(--card); border-radius: 4px; }
    .alarm.critical { border-color: var(--bad); font-weight: 600; } .alarm.none { border-color: var(--good); }
    #map { display: flex; flex-wrap: wrap; gap: 16px; align-items: stretch; }
    .region { flex: 1 1 auto; background: var(--card); border: 1px solid var(--line); border-radius: 8px; padding: 12px; }
    .zones { display: flex; flex-wrap: wrap; gap: 12px; }
    .zone { flex: 1 1 150px; border: 1px dashed var(--line); border-radius: 6px; padding: 8px; }
    .node { border-left: 4px solid var(--good); padding: 2px 8px; margin-top: 8px; }
    .node.silent { border-color: var(--bad); opacity: .75; } .node.leaving { border-color: var(--warn); }
    .replicas { display: flex; flex-wrap: wrap; gap: 3px; margin-top: 4px; max-width: 260px; }
    .replicas i, .key i { width: 10px; height: 10px; border: 2px solid var(--data); border-radius: 2px; display: inline-block; }
    i.leader { background: var(--data); } i.joining { border-style: dotted; border-color: var(--warn); } i.reader { border-radius: 50%; }
    .scroll { overflow-x: auto; }
    table { width: 100%; border-collapse: collapse; background: var(--card); border-radius: 8px; }
    th, td { text-align: left; padding: 6px 12px; border-bottom: 1px solid var(--line); vertical-align: top; }
    th { font-weight: 500; } td:last-child { white-space: nowrap; } tr:last-child td { border-bottom: 0; }
    .badge { display: inline-block; padding: 0 8px; margin: 0 4px 4px 0; border-radius: 10px; border: 1px solid var(--line);
      color: var(--soft); }
    .badge.yes { color: var(--good); border-color: var(--good); } .badge.later { color: var(--warn); border-color: var(--warn); }
    a { color: var(--data); } footer { margin-top: 32px; }
    \#(ActivityCharts.style)
    </style>
    </head>
    <body>
    <header><h1>Apus</h1><span id="summary"></span><span id="age" class="soft"></span></header>
    <div id="alarms"></div>
    <h2>Nodes</h2>
    <div id="map"></div>
    <p class="key soft"><i class="leader"></i> leads a tablet &nbsp; <i></i> follows &nbsp; <i class="reader"></i> only reads &nbsp; <i class="joining"></i> copies the data</p>
    \#(ActivityCharts.body)
    <h2>Tablespaces</h2>
    <div class="scroll"><table id="tablespaces"></table></div>
    <h2>Moves</h2>
    <div class="scroll"><table id="moves"></table></div>
    <footer>
    Pages of this node:
    <a href="/cluster">/cluster</a> these figures as JSON ·
    <a href="/activity">/activity</a> the last hour and the costliest statements as JSON ·
    <a href="/status">/status</a> nodes, tables, tablets, leaders and lag as JSON ·
    <a href="/transactions">/transactions</a> open transactions of all nodes, and who waits for whom ·
    <a href="/folder">/folder</a> what is on this node's disk ·
    <a href="/metrics">/metrics</a> for Prometheus; ?level=tablet&amp;limit=N adds tablets ·
    <a href="/readyz?verbose">/readyz?verbose</a> whether it can serve SQL, check by check ·
    <a href="/livez">/livez</a> whether the process makes progress
    </footer>
    <script>
    "use strict";
    // Names come from users: they only ever become text.
    function make(tag, className, ...children) {
      const element = document.createElement(tag);
      if (className) element.className = className;
      element.append(...children);
      return element;
    }
    function fill(id, children) { document.getElementById(id).replaceChildren(...children); }
    function size(bytes) {
      const units = ["B", "KiB", "MiB", "GiB", "TiB"];
      let unit = 0;
      while (bytes >= 1024 && unit < 4) { bytes /= 1024; unit++; }
      return (unit && bytes < 100 ? bytes.toFixed(1) : Math.round(bytes)) + " " + units[unit];
    }
    function count(number, name) { return number + " " + name + (number === 1 ? "" : "s"); }
    function duration(seconds) { return seconds < 120 ? Math.round(seconds) + " s" : Math.round(seconds / 60) + " min"; }

    function node(node) {
      const squares = node.tablets.map(replica => {
        const square = make("i", replica.role);
        square.title = "tablet " + replica.tablet + " of " + replica.tablespace + ": " + replica.role;
        return square;
      });
      const state = node.state === "live" ? "" : node.state === "leaving" ? ", being emptied"
        : ", silent" + (node.silentSeconds > 0 ? " for " + duration(node.silentSeconds) : "");
      return make("div", "node " + node.state, make("b", "", "node " + node.id), state,
        make("div", "soft", count(node.leaders, "leader") + ", " + count(node.replicas, "replica") + ", " + size(node.bytes)),
        make("div", "replicas", ...squares));
    }
    function region(region) {
      return make("section", "region", make("h3", "", region.cloud + " · " + region.name),
        make("div", "zones", ...region.zones.map(zone =>
          make("div", "zone", make("div", "soft", zone.name), ...zone.nodes.map(node)))));
    }
    function row(tag, cells) { return make("tr", "", ...cells.map(cell => make(tag, "", ...[cell].flat()))); }
    function survival(tablespace) {
      return ["node", "zone", "region", "cloud"].map(domain => {
        const now = tablespace.survives.includes(domain), whole = tablespace.survivesWhenWhole.includes(domain);
        const badge = make("span", "badge " + (now ? "yes" : whole ? "later" : ""), (now ? "✓ " : whole ? "! " : "– ") + domain);
        badge.title = now ? "survives the loss of any one " + domain
          : whole ? "will survive it again when all nodes answer" : "does not survive the loss of a " + domain;
        return badge;
      });
    }
    function show(cluster) {
      const nodes = cluster.regions.flatMap(region => region.zones).flatMap(zone => zone.nodes);
      fill("summary", [[count(nodes.length, "node"), count(cluster.tables, "table"), count(cluster.tablets, "tablet"),
        size(cluster.bytes), cluster.backup].filter(Boolean).join(" · ")]);
      fill("alarms", cluster.alarms.length
        ? cluster.alarms.map(alarm => make("div", "alarm " + alarm.level, alarm.text))
        : [make("div", "alarm none", "No alarms")]);
      fill("map", cluster.regions.map(region));
      fill("tablespaces", [row("th", ["tablespace", "rule", "survives the loss of any one", "tables", "tablets", "size"])]
        .concat(cluster.tablespaces.map(space =>
          row("td", [space.name, space.rule, survival(space), space.tables, space.tablets, size(space.bytes)]))));
      fill("moves", cluster.moves.length
        ? [row("th", ["tablet", "of", "from", "to", "size", "state"])].concat(cluster.moves.map(move =>
          row("td", [move.tablet, move.table || "(shared)", move.from.map(id => "node " + id).join(", ") || "–",
            "node " + move.to, size(move.bytes), progress(move)])))
        : [row("td", ["Every replica is where it should be, or where it has to stay."])]);
    }
    function progress(move) {
      if (move.state === "waiting") return "waits for its turn";
      const share = move.copiedBytes ? " " + Math.floor(100 * move.copiedBytes / move.bytes) + " %" : "";
      return "copying" + share + (move.secondsLeft === undefined ? "" : ", " + duration(move.secondsLeft) + " left");
    }
    let heard = null;
    async function ask() {
      try {
        const answer = await fetch("/cluster", {signal: AbortSignal.timeout(5000)});
        const cluster = await answer.json();
        show(cluster);
        heard = new Date;
        fill("age", ["as node " + cluster.node + " sees it, " + heard.toLocaleTimeString()]);
      } catch (error) {
        fill("age", ["this node does not answer" + (heard ? " since " + heard.toLocaleTimeString() : "")]);
      }
      setTimeout(ask, 2000);
    }
    ask();
    \#(ActivityCharts.script)
    </script>
    </body>
    </html>

    """#
}
