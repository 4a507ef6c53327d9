# A ctid names a row, but no page.
CREATE TABLE seeds (id int PRIMARY KEY, n int); INSERT INTO seeds SELECT g, 0 FROM generate_series(1, 9) g; CREATE VIEW versions AS SELECT id, ctid AS place, xmin::text::bigint AS version FROM seeds;
----
CREATE TABLE
INSERT 0 9
CREATE VIEW

SELECT count(*) FROM seeds WHERE ctid BETWEEN '(0,0)'::tid AND '(4294967295,0)' AND ctid > '(0,0)';
----
count:bigint
9
SELECT 1

SELECT count(*) FROM seeds WHERE ctid > (SELECT place FROM versions WHERE id = 4);
----
count:bigint
5
SELECT 1

SELECT count(*) FROM seeds WHERE ctid < '(70,0)';
----
ERROR: 0A000: ctid as the page and place of a row is not supported
HINT: Tables have no pages, and ctid is a text. Name rows, and ranges of rows, by their primary key.

SELECT id FROM versions WHERE '(0,1)'::tid = place;
----
ERROR: 0A000: ctid as the page and place of a row is not supported
HINT: Tables have no pages, and ctid is a text. Name rows, and ranges of rows, by their primary key.

DELETE FROM seeds WHERE ctid IN ('(0,1)', '(0,2)');
----
ERROR: 0A000: ctid as the page and place of a row is not supported
HINT: Tables have no pages, and ctid is a text. Name rows, and ranges of rows, by their primary key.

DELETE FROM seeds WHERE ctid = ANY ('{"(0,1)"}');
----
ERROR: 0A000: ctid as the page and place of a row is not supported
HINT: Tables have no pages, and ctid is a text. Name rows, and ranges of rows, by their primary key.

DELETE FROM seeds WHERE ctid IN (SELECT '(0,1)'::tid);
----
ERROR: 0A000: ctid as the page and place of a row is not supported
HINT: Tables have no pages, and ctid is a text. Name rows, and ranges of rows, by their primary key.

UPDATE seeds SET n = 1 FROM (VALUES ('(0,1)'::tid)) v (place) WHERE seeds.ctid = v.place;
----
ERROR: 0A000: ctid as the page and place of a row is not supported
HINT: Tables have no pages, and ctid is a text. Name rows, and ranges of rows, by their primary key.

PREPARE change AS UPDATE seeds SET n = 1 WHERE ctid = $1; EXECUTE change ('(0,1)');
----
PREPARE
ERROR: 0A000: ctid as the page and place of a row is not supported
HINT: Tables have no pages, and ctid is a text. Name rows, and ranges of rows, by their primary key.

DO $$ BEGIN EXECUTE 'UPDATE seeds SET n = 2 WHERE ctid = $1' USING (SELECT min(ctid) FROM seeds); END $$; SELECT id FROM seeds WHERE n > 0;
----
DO
id:integer
1
SELECT 1

SELECT (ctid::text::point)[0] FROM seeds;
----
ERROR: 0A000: ctid as the page and place of a row is not supported
POSITION: 19
HINT: Tables have no pages, and ctid is a text. Name rows, and ranges of rows, by their primary key.

SELECT pg_typeof(ctid) FROM seeds;
----
ERROR: 0A000: ctid as the page and place of a row is not supported
POSITION: 8
HINT: Tables have no pages, and ctid is a text. Name rows, and ranges of rows, by their primary key.

COPY (SELECT id, ctid FROM seeds) TO STDOUT (FORMAT binary);
----
ERROR: 0A000: ctid as the page and place of a row is not supported
HINT: Tables have no pages, and ctid is a text. Name rows, and ranges of rows, by their primary key.

# An xmin tells versions apart, but names no transaction.
UPDATE seeds s SET n = 3 FROM versions v WHERE v.id = s.id AND s.xmin::text::bigint = version AND version > 0;
----
UPDATE 9

SELECT id FROM seeds WHERE xmin::text::bigint % 4294967296 >= 700;
----
ERROR: 0A000: the order of xmin is not supported
POSITION: 28
HINT: xmin tells whether a row has changed, not when. Follow changes by a replication slot or a column with a time.

SELECT id FROM seeds WHERE xmin::text::bigint - 700 > 0;
----
ERROR: 0A000: the order of xmin is not supported
POSITION: 28
HINT: xmin tells whether a row has changed, not when. Follow changes by a replication slot or a column with a time.

SELECT id FROM seeds WHERE xmin::text::bigint + -700 > 0;
----
ERROR: 0A000: the order of xmin is not supported
POSITION: 28
HINT: xmin tells whether a row has changed, not when. Follow changes by a replication slot or a column with a time.

SELECT id FROM (SELECT id, (xmin::text::bigint + -700)::numeric AS x FROM seeds) s WHERE x > 0;
----
ERROR: 0A000: the order of xmin is not supported
POSITION: 90
HINT: xmin tells whether a row has changed, not when. Follow changes by a replication slot or a column with a time.

SELECT id FROM seeds WHERE mod(xmin::text::bigint, 700) > 0;
----
ERROR: 0A000: the order of xmin is not supported
POSITION: 28
HINT: xmin tells whether a row has changed, not when. Follow changes by a replication slot or a column with a time.

SELECT max(version) FROM versions;
----
ERROR: 0A000: the order of xmin is not supported
POSITION: 12
HINT: xmin tells whether a row has changed, not when. Follow changes by a replication slot or a column with a time.

WITH v AS (SELECT xmin::text::bigint AS x FROM seeds UNION ALL SELECT 7) SELECT * FROM v ORDER BY 1;
----
ERROR: 0A000: the order of xmin is not supported
POSITION: 81
HINT: xmin tells whether a row has changed, not when. Follow changes by a replication slot or a column with a time.

SELECT id FROM seeds WHERE xmin = pg_current_xact_id()::xid;
----
ERROR: 0A000: comparing xmin with the id of a transaction is not supported
POSITION: 28
HINT: xmin tells whether a row has changed, not when. Follow changes by a replication slot or a column with a time.

SELECT count(*) FROM seeds GROUP BY xmin::text;
----
ERROR: 0A000: grouping rows by xmin is not supported
POSITION: 37
HINT: xmin tells whether a row has changed, not when. Follow changes by a replication slot or a column with a time.

# The xmin of a system catalog may be sorted, but a comparison would lose rows.
SELECT count(*) > 0 FROM (SELECT xmin::text::bigint AS x FROM pg_class ORDER BY 1) c;
----
?column?:boolean
t
SELECT 1

SELECT count(*) FROM (SELECT xmin::text::bigint AS x FROM pg_class) c WHERE x > 700;
----
ERROR: 0A000: the order of xmin is not supported
POSITION: 77
HINT: xmin tells whether a row has changed, not when. Follow changes by a replication slot or a column with a time.

WITH c AS (SELECT xmin::text::bigint AS x FROM pg_class UNION ALL SELECT xmin::text::bigint FROM seeds) SELECT max(x) FROM c;
----
ERROR: 0A000: the order of xmin is not supported
POSITION: 116
HINT: xmin tells whether a row has changed, not when. Follow changes by a replication slot or a column with a time.

# A subquery reads the `tableoid` of an outer table.
CREATE TABLE outer_rows AS SELECT 1 AS k;
----
SELECT 1

SELECT (SELECT h.tableoid::regclass), (SELECT g.tableoid) IS NULL AS absent FROM outer_rows h LEFT JOIN outer_rows g ON false;
----
tableoid:regclass|absent:boolean
outer_rows|t
SELECT 1

SELECT (SELECT h.tableoid FROM (SELECT 1) h) FROM outer_rows h;
----
ERROR: 42703: column h.tableoid does not exist
POSITION: 16

