# Primary keys that come and go: all answers are those of PostgreSQL 15.18.
create table late (a text, b int);
----
CREATE TABLE

insert into late values ('x', 1), ('y', 2), ('z', 3);
----
INSERT 0 3

create index late_b on late (b);
----
CREATE INDEX

create table other (id int primary key);
----
CREATE TABLE

insert into other values (1), (2), (3);
----
INSERT 0 3

alter table late add foreign key (b) references other;
----
ALTER TABLE

alter table late add column id serial primary key;
----
ALTER TABLE

select count(distinct id), min(id), max(id) from late;
----
count:bigint|min:integer|max:integer
3|1|3
SELECT 1

select a from late where b = 2;
----
a:text
y
SELECT 1

insert into late (a, b) values ('w', 3) returning id;
----
id:integer
4
INSERT 0 1

alter table late add column n bigint generated always as identity;
----
ALTER TABLE

select count(distinct n), max(n) from late;
----
count:bigint|max:bigint
4|4
SELECT 1

insert into late (a) values ('v') returning id, n;
----
id:integer|n:bigint
5|5
INSERT 0 1

update late set n = 7;
----
ERROR: 428C9: column "n" can only be updated to DEFAULT
DETAIL: Column "n" is an identity column defined as GENERATED ALWAYS.

alter table late drop constraint late_pkey;
----
ALTER TABLE

insert into late (id, a) values (1, 'again');
----
INSERT 0 1

select count(*) from late where id = 1;
----
count:bigint
2
SELECT 1

alter table late add primary key (id);
----
ERROR: 23505: could not create unique index "late_pkey"
DETAIL: Key (id)=(1) is duplicated.

delete from late where a = 'again';
----
DELETE 1

alter table late add constraint late_key primary key (id, n);
----
ALTER TABLE

select pg_get_constraintdef(oid) from pg_constraint where conrelid = 'late'::regclass order by conname;
----
pg_get_constraintdef:text
FOREIGN KEY (b) REFERENCES other(id)
PRIMARY KEY (id, n)
SELECT 2

alter table late add primary key (a);
----
ERROR: 42P16: multiple primary keys for table "late" are not allowed

select a from late where b = 2;
----
a:text
y
SELECT 1

insert into late (b) values (9);
----
ERROR: 23503: insert or update on table "late" violates foreign key constraint "late_b_fkey"
DETAIL: Key (b)=(9) is not present in table "other".

alter table late drop column n;
----
ALTER TABLE

select conname from pg_constraint where conrelid = 'late'::regclass;
----
conname:name
late_b_fkey
SELECT 1

alter table other drop constraint other_pkey;
----
ERROR: 2BP01: cannot drop constraint other_pkey on table other because other objects depend on it
DETAIL: constraint late_b_fkey on table late depends on index other_pkey
HINT: Use DROP ... CASCADE to drop the dependent objects too.

alter table other drop constraint other_pkey cascade;
----
NOTICE: 00000: drop cascades to constraint late_b_fkey on table late
ALTER TABLE

select conname from pg_constraint where conrelid = 'late'::regclass;
----
conname:name
SELECT 0

drop table late, other;
----
DROP TABLE

