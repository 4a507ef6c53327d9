# Deferrable UNIQUE constraints: all answers are those of PostgreSQL 15.18.
create table places (id int primary key, n int unique deferrable initially deferred, m int, constraint m_once unique (m) deferrable);
----
CREATE TABLE

insert into places values (1, 1, 1), (2, 2, 2), (3, 3, 3);
----
INSERT 0 3

update places set n = n + 1, m = m + 1;
----
UPDATE 3

select * from places order by id;
----
id:integer|n:integer|m:integer
1|2|2
2|3|3
3|4|4
SELECT 3

begin;
----
BEGIN
(in a block)

update places set n = 3 where id = 1;
----
UPDATE 1
(in a block)

select id from places where n = 3 order by id;
----
id:integer
1
2
SELECT 2
(in a block)

update places set n = 2 where id = 2;
----
UPDATE 1
(in a block)

commit;
----
COMMIT

select * from places order by id;
----
id:integer|n:integer|m:integer
1|3|2
2|2|3
3|4|4
SELECT 3

begin;
----
BEGIN
(in a block)

update places set n = 2 where id = 1;
----
UPDATE 1
(in a block)

commit;
----
ERROR: 23505: duplicate key value violates unique constraint "places_n_key"
DETAIL: Key (n)=(2) already exists.

select n from places where id = 1;
----
n:integer
3
SELECT 1

insert into places values (4, 2, 9);
----
ERROR: 23505: duplicate key value violates unique constraint "places_n_key"
DETAIL: Key (n)=(2) already exists.

insert into places values (4, 9, 2);
----
ERROR: 23505: duplicate key value violates unique constraint "m_once"
DETAIL: Key (m)=(2) already exists.

begin;
----
BEGIN
(in a block)

insert into places values (4, 2, 9);
----
INSERT 0 1
(in a block)

set constraints all immediate;
----
ERROR: 23505: duplicate key value violates unique constraint "places_n_key"
DETAIL: Key (n)=(2) already exists.
(in a failed block)

rollback;
----
ROLLBACK

begin;
----
BEGIN
(in a block)

set constraints m_once deferred;
----
SET CONSTRAINTS
(in a block)

update places set m = 3 where id = 1;
----
UPDATE 1
(in a block)

update places set m = 2 where id = 2;
----
UPDATE 1
(in a block)

set constraints m_once immediate;
----
SET CONSTRAINTS
(in a block)

commit;
----
COMMIT

select * from places order by id;
----
id:integer|n:integer|m:integer
1|3|3
2|2|2
3|4|4
SELECT 3

begin;
----
BEGIN
(in a block)

savepoint a;
----
SAVEPOINT
(in a block)

insert into places values (5, 2, 50);
----
INSERT 0 1
(in a block)

rollback to a;
----
ROLLBACK
(in a block)

insert into places values (6, 60, 60);
----
INSERT 0 1
(in a block)

delete from places where id = 6;
----
DELETE 1
(in a block)

insert into places values (7, 60, 70);
----
INSERT 0 1
(in a block)

insert into places values (8, null, 80), (9, null, 90);
----
INSERT 0 2
(in a block)

commit;
----
COMMIT

select * from places order by id;
----
id:integer|n:integer|m:integer
1|3|3
2|2|2
3|4|4
7|60|70
8|∅|80
9|∅|90
SELECT 6

insert into places values (10, 60, 1) on conflict (n) do nothing;
----
ERROR: 55000: ON CONFLICT does not support deferrable unique constraints/exclusion constraints as arbiters

insert into places values (10, 60, 1) on conflict do nothing;
----
ERROR: 55000: ON CONFLICT does not support deferrable unique constraints/exclusion constraints as arbiters

create table refers (n int references places (n));
----
ERROR: 55000: cannot use a deferrable unique constraint for referenced table "places"
POSITION: 28

select conname, condeferrable, condeferred, pg_get_constraintdef(oid) from pg_constraint where conrelid = 'places'::regclass order by 1;
----
conname:name|condeferrable:boolean|condeferred:boolean|pg_get_constraintdef:text
m_once|t|f|UNIQUE (m) DEFERRABLE
places_n_key|t|t|UNIQUE (n) DEFERRABLE INITIALLY DEFERRED
places_pkey|f|f|PRIMARY KEY (id)
SELECT 3

alter table places add constraint pair unique (n, m) deferrable initially deferred;
----
ALTER TABLE

alter table places drop constraint pair;
----
ALTER TABLE

drop table places;
----
DROP TABLE

# A duplicate that goes away again leaves the other row's entry where it is.
create table moved (id int primary key, n int unique deferrable initially deferred);
----
CREATE TABLE

insert into moved values (1, 1);
----
INSERT 0 1

begin; insert into moved values (2, 1); update moved set n = 2 where id = 2; commit;
----
BEGIN
INSERT 0 1
UPDATE 1
COMMIT

select id from moved where n = 1;
----
id:integer
1
SELECT 1

insert into moved values (3, 1);
----
ERROR: 23505: duplicate key value violates unique constraint "moved_n_key"
DETAIL: Key (n)=(1) already exists.

begin; insert into moved values (4, 1), (5, 1); delete from moved where id in (4, 5); commit;
----
BEGIN
INSERT 0 2
DELETE 2
COMMIT

select id, n from moved where n < 9 order by n;
----
id:integer|n:integer
1|1
2|2
SELECT 2

begin; set constraints moved_n_key immediate; insert into moved values (6, 2);
----
BEGIN
SET CONSTRAINTS
ERROR: 23505: duplicate key value violates unique constraint "moved_n_key"
DETAIL: Key (n)=(2) already exists.
(in a failed block)

rollback;
----
ROLLBACK

drop table moved;
----
DROP TABLE

