# Every fault that takes no privileges, on five nodes.
nodes: 5
rounds: 28
seconds: 900
budget: 5
faults: [kill, kill-each, kill-all, restart, pause, isolate, halves, bridge, ring, one-way, slow-links, clock, lose-disk, damage]
