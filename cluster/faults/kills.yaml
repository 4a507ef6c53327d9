# A hundred kills and more: of one node, of each in turn, and of all at once.
nodes: 3
rounds: 45
seconds: 1200
budget: 4
faults: [kill, kill-each, kill-all]
