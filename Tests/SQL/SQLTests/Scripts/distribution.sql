# The functions of Citus schemas.
CREATE TABLE tenants (id int PRIMARY KEY, name text UNIQUE); CREATE TABLE countries (code text PRIMARY KEY);
----
CREATE TABLE
CREATE TABLE

CREATE TABLE events (id int, tenant int REFERENCES tenants ON DELETE CASCADE, what text, PRIMARY KEY (id, tenant)); CREATE INDEX ON events (what);
----
CREATE TABLE
CREATE INDEX

CREATE TABLE notes (event int, tenant int, body text, FOREIGN KEY (event, tenant) REFERENCES events);
----
CREATE TABLE

INSERT INTO tenants VALUES (1, 'a'), (2, 'b'); INSERT INTO events VALUES (1, 1, 'x'), (1, 2, 'y'), (2, 2, 'x'); INSERT INTO notes VALUES (1, 2, 'n');
----
INSERT 0 2
INSERT 0 3
INSERT 0 1

SELECT create_distributed_table('tenants', 'id', shard_count => 4);
----
create_distributed_table:void
(nothing)
SELECT 1

SELECT create_distributed_table('events', 'tenant', colocate_with => 'tenants');
----
create_distributed_table:void
(nothing)
SELECT 1

SELECT create_distributed_table(table_name := 'notes', distribution_column := 'tenant', distribution_type := 'hash');
----
create_distributed_table:void
(nothing)
SELECT 1

SELECT create_reference_table('countries');
----
create_reference_table:void
(nothing)
SELECT 1

SELECT tablename, tablespace FROM pg_tables WHERE tablename = 'countries';
----
tablename:name|tablespace:name
countries|pg_reference
SELECT 1

EXPLAIN (COSTS OFF) SELECT * FROM events WHERE tenant = 2;
----
QUERY PLAN:text
Index Scan using events_pkey on events
  Index Cond: (tenant = 2)
  Tablets: 1 of 4
  Runs At: leader of tablet 1003
EXPLAIN

EXPLAIN (COSTS OFF) SELECT * FROM notes WHERE tenant = 2;
----
QUERY PLAN:text
Index Scan using notes_pkey on notes
  Index Cond: (tenant = 2)
  Tablets: 1 of 3
  Runs At: leader of tablet 1006
EXPLAIN

SELECT * FROM events LEFT JOIN notes ON (event, notes.tenant) = (id, events.tenant) WHERE events.tenant = 2 ORDER BY id;
----
id:integer|tenant:integer|what:text|event:integer|tenant:integer|body:text
1|2|y|1|2|n
2|2|x|∅|∅|∅
SELECT 2

# Keys are as they were declared, and hold.
SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid IN ('events'::regclass, 'notes'::regclass) ORDER BY 1;
----
conname:name|pg_get_constraintdef:text
events_pkey|PRIMARY KEY (id, tenant)
events_tenant_fkey|FOREIGN KEY (tenant) REFERENCES tenants(id) ON DELETE CASCADE
notes_event_tenant_fkey|FOREIGN KEY (event, tenant) REFERENCES events(id, tenant)
SELECT 3

CREATE TABLE marks (event int, tenant int, FOREIGN KEY (event, tenant) REFERENCES events); INSERT INTO marks VALUES (1, 2);
----
CREATE TABLE
INSERT 0 1

INSERT INTO marks VALUES (2, 1);
----
ERROR: 23503: insert or update on table "marks" violates foreign key constraint "marks_event_tenant_fkey"
DETAIL: Key (event, tenant)=(2, 1) is not present in table "events".

INSERT INTO events VALUES (1, 1, 'z') ON CONFLICT (id, tenant) DO UPDATE SET what = excluded.what RETURNING *;
----
id:integer|tenant:integer|what:text
1|1|z
INSERT 0 1

DELETE FROM tenants WHERE id = 2;
----
ERROR: 23503: update or delete on table "events" violates foreign key constraint "notes_event_tenant_fkey" on table "notes"
DETAIL: Key (id, tenant)=(1, 2) is still referenced from table "notes".

UPDATE notes SET tenant = 1 RETURNING *;
----
event:integer|tenant:integer|body:text
1|1|n
UPDATE 1

INSERT INTO notes VALUES (1, NULL, 'n');
----
ERROR: 23502: null value in column "tenant" of relation "notes" violates not-null constraint
DETAIL: Failing row contains (1, null, n).

# A table stays distributed under other keys.
ALTER TABLE notes ADD PRIMARY KEY (event);
----
ERROR: 0A000: cannot create constraint on "notes"
DETAIL: The primary key of a distributed table has to include the distribution column "tenant".

ALTER TABLE notes ADD PRIMARY KEY (body, tenant);
----
ALTER TABLE

EXPLAIN (COSTS OFF) SELECT * FROM notes WHERE tenant = 1;
----
QUERY PLAN:text
Index Scan using notes_pkey on notes
  Index Cond: (tenant = 1)
  Tablets: 1 of 3
  Runs At: leader of tablet 1007
EXPLAIN

ALTER TABLE notes DROP CONSTRAINT notes_pkey;
----
ALTER TABLE

EXPLAIN (COSTS OFF) SELECT * FROM notes WHERE tenant = 1;
----
QUERY PLAN:text
Index Scan using notes_pkey on notes
  Index Cond: (tenant = 1)
  Tablets: 1 of 3
  Runs At: leader of tablet 1007
EXPLAIN

ALTER TABLE notes DROP COLUMN tenant;
----
ERROR: 0A000: dropping the column that a table is distributed by is not supported

TABLE notes;
----
event:integer|tenant:integer|body:text
1|1|n
SELECT 1

# What is refused.
SELECT create_distributed_table('events', 'id');
----
ERROR: 42P16: table "events" is already distributed

SELECT create_distributed_table('marks', 'missing');
----
ERROR: 42703: column "missing" of relation "marks" does not exist

SELECT create_distributed_table('marks', 'tenant', 'append');
----
ERROR: 0A000: a distribution other than by hash is not supported
HINT: Use SPLIT AT VALUES for ranges of the key.

SELECT create_distributed_table('marks', 'tenant', shard_count => 0);
----
ERROR: 22023: a table can have 1 to 1000 tablets
POSITION: 1

SELECT create_distributed_table('marks', 'tenant', colocate_with => 'marks');
----
ERROR: 22023: relation marks is not distributed

SELECT create_distributed_table('marks');
----
ERROR: 42883: function create_distributed_table(unknown) does not exist
POSITION: 8
HINT: No function matches the given name and argument types. You might need to add explicit type casts.

CREATE TABLE logs (tenant int, day date, line text) PARTITION BY RANGE (day); SELECT create_distributed_table('logs', 'tenant');
----
CREATE TABLE
ERROR: 0A000: distributing a partitioned table by a column that leads none of its keys is not supported
HINT: Its partitions are its shards. Give it a primary key or an index that begins with "tenant".

CREATE TABLE logs (tenant int, day date, PRIMARY KEY (tenant, day)) PARTITION BY RANGE (day); SELECT create_distributed_table('logs', 'tenant');
----
CREATE TABLE
NOTICE: 00000: table "logs" stays sharded by its partitions
DETAIL: A query for one value of "tenant" reads one range of keys in each partition.
create_distributed_table:void
(nothing)
SELECT 1

BEGIN; SELECT create_distributed_table('marks', 'tenant'); ROLLBACK;
----
BEGIN
create_distributed_table:void
(nothing)
SELECT 1
ROLLBACK

EXPLAIN (COSTS OFF) SELECT * FROM marks WHERE tenant = 1;
----
QUERY PLAN:text
Seq Scan on marks
  Storage Filter: (tenant = 1)
  Tablets: 1 of 1
  Runs At: leader of tablet 1000
EXPLAIN

# Only a dump sees the sharding, in the table's comment.
CREATE TABLE readings (device int, at int, PRIMARY KEY ((device) HASH, at DESC)) SPLIT INTO 4 TABLETS; COMMENT ON TABLE readings IS 'Of devices';
----
CREATE TABLE
COMMENT

CREATE INDEX by_time ON readings (at HASH) SPLIT INTO 2 TABLETS; CREATE TABLE words (w text PRIMARY KEY) SPLIT AT VALUES (('it''s'), ('m'));
----
CREATE INDEX
CREATE TABLE

SELECT objoid::regclass, description, pg_get_indexdef('by_time'::regclass) FROM pg_description WHERE objoid > 16000;
----
objoid:regclass|description:text|pg_get_indexdef:text
readings|Of devices|CREATE INDEX by_time ON public.readings USING btree (at)
SELECT 1

SET application_name = pg_dump; SELECT objoid::regclass, description FROM pg_description WHERE objoid > 16000 ORDER BY objoid; SELECT pg_get_indexdef('by_time'::regclass);
----
PARAMETER: application_name = pg_dump
SET
objoid:regclass|description:text
tenants|-- Apus sharding
SELECT create_distributed_table('tenants', 'id', shard_count => 4, colocation => '16384', default_for => 4);
countries|-- Apus sharding
SELECT create_reference_table('countries');
events|-- Apus sharding
SELECT create_distributed_table('events', 'tenant', shard_count => 4, colocation => '16384', default_for => 4);
notes|-- Apus sharding
SELECT create_distributed_table('notes', 'tenant', shard_count => 3, colocation => '16403', default_for => 3);
readings|Of devices
-- Apus sharding
CREATE TABLE readings (PRIMARY KEY (device HASH, at DESC)) SPLIT INTO 4 TABLETS;
CREATE INDEX by_time ON readings (at HASH) SPLIT INTO 2 TABLETS;
words|-- Apus sharding
CREATE TABLE words (PRIMARY KEY (w)) SPLIT AT VALUES (('it''s'), ('m'));
SELECT 6
pg_get_indexdef:text
CREATE INDEX by_time ON public.readings USING btree (at)
SELECT 1

CREATE TABLE restored (device int, at int, w text); COMMENT ON TABLE restored IS E'Of devices\n-- Apus sharding\nCREATE TABLE restored (PRIMARY KEY (device HASH, at DESC)) SPLIT INTO 4 TABLETS;\nCREATE INDEX by_word ON restored (expr) SPLIT AT VALUES ((''m''), (''m''), (''b''));';
----
CREATE TABLE
COMMENT

INSERT INTO restored VALUES (1, 2, 'x'); ALTER TABLE ONLY restored ADD PRIMARY KEY (device, at); CREATE INDEX by_word ON restored (lower(w));
----
INSERT 0 1
ALTER TABLE
CREATE INDEX

CREATE TABLE keyless (n int); COMMENT ON TABLE keyless IS E'-- Apus sharding\nCREATE TABLE keyless () SPLIT INTO 2 TABLETS;';
----
CREATE TABLE
COMMENT

CREATE TABLE spread (n int); COMMENT ON TABLE spread IS E'-- Apus sharding\nSELECT create_distributed_table(''spread'', ''n'', shard_count => 5);';
----
CREATE TABLE
COMMENT

SELECT obj_description(objoid, 'pg_class'), description FROM pg_description WHERE objoid >= 'restored'::regclass ORDER BY objoid;
----
obj_description:text|description:text
Of devices|Of devices
-- Apus sharding
CREATE TABLE restored (PRIMARY KEY (device HASH, at DESC)) SPLIT INTO 4 TABLETS;
CREATE INDEX by_word ON restored (expr) SPLIT AT VALUES (('b'), ('m'));
∅|-- Apus sharding
CREATE TABLE keyless () SPLIT INTO 2 TABLETS;
∅|-- Apus sharding
SELECT create_distributed_table('spread', 'n', shard_count => 5, colocation => '16484', default_for => 5);
SELECT 3

