# The stores of a running node are damaged, and another node loses its disk. The third one has the only sound copy.
nodes: 3
rounds: 1
seconds: 300
budget: 10
faults: [flipped-bits]
