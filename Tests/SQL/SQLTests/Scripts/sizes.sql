# How much room relations take. Each row of a table or an index has 100 bytes here.
CREATE TABLE sized (id int PRIMARY KEY, body text UNIQUE); INSERT INTO sized VALUES (1, 'a'), (2, 'b'), (3, 'c');
----
CREATE TABLE
INSERT 0 3

SELECT pg_relation_size('sized'), pg_table_size('sized'::regclass), pg_indexes_size('sized'), pg_total_relation_size('sized'), pg_relation_size('sized', 'main');
----
pg_relation_size:bigint|pg_table_size:bigint|pg_indexes_size:bigint|pg_total_relation_size:bigint|pg_relation_size:bigint
300|300|300|600|300
SELECT 1

# For each row, as `\dt+` and `\di+` ask. The index of the primary key is the table itself.
SELECT relname, pg_size_pretty(pg_table_size(oid)), pg_relation_filenode(oid) = relfilenode FROM pg_class WHERE relnamespace = 2200 ORDER BY relname;
----
relname:name|pg_size_pretty:text|?column?:boolean
sized|300 bytes|t
sized_body_key|300 bytes|t
sized_pkey|0 bytes|t
SELECT 3

SELECT sum(pg_total_relation_size(oid)) FROM pg_class WHERE relkind IN ('r', 'v') AND relnamespace = 2200;
----
sum:numeric
600
SELECT 1

SELECT pg_database_size('apus'), pg_database_size(current_database()), pg_tablespace_size('pg_default'), pg_tablespace_size(1663::oid);
----
pg_database_size:bigint|pg_database_size:bigint|pg_tablespace_size:bigint|pg_tablespace_size:bigint
600|600|600|600
SELECT 1

SELECT datname, pg_size_pretty(pg_database_size(datname)), pg_database_size(oid) FROM pg_database WHERE datname = 'apus';
----
datname:name|pg_size_pretty:text|pg_database_size:bigint
apus|600 bytes|600
SELECT 1

# What is not there, and what takes no room.
SELECT pg_table_size(1::oid), pg_table_size('pg_class'), pg_relation_filenode('pg_views'), pg_table_size(NULL);
----
pg_table_size:bigint|pg_table_size:bigint|pg_relation_filenode:oid|pg_table_size:bigint
∅|0|∅|∅
SELECT 1

SELECT pg_table_size('nothing');
----
ERROR: 42P01: relation "nothing" does not exist
POSITION: 22

SELECT pg_database_size('nothing');
----
ERROR: 3D000: database "nothing" does not exist

SELECT pg_tablespace_size('nothing');
----
ERROR: 42704: tablespace "nothing" does not exist

SELECT pg_relation_size('sized', 'fsm'), pg_relation_size('sized', NULL);
----
pg_relation_size:bigint|pg_relation_size:bigint
0|∅
SELECT 1

SELECT pg_relation_size('sized', 'other');
----
ERROR: 22023: invalid fork name
HINT: Valid fork names are "main", "fsm", "vm", and "init".

