# The syncs of a running node hang, or take half a second each, for 15 s. Clients have to be served meanwhile.
# strace injects the delays: install it, and run this as a user who may trace processes.
nodes: 3
rounds: 6
seconds: 300
budget: 5
faults: [stalled-disk, slow-disk]
