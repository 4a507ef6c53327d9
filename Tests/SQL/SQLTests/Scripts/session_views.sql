# What a session has open.
BEGIN;
----
BEGIN
(in a block)

DECLARE first CURSOR FOR SELECT 1;
----
DECLARE CURSOR
(in a block)

DECLARE second SCROLL CURSOR WITH HOLD FOR SELECT 2;
----
DECLARE CURSOR
(in a block)

SELECT name, is_holdable, is_binary, is_scrollable, creation_time IS NOT NULL AS has_time FROM pg_cursors WHERE name <> '' ORDER BY name;
----
name:text|is_holdable:boolean|is_binary:boolean|is_scrollable:boolean|has_time:boolean
first|f|f|f|t
second|t|f|t|t
SELECT 2
(in a block)

CLOSE first;
----
CLOSE CURSOR
(in a block)

COMMIT;
----
COMMIT

SELECT name, is_holdable FROM pg_cursors WHERE name <> '';
----
name:text|is_holdable:boolean
second|t
SELECT 1

PREPARE find (int, text) AS SELECT $1, $2;
----
PREPARE

PREPARE plain AS SELECT 1;
----
PREPARE

SELECT name, parameter_types, from_sql, prepare_time IS NOT NULL AS has_time FROM pg_prepared_statements ORDER BY name;
----
name:text|parameter_types:regtype[]|from_sql:boolean|has_time:boolean
find|{integer,text}|t|t
plain|{}|t|t
SELECT 2

DEALLOCATE find;
----
DEALLOCATE

SELECT count(*) FROM pg_prepared_statements;
----
count:bigint
1
SELECT 1

# A sequence is a table of one row.
CREATE SEQUENCE s CACHE 1;
----
CREATE SEQUENCE

SELECT last_value, is_called FROM s;
----
last_value:bigint|is_called:boolean
1|f
SELECT 1

SELECT nextval('s'), nextval('s');
----
nextval:bigint|nextval:bigint
1|2
SELECT 1

SELECT s.last_value, x.is_called FROM s, s AS x;
----
last_value:bigint|is_called:boolean
2|t
SELECT 1

SELECT pg_sequence_last_value('s');
----
pg_sequence_last_value:bigint
2
SELECT 1

SELECT setval('s', 10);
----
setval:bigint
10
SELECT 1

ALTER SEQUENCE s MAXVALUE 5;
----
ERROR: 22023: RESTART value (10) cannot be greater than MAXVALUE (5)

SELECT nextval('s');
----
nextval:bigint
11
SELECT 1

ALTER SEQUENCE s MAXVALUE 5;
----
ERROR: 22023: RESTART value (11) cannot be greater than MAXVALUE (5)

ALTER SEQUENCE s MINVALUE 11 MAXVALUE 20 START 11;
----
ALTER SEQUENCE

ALTER SEQUENCE s MAXVALUE 5 RESTART 1;
----
ERROR: 22023: MINVALUE (11) must be less than MAXVALUE (5)

SELECT nextval('s');
----
nextval:bigint
12
SELECT 1

