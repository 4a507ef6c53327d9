# Primary keys that are judged later: all answers are those of PostgreSQL 15.18.
create table places (id int primary key deferrable initially deferred, name text);
----
CREATE TABLE

insert into places values (1, 'a'), (2, 'b'), (3, 'c');
----
INSERT 0 3

update places set id = id + 1;
----
UPDATE 3

begin; update places set id = 2 where name = 'b';
----
BEGIN
UPDATE 1
(in a block)

select count(*) from places where id = 2;
----
count:bigint
2
SELECT 1
(in a block)

update places set id = 3 where name = 'a'; commit;
----
UPDATE 1
COMMIT

select * from places order by name;
----
id:integer|name:text
3|a
2|b
4|c
SELECT 3

begin; insert into places values (2, 'd'); commit;
----
BEGIN
INSERT 0 1
ERROR: 23505: duplicate key value violates unique constraint "places_pkey"
DETAIL: Key (id)=(2) already exists.

begin; insert into places values (2, 'd'); set constraints places_pkey immediate;
----
BEGIN
INSERT 0 1
ERROR: 23505: duplicate key value violates unique constraint "places_pkey"
DETAIL: Key (id)=(2) already exists.
(in a failed block)

rollback;
----
ROLLBACK

insert into places values (null, 'e');
----
ERROR: 23502: null value in column "id" of relation "places" violates not-null constraint
DETAIL: Failing row contains (null, e).

insert into places values (2, 'e') on conflict (id) do nothing;
----
ERROR: 55000: ON CONFLICT does not support deferrable unique constraints/exclusion constraints as arbiters

select conname, contype, condeferrable, condeferred, pg_get_constraintdef(oid) from pg_constraint where conrelid = 'places'::regclass;
----
conname:name|contype:"char"|condeferrable:boolean|condeferred:boolean|pg_get_constraintdef:text
places_pkey|p|t|t|PRIMARY KEY (id) DEFERRABLE INITIALLY DEFERRED
SELECT 1

select indisprimary, indisunique, indimmediate from pg_index where indrelid = 'places'::regclass;
----
indisprimary:boolean|indisunique:boolean|indimmediate:boolean
t|t|f
SELECT 1

create table refers (place int references places);
----
ERROR: 55000: cannot use a deferrable primary key for referenced table "places"

alter table places add primary key (name);
----
ERROR: 42P16: multiple primary keys for table "places" are not allowed

alter table places alter id drop not null;
----
ERROR: 42P16: column "id" is in a primary key

alter table places drop constraint places_pkey;
----
ALTER TABLE

alter table places add constraint named primary key (id, name) deferrable;
----
ALTER TABLE

begin; set constraints named deferred; insert into places values (2, 'b'); delete from places where name = 'b'; commit;
----
BEGIN
SET CONSTRAINTS
INSERT 0 1
DELETE 2
COMMIT

insert into places values (3, 'a');
----
ERROR: 23505: duplicate key value violates unique constraint "named"
DETAIL: Key (id, name)=(3, a) already exists.

create table copied (like places including indexes);
----
CREATE TABLE

select pg_get_constraintdef(oid) from pg_constraint where conrelid = 'copied'::regclass;
----
pg_get_constraintdef:text
PRIMARY KEY (id, name) DEFERRABLE
SELECT 1

create table twice (a int primary key deferrable, b int primary key);
----
ERROR: 42P16: multiple primary keys for table "twice" are not allowed
POSITION: 57

drop table places, copied;
----
DROP TABLE

