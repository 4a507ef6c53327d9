# The writes or the syncs of a running node fail with EIO; it has to end itself, and starts again on a sound disk.
# strace injects the errors: install it, and run this as a user who may trace processes.
nodes: 3
rounds: 6
seconds: 300
budget: 4
faults: [failing-writes, failing-syncs]
