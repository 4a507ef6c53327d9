# Every setting of a node, with its default. `apus start --config FILE` reads such a file; the environment
# (APUS_ZONE=b) is stronger than the file, and --set zone=b is stronger than both. An unknown setting is an error.

node: 1                        # this node's number, from 1, its own in the cluster
cluster: "00000000000000000000000000000001"   # 32 hexadecimal digits, the same on every node
cloud: local                   # where the node is: replicas of a tablet go to different zones
region: local
zone: a
data_directory: .apus/node1    # one directory for each node, never shared
sql_host: 127.0.0.1            # for SQL clients; without certificates, only those on loopback get in
sql_port: 5433
kv_host: ""                    # for Redis clients, if not sql_host
kv_port: 0                     # 0: no such port
kv_sentinel_port: 0            # for clients that want a Redis Sentinel to have a port of its own; 0: no such port
api_host: ""                   # for the API over HTTP, if not sql_host
api_port: 0                    # 0: no such port
api_database: apus             # of its REST requests and live changes
api_schemas: public            # that REST requests may name; the first is the default
api_origins: ""                # whose pages may use the API, as https://app.example; * for all
api_requests_per_second: 2000  # from one address
rpc_host: 127.0.0.1            # for other nodes
rpc_port: 7433
http_host: 127.0.0.1           # for /livez, /readyz, /metrics and /status
http_port: 8433
sql_advertise: ""              # where others reach each of these ports, as host or host:port, if not where the node listens:
rpc_advertise: ""              # behind a port mapping, under a name, or with 0.0.0.0 or "::" as the host
http_advertise: ""
kv_advertise: ""
kv_sentinel_advertise: ""
kv_master_names: mymaster,apus # what clients of Redis Sentinel may call the cluster
members: ""                    # all nodes as "1=host:port,2=[::1]:port", the same on every node; empty: this node alone
join: ""                       # in place of node, cluster and members: host:rpc_port of a node of a cluster to join
join_token: ""                 # for joining a secure cluster: what apus cert token has printed
certificates: ""               # the directory with ca.crt, node.crt and node.key; it makes the node secure
host_rules: ""                 # a file in the form of pg_hba.conf; without one: TLS, and a password or a certificate
admin_password_file: ""        # a file whose first line is the password of the superuser apus
jwt_keys: ""                   # files and HTTPS addresses with the keys of tokens: a key set, a public key, or a shared secret
jwt_ca_file: ""                # the authorities of those addresses' certificates, in place of the system's
jwt_issuer: ""                 # what a token's iss has to be; public keys need it
jwt_audience: ""               # what a token's aud has to be; public keys need it
jwt_role_claim: role           # the claim that names a token's role
encryption_key: ""             # encrypts the node's files: the file of a key, or exec:COMMAND that prints it; none decrypts them
previous_encryption_key: ""    # the key that the files have until encryption_key takes its place
rpc_tls: required              # or optional, while a running cluster is made secure node by node
http_names: ""                 # further host names that requests to http_port may have
link_delays_ms: ""             # messages to other nodes wait for this long, as 2=40,3=40: to imitate distances
replication_factor: 3          # replicas of each tablet: 1, 3, 5 or 7
node_dead_after: 900           # seconds of silence after which a node's replicas are replaced, if others may have them
max_clock_skew_ms: 500         # how far the clocks of two nodes may be apart
loops: 0                       # event loops, and threads for queries; 0 for one on each core that the node may use
postgres_version: 15           # the dialect of the databases that are created through this node: 15 or 18
log_level: info                # trace, debug, info, notice, warning, error, critical
log_format: text               # text or json
log_min_duration_statement: -1 # log statements that take so long, as 250ms or 2s; -1 for none
trace_endpoint: ""             # the URL of a collector that takes traces as OTLP over HTTP; empty for none
trace_sample_rate: 0.01        # the share of transactions without a traceparent that are traced
trace_headers_file: ""         # headers for the collector, as for authentication: one "Name: value" a line
trace_ca_file: ""              # the authorities of the collector's certificate, in place of the system's
block_cache_mib: 0             # memory for stored blocks that were read; 0: a quarter of memory_mib, and at least 128
row_cache_mib: 256             # memory for rows that are read by key; 0 for none
column_cache_mib: -1           # memory for columns that are scanned often; 0 for none; -1: an eighth of the machine's or container's
memory_mib: 0                  # memory for all that clients ask for: queries, cursors, transactions; 0: a quarter of the machine's or container's
transaction_mib: 16            # memory for what one transaction writes to one tablet; beyond it goes to the disk
tablet_split_mib: 512          # a tablet of this size on the disk is cut in two; 0 for none
tablet_merge_mib: 4            # quiet neighbouring tablets are merged if two have no more together; 0 for none
history_window: 900            # seconds for which old row versions stay readable, as for AS OF SYSTEM TIME
history_hold_max: 86400        # seconds for which an open snapshot, a cursor or a statement keeps them (sys.history_holds)
copy_mib_per_second: 64        # what the node sends and fetches of data for new replicas
scrub_interval: 86400          # seconds between two passes over all stores that look for damage, at 4 MiB/s
connections_max: 10000         # SQL clients at once, and as many of Redis; fewer where ulimit -n is low, of which the node keeps a third
admission_queue_max: 1000      # statements of one database that may wait on an overloaded node; further ones get an error
