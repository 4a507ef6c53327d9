# Materialized views: all answers are those of PostgreSQL 15.18.
create table t (a int, b text);
----
CREATE TABLE

insert into t values (1, 'x'), (2, 'y');
----
INSERT 0 2

create materialized view m as select a, upper(b) as b from t;
----
SELECT 2

insert into t values (3, 'z');
----
INSERT 0 1

select * from m order by a;
----
a:integer|b:text
1|X
2|Y
SELECT 2

refresh materialized view m;
----
REFRESH MATERIALIZED VIEW

select * from m order by a;
----
a:integer|b:text
1|X
2|Y
3|Z
SELECT 3

create materialized view if not exists m as select 1 as one;
----
NOTICE: 42P07: relation "m" already exists, skipping
CREATE MATERIALIZED VIEW

create materialized view late (n) as select count(*) from m with no data;
----
CREATE MATERIALIZED VIEW

select * from late;
----
ERROR: 55000: materialized view "late" has not been populated
HINT: Use the REFRESH MATERIALIZED VIEW command.

select relname, relkind, relispopulated from pg_class where relname in ('m', 'late') order by relname;
----
relname:name|relkind:"char"|relispopulated:boolean
late|m|f
m|m|t
SELECT 2

refresh materialized view late;
----
REFRESH MATERIALIZED VIEW

select * from late;
----
n:bigint
3
SELECT 1

refresh materialized view late with no data;
----
REFRESH MATERIALIZED VIEW

select * from late;
----
ERROR: 55000: materialized view "late" has not been populated
HINT: Use the REFRESH MATERIALIZED VIEW command.

create unique index on m (a);
----
CREATE INDEX

refresh materialized view concurrently m;
----
REFRESH MATERIALIZED VIEW

refresh materialized view concurrently late;
----
ERROR: 0A000: CONCURRENTLY cannot be used when the materialized view is not populated

insert into m values (4);
----
ERROR: 42809: cannot change materialized view "m"

update m set a = 1;
----
ERROR: 42809: cannot change materialized view "m"

delete from m;
----
ERROR: 42809: cannot change materialized view "m"

drop table m;
----
ERROR: 42809: "m" is not a table
HINT: Use DROP MATERIALIZED VIEW to remove a materialized view.

drop view m;
----
ERROR: 42809: "m" is not a view
HINT: Use DROP MATERIALIZED VIEW to remove a materialized view.

drop materialized view t;
----
ERROR: 42809: "t" is not a materialized view
HINT: Use DROP TABLE to remove a table.

refresh materialized view t;
----
ERROR: 0A000: "t" is not a materialized view

drop table t;
----
ERROR: 2BP01: cannot drop table t because other objects depend on it
DETAIL: materialized view m depends on table t
materialized view late depends on materialized view m
HINT: Use DROP ... CASCADE to drop the dependent objects too.

alter materialized view m rename to n;
----
ALTER MATERIALIZED VIEW

alter table t rename column b to c;
----
ALTER TABLE

refresh materialized view n;
----
REFRESH MATERIALIZED VIEW

comment on materialized view n is 'rows of a while ago';
----
COMMENT

select matviewname, hasindexes, ispopulated from pg_matviews order by matviewname;
----
matviewname:name|hasindexes:boolean|ispopulated:boolean
late|f|f
n|t|t
SELECT 2

begin;
----
BEGIN
(in a block)

insert into t values (4, 'w');
----
INSERT 0 1
(in a block)

refresh materialized view n;
----
REFRESH MATERIALIZED VIEW
(in a block)

select count(*) from n;
----
count:bigint
4
SELECT 1
(in a block)

rollback;
----
ROLLBACK

select count(*) from n;
----
count:bigint
3
SELECT 1

select table_name from information_schema.tables where table_schema = 'public';
----
table_name:name
t
SELECT 1

drop table t cascade;
----
NOTICE: 00000: drop cascades to 2 other objects
DETAIL: drop cascades to materialized view n
drop cascades to materialized view late
DROP TABLE

