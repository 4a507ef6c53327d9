# 400 SQL and Redis clients flood a node, which may also get only a quarter of the time. That must cause no election and end no
# connection, and the clients of other databases have to be served meanwhile.
nodes: 3
rounds: 4
seconds: 300
budget: 5
faults: [flood, starved-cpu]
