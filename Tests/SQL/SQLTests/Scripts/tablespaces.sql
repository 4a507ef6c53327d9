# Tablespaces say where replicas are. Here they only have their names and texts; where tables go is the placement's matter.
CREATE TABLESPACE eu_west WITH (
  replica_placement = '{"num_replicas": 3, "placement_blocks": [
    {"cloud": "aws", "region": "eu-west-1", "zone": "eu-west-1a", "min_num_replicas": 1},
    {"cloud": "aws", "region": "eu-west-1", "zone": "eu-west-1b", "min_num_replicas": 1},
    {"cloud": "aws", "region": "eu-west-1", "zone": "eu-west-1c", "min_num_replicas": 1}]}');
----
CREATE TABLESPACE

create tablespace "Zones" with (survive = 'zone', regions = 'eu-west-1');
----
CREATE TABLESPACE

CREATE TABLESPACE eu_west WITH (survive = 'zone');
----
ERROR: 42710: tablespace "eu_west" already exists

CREATE TABLESPACE pg_mine WITH (survive = 'zone');
----
ERROR: 42939: unacceptable tablespace name "pg_mine"
DETAIL: The prefix "pg_" is reserved for system tablespaces.

CREATE TABLESPACE t WITH (replica_placement = '{"num_replicas": "3"}');
----
ERROR: 22023: replica_placement.num_replicas must be a whole number above 0, not "3"

CREATE TABLESPACE t WITH (replica_placement = '{"num_replicas": 3');
----
ERROR: 22P02: invalid input syntax for type json
DETAIL: The input string ended unexpectedly.
CONTEXT: JSON data, line 1: {"num_replicas": 3

CREATE TABLESPACE t WITH (survive = 'zone', seq_page_cost = 1);
----
ERROR: 22023: unrecognized parameter "seq_page_cost"
HINT: A tablespace has replica_placement, or survive and regions; read_replica_placement; backup_destination; and export_common_shares.

CREATE TABLESPACE t WITH (survive = 'zone', read_replica_placement = '{"num_replicas": 1}');
----
ERROR: 55000: the rule of tablespace "t" cannot be kept: for read replicas, on nodes that have no voter: 1 replica needs a node, and there is none
HINT: SELECT node, cloud, region, zone FROM sys.nodes shows where nodes are.

CREATE TABLESPACE t WITH (read_replica_placement = '{"num_replicas": 1}');
----
ERROR: 22023: a tablespace needs a rule for its replicas
HINT: Write WITH (replica_placement = '…'), or WITH (survive = 'zone').

CREATE TABLESPACE t LOCATION '/data' WITH (survive = 'zone');
----
ERROR: 0A000: the LOCATION of a tablespace is not supported
HINT: Say where replicas are: WITH (replica_placement = '…').

CREATE TABLESPACE t OWNER apus WITH (survive = 'zone');
----
ERROR: 0A000: the owner of a tablespace is not supported
POSITION: 21

CREATE TABLESPACE t;
----
ERROR: 42601: syntax error at or near ";"
POSITION: 20

SELECT oid >= 16384 AS made, spcname, spcoptions FROM pg_tablespace ORDER BY spcname;
----
made:boolean|spcname:name|spcoptions:text[]
t|Zones|{survive=zone,regions=eu-west-1}
t|eu_west|{"replica_placement={\"num_replicas\": 3, \"placement_blocks\": [
    {\"cloud\": \"aws\", \"region\": \"eu-west-1\", \"zone\": \"eu-west-1a\", \"min_num_replicas\": 1},
    {\"cloud\": \"aws\", \"region\": \"eu-west-1\", \"zone\": \"eu-west-1b\", \"min_num_replicas\": 1},
    {\"cloud\": \"aws\", \"region\": \"eu-west-1\", \"zone\": \"eu-west-1c\", \"min_num_replicas\": 1}]}"}
f|pg_default|∅
SELECT 3

CREATE TABLE a (id int PRIMARY KEY, b int UNIQUE) TABLESPACE eu_west;
----
CREATE TABLE

CREATE INDEX a_b ON a (b) TABLESPACE "Zones";
----
CREATE INDEX

CREATE TABLE u (a int UNIQUE USING INDEX TABLESPACE "Zones", b int) TABLESPACE eu_west;
----
CREATE TABLE

ALTER TABLE u ADD UNIQUE (b) USING INDEX TABLESPACE pg_default;
----
ALTER TABLE

SELECT indexname, tablespace FROM pg_indexes WHERE tablename = 'u' ORDER BY 1;
----
indexname:name|tablespace:name
u_a_key|Zones
u_b_key|∅
SELECT 2

DROP TABLE u;
----
DROP TABLE

CREATE TABLE b (id int PRIMARY KEY) TABLESPACE nowhere;
----
ERROR: 42704: tablespace "nowhere" does not exist

SET default_tablespace = 'nowhere';
----
ERROR: 22023: invalid value for parameter "default_tablespace": "nowhere"
DETAIL: Tablespace "nowhere" does not exist.

SET default_tablespace = "Zones";
----
SET

CREATE TABLE c (id int PRIMARY KEY);
----
CREATE TABLE

CREATE TABLE d (id int PRIMARY KEY) TABLESPACE pg_default;
----
CREATE TABLE

SELECT tablename, tablespace FROM pg_tables ORDER BY tablename;
----
tablename:name|tablespace:name
a|eu_west
c|Zones
d|∅
SELECT 3

SELECT tablespace_name, relations FROM sys.tablespaces ORDER BY tablespace_name;
----
tablespace_name:text|relations:bigint
Zones|2
eu_west|2
pg_default|1
SELECT 3

DROP TABLESPACE eu_west;
----
ERROR: 55000: tablespace "eu_west" is not empty

ALTER TABLESPACE "Zones" SET (survive = 'region');
----
ERROR: 55000: the rule of tablespace "Zones" cannot be kept: to survive the loss of any one region, at most 1 of 3 replicas may be in the same region, and there are nodes in 1 only
HINT: SELECT node, cloud, region, zone FROM sys.nodes shows where nodes are.

ALTER TABLESPACE "Zones" SET (replica_placement = '{"num_replicas": 3}', regions = 'eu-west-1');
----
ERROR: 22023: a tablespace has either replica_placement, or survive and regions
HINT: Leave one of them out.

ALTER TABLESPACE "Zones" SET (replica_placement = '{"num_replicas": 3}');
----
ALTER TABLESPACE

SELECT spcname, spcoptions FROM pg_tablespace WHERE spcname = 'Zones';
----
spcname:name|spcoptions:text[]
Zones|{"replica_placement={\"num_replicas\": 3}"}
SELECT 1

ALTER TABLESPACE "Zones" SET (survive = 'zone', regions = 'eu-west-1');
----
ALTER TABLESPACE

ALTER TABLESPACE "Zones" RESET (regions);
----
ALTER TABLESPACE

SELECT spcname, spcoptions FROM pg_tablespace WHERE spcname = 'Zones';
----
spcname:name|spcoptions:text[]
Zones|{survive=zone}
SELECT 1

BEGIN;
----
BEGIN
(in a block)

CREATE TABLESPACE t WITH (survive = 'zone');
----
ERROR: 25001: CREATE TABLESPACE cannot run inside a transaction block
(in a failed block)

ROLLBACK;
----
ROLLBACK

DROP TABLE a;
----
DROP TABLE

DROP TABLESPACE eu_west;
----
DROP TABLESPACE

DROP TABLESPACE eu_west;
----
ERROR: 42704: tablespace "eu_west" does not exist

DROP TABLESPACE IF EXISTS eu_west;
----
NOTICE: 00000: tablespace "eu_west" does not exist, skipping
DROP TABLESPACE

DROP TABLESPACE pg_default;
----
ERROR: 42501: permission denied for tablespace pg_default

CREATE TABLESPACE filled WITH (survive = 'zone');
----
CREATE TABLESPACE

CREATE TABLE made_by_query TABLESPACE filled AS SELECT 1 AS one;
----
SELECT 1

CREATE MATERIALIZED VIEW kept TABLESPACE nowhere AS SELECT 1 AS one;
----
ERROR: 42704: tablespace "nowhere" does not exist

DROP TABLESPACE filled;
----
ERROR: 55000: tablespace "filled" is not empty

