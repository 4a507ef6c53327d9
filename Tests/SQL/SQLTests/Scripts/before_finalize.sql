# Cluster version 12.
# Nodes of this version cannot compute a session's value in a definition.
CREATE TABLE visits (region text DEFAULT yb_server_region());
----
ERROR: 55000: definitions with yb_server_region() need cluster version 13
HINT: Upgrade all nodes, then run apus upgrade finalize.

CREATE TABLE visits (base text CHECK (base = current_database()));
----
ERROR: 55000: definitions with current_database() need cluster version 13
HINT: Upgrade all nodes, then run apus upgrade finalize.

