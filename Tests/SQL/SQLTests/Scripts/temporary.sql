# Temporary tables: all answers are those of PostgreSQL 15.18.
create table t (a int);
----
CREATE TABLE

insert into t values (1);
----
INSERT 0 1

create temp table t (b int);
----
CREATE TABLE

select * from t;
----
b:integer
SELECT 0

insert into t values (5), (6);
----
INSERT 0 2

select * from t order by b;
----
b:integer
5
6
SELECT 2

select * from public.t;
----
a:integer
1
SELECT 1

select * from pg_temp.t order by b;
----
b:integer
5
6
SELECT 2

create index on t (b);
----
CREATE INDEX

create temporary table u as select b * 2 as c from t;
----
SELECT 2

select c from u order by c;
----
c:integer
10
12
SELECT 2

create table v (x int);
----
CREATE TABLE

select relname, relpersistence from pg_class where relname in ('t', 'u', 'v') order by 1, 2;
----
relname:name|relpersistence:"char"
t|p
t|t
u|t
v|p
SELECT 4

select current_schema(), 't'::regclass, 'public.t'::regclass;
----
current_schema:name|regclass:regclass|regclass:regclass
public|t|public.t
SELECT 1

begin;
----
BEGIN
(in a block)

create temp table gone (a int) on commit drop;
----
CREATE TABLE
(in a block)

insert into gone values (1);
----
INSERT 0 1
(in a block)

select * from gone;
----
a:integer
1
SELECT 1
(in a block)

commit;
----
COMMIT

select * from gone;
----
ERROR: 42P01: relation "gone" does not exist
POSITION: 15

create temp table gone (a int) on commit drop;
----
CREATE TABLE

select * from gone;
----
ERROR: 42P01: relation "gone" does not exist
POSITION: 15

create temp table public.x (a int);
----
ERROR: 42P16: cannot create temporary relation in non-temporary schema
POSITION: 19

drop table t;
----
DROP TABLE

select * from t;
----
a:integer
1
SELECT 1

discard temp;
----
DISCARD TEMP

select * from u;
----
ERROR: 42P01: relation "u" does not exist
POSITION: 15

create temp table if not exists u (a int);
----
CREATE TABLE

create temp table if not exists u (a int);
----
NOTICE: 42P07: relation "u" already exists, skipping
CREATE TABLE

drop table t, u, v;
----
DROP TABLE

create temp table tt (a int primary key, x text);
----
CREATE TABLE

create view tv as select * from tt;
----
NOTICE: 00000: view "tv" will be a temporary view
CREATE VIEW

create table perm (a int references tt);
----
ERROR: 42P16: constraints on permanent tables may reference only permanent tables

create table perm (a int primary key);
----
CREATE TABLE

create temp table own (a int references perm);
----
ERROR: 42P16: constraints on temporary tables may reference only temporary tables

create temp view tw as select 1 as a;
----
CREATE VIEW

create temp sequence ts;
----
CREATE SEQUENCE

select nextval('ts'), a from tw;
----
nextval:bigint|a:integer
1|1
SELECT 1

select relname, relpersistence, relnamespace::regnamespace::text like 'pg_temp_%' from pg_class where relname in ('tt', 'tv', 'tw', 'ts', 'tt_pkey') order by 1;
----
relname:name|relpersistence:"char"|?column?:boolean
ts|t|t
tt|t|t
tt_pkey|t|t
tv|t|t
tw|t|t
SELECT 5

select current_schemas(true)::text like '{pg_temp_%,pg_catalog,public}', current_schemas(false), pg_my_temp_schema() <> 0;
----
?column?:boolean|current_schemas:name[]|?column?:boolean
t|{public}|t
SELECT 1

drop table tt;
----
ERROR: 2BP01: cannot drop table tt because other objects depend on it
DETAIL: view tv depends on table tt
HINT: Use DROP ... CASCADE to drop the dependent objects too.

drop table tt cascade;
----
NOTICE: 00000: drop cascades to view tv
DROP TABLE

create temp table s (id serial primary key, u text unique);
----
CREATE TABLE

insert into s (u) values ('a') returning *;
----
id:integer|u:text
1|a
INSERT 0 1

alter table s rename to s2;
----
ALTER TABLE

alter table s2 set schema public;
----
ERROR: 0A000: cannot move objects into or out of temporary schemas

select * from pg_temp_99.x;
----
ERROR: 42P01: relation "pg_temp_99.x" does not exist
POSITION: 15

create table pg_temp_99.x (a int);
----
ERROR: 3F000: schema "pg_temp_99" does not exist
POSITION: 14

comment on table s2 is 'x';
----
COMMENT

discard all;
----
DISCARD ALL

select * from s2;
----
ERROR: 42P01: relation "s2" does not exist
POSITION: 15

drop table perm;
----
DROP TABLE

# What a savepoint took back is not dropped at the commit, nor is what has its name by then.
begin;
----
BEGIN
(in a block)

savepoint a;
----
SAVEPOINT
(in a block)

create temp table again (a int) on commit drop;
----
CREATE TABLE
(in a block)

rollback to a;
----
ROLLBACK
(in a block)

create temp table again (b int);
----
CREATE TABLE
(in a block)

insert into again values (1);
----
INSERT 0 1
(in a block)

commit;
----
COMMIT

select * from again;
----
b:integer
1
SELECT 1

drop table again;
----
DROP TABLE

