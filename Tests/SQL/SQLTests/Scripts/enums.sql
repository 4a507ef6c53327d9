# Types that are lists of labels: all answers are those of PostgreSQL 15.18.
create type mood as enum ('sad', 'ok', 'happy');
----
CREATE TYPE

create type mood as enum ('a');
----
ERROR: 42710: type "mood" already exists

# PostgreSQL's DETAIL also has the number that the type would have had.
create type twice as enum ('a', 'b', 'a');
----
ERROR: 23505: duplicate key value violates unique constraint "pg_enum_typid_label_index"
DETAIL: Key (enumlabel)=(a) already exists.

create type nothing as enum ();
----
CREATE TYPE

create table people (id int primary key, name text, m mood default 'ok', past mood[]);
----
CREATE TABLE

insert into people values (1, 'Ada', 'happy', '{sad,ok}'), (2, 'Bo', 'sad', null), (3, 'Cy', null, '{}');
----
INSERT 0 3

insert into people (id, name) values (4, 'Di');
----
INSERT 0 1

insert into people values (5, 'Ed', 'angry');
----
ERROR: 22P02: invalid input value for enum mood: "angry"
POSITION: 37

insert into people values (5, 'Ed', 'ok'::text);
----
ERROR: 42804: column "m" is of type mood but expression is of type text
POSITION: 37
HINT: You will need to rewrite or cast the expression.

select id, m::text, past::text, pg_typeof(m), pg_typeof(past) from people order by m, id;
----
id:integer|m:text|past:text|pg_typeof:regtype|pg_typeof:regtype
1|happy|{sad,ok}|mood|mood[]
4|ok|∅|mood|mood[]
2|sad|∅|mood|mood[]
3|∅|{}|mood|mood[]
SELECT 4

select id from people where m > 'sad' order by id;
----
id:integer
1
4
SELECT 2

select id from people where m = 'ok' or m::text like 'h%' order by id;
----
id:integer
1
4
SELECT 2

select id from people where m in ('sad', 'ok') order by id;
----
id:integer
2
4
SELECT 2

select id from people where 'sad' = any (past);
----
id:integer
1
SELECT 1

select id from people where m = 'blue';
----
ERROR: 22P02: invalid input value for enum mood: "blue"
POSITION: 33

select id from people where m = 1;
----
ERROR: 42883: operator does not exist: mood = integer
POSITION: 31
HINT: No operator matches the given name and argument types. You might need to add explicit type casts.

select min(m)::text, max(m)::text, count(distinct m) from people;
----
min:text|max:text|count:bigint
sad|happy|3
SELECT 1

select m::text, count(*) from people group by m order by m desc nulls last;
----
m:text|count:bigint
sad|1
ok|1
happy|1
∅|1
SELECT 4

select enum_first(null::mood)::text, enum_last(null::mood)::text, enum_range(null::mood)::text, enum_range('ok'::mood, null)::text;
----
enum_first:text|enum_last:text|enum_range:text|enum_range:text
sad|happy|{sad,ok,happy}|{ok,happy}
SELECT 1

select 'ok'::mood < 'happy'::mood, greatest('ok'::mood, 'sad')::text, coalesce(null, 'ok'::mood)::text;
----
?column?:boolean|greatest:text|coalesce:text
t|ok|ok
SELECT 1

select 'ok'::mood::int;
----
ERROR: 42846: cannot cast type mood to integer
POSITION: 18

select 'OK'::mood;
----
ERROR: 22P02: invalid input value for enum mood: "OK"
POSITION: 8

alter type mood add value 'angry' before 'sad';
----
ALTER TYPE

alter type mood add value 'fine' after 'ok';
----
ALTER TYPE

alter type mood add value 'thrilled';
----
ALTER TYPE

alter type mood add value 'ok';
----
ERROR: 42710: enum label "ok" already exists

alter type mood add value if not exists 'ok';
----
NOTICE: 42710: enum label "ok" already exists, skipping
ALTER TYPE

alter type mood add value 'x' before 'y';
----
ERROR: 22023: "y" is not an existing enum label

alter type mood rename value 'ok' to 'okay';
----
ALTER TYPE

alter type mood rename value 'nope' to 'okay';
----
ERROR: 22023: "nope" is not an existing enum label

select enum_range(null::mood)::text;
----
enum_range:text
{angry,sad,okay,fine,happy,thrilled}
SELECT 1

select id, m::text from people order by m, id;
----
id:integer|m:text
1|happy
4|okay
2|sad
3|∅
SELECT 4

select enumlabel from pg_enum where enumtypid = 'mood'::regtype order by enumsortorder;
----
enumlabel:name
angry
sad
okay
fine
happy
thrilled
SELECT 6

select typname, typtype, typcategory, typlen, typbyval, typalign, typstorage, typinput, typoutput from pg_type where typname in ('mood', '_mood') order by typname;
----
typname:name|typtype:"char"|typcategory:"char"|typlen:smallint|typbyval:boolean|typalign:"char"|typstorage:"char"|typinput:regproc|typoutput:regproc
_mood|b|A|-1|f|i|x|array_in|array_out
mood|e|E|4|t|i|p|enum_in|enum_out
SELECT 2

select format_type(atttypid, atttypmod), atthasdef from pg_attribute where attrelid = 'people'::regclass and attnum > 0 order by attnum;
----
format_type:text|atthasdef:boolean
integer|f
text|f
mood|t
mood[]|f
SELECT 4

select pg_get_expr(adbin, adrelid) from pg_attrdef where adrelid = 'people'::regclass;
----
pg_get_expr:text
'okay'::mood
SELECT 1

select column_name, data_type, udt_schema, udt_name, column_default from information_schema.columns where table_name = 'people' order by ordinal_position;
----
column_name:name|data_type:character varying|udt_schema:name|udt_name:name|column_default:character varying
id|integer|pg_catalog|int4|∅
name|text|pg_catalog|text|∅
m|USER-DEFINED|public|mood|'okay'::mood
past|ARRAY|public|_mood|∅
SELECT 4

create index on people (m);
----
CREATE INDEX

create unique index on people (m, id) where m <> 'sad';
----
CREATE INDEX

select pg_get_indexdef('people_m_id_idx'::regclass);
----
pg_get_indexdef:text
CREATE UNIQUE INDEX people_m_id_idx ON public.people USING btree (m, id) WHERE (m <> 'sad'::mood)
SELECT 1

alter table people add constraint calm check (m in ('sad', 'okay', 'happy'));
----
ALTER TABLE

select pg_get_constraintdef(oid) from pg_constraint where conname = 'calm';
----
pg_get_constraintdef:text
CHECK ((m = ANY (ARRAY['sad'::mood, 'okay'::mood, 'happy'::mood])))
SELECT 1

insert into people values (6, 'Flo', 'angry');
----
ERROR: 23514: new row for relation "people" violates check constraint "calm"
DETAIL: Failing row contains (6, Flo, angry, null).

create view happy as select id, m from people where m = 'happy'::mood;
----
CREATE VIEW

select id, m::text from happy;
----
id:integer|m:text
1|happy
SELECT 1

create table by_mood (m mood primary key, n int);
----
CREATE TABLE

insert into by_mood values ('happy', 3), ('angry', 1), ('okay', 2);
----
INSERT 0 3

select m::text, n from by_mood order by m;
----
m:text|n:integer
angry|1
happy|3
okay|2
SELECT 3

select n from by_mood where m = 'okay';
----
n:integer
2
SELECT 1

select to_json(m), json_build_object('m', m) from by_mood order by m;
----
to_json:json|json_build_object:json
"angry"|{"m" : "angry"}
"okay"|{"m" : "okay"}
"happy"|{"m" : "happy"}
SELECT 3

alter table by_mood add column t text default 'sad';
----
ALTER TABLE

alter table by_mood alter column t drop default;
----
ALTER TABLE

alter table by_mood alter column t type mood using t::mood;
----
ALTER TABLE

select t::text from by_mood where n = 1;
----
t:text
sad
SELECT 1

drop type mood;
----
ERROR: 2BP01: cannot drop type mood because other objects depend on it
DETAIL: column past of table people depends on type mood[]
column m of table people depends on type mood
view happy depends on type mood
column t of table by_mood depends on type mood
column m of table by_mood depends on type mood
HINT: Use DROP ... CASCADE to drop the dependent objects too.

drop type nothing;
----
DROP TYPE

drop type if exists nothing;
----
NOTICE: 00000: type "nothing" does not exist, skipping
DROP TYPE

drop type nothing;
----
ERROR: 42704: type "nothing" does not exist

create schema other;
----
CREATE SCHEMA

create type other.colour as enum ('red', 'green');
----
CREATE TYPE

create table other.cars (c other.colour);
----
CREATE TABLE

insert into other.cars values ('red'), ('blue');
----
ERROR: 22P02: invalid input value for enum other.colour: "blue"
POSITION: 41

select format_type(atttypid, atttypmod) from pg_attribute where attrelid = 'other.cars'::regclass and attnum > 0;
----
format_type:text
other.colour
SELECT 1

select 'red'::colour;
----
ERROR: 42704: type "colour" does not exist
POSITION: 15

select 'red'::other.colour::text;
----
text:text
red
SELECT 1

alter type other.colour rename to color;
----
ALTER TYPE

alter type other.color set schema public;
----
ALTER TYPE

comment on type color is 'of a car';
----
COMMENT

select obj_description('color'::regtype, 'pg_type'), format_type('color'::regtype, null), 'color[]'::regtype;
----
obj_description:text|format_type:text|regtype:regtype
of a car|color|color[]
SELECT 1

drop schema other cascade;
----
NOTICE: 00000: drop cascades to table other.cars
DROP SCHEMA

drop type color;
----
DROP TYPE

select 'red'::color;
----
ERROR: 42704: type "color" does not exist
POSITION: 15

create table mood_log (mood text);
----
CREATE TABLE

drop view happy;
----
DROP VIEW

drop table people, by_mood;
----
DROP TABLE

drop type mood;
----
DROP TYPE

# The detail of an error has labels, and leaves a text alone that looks like the number of one.
create type suit as enum ('clubs', 'hearts');
----
CREATE TYPE

create table cards (s suit, note text, primary key (s, note));
----
CREATE TABLE

create table hands (held suit, note text, constraint dealt foreign key (held, note) references cards);
----
CREATE TABLE

insert into hands values ('hearts', '#65536');
----
ERROR: 23503: insert or update on table "hands" violates foreign key constraint "dealt"
DETAIL: Key (held, note)=(hearts, #65536) is not present in table "cards".

