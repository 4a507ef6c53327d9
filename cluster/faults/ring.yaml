# Each of five nodes hears just its two neighbours: every node has a majority, and no two have the same one.
nodes: 5
rounds: 4
seconds: 300
budget: 5
faults: [ring]
