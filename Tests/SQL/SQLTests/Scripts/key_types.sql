# Other types for the columns of a primary key: all answers are those of PostgreSQL 15.18.
create table keyed (id serial primary key, a text unique, b int);
----
CREATE TABLE

create table referring (k int references keyed (id));
----
CREATE TABLE

insert into keyed (a, b) values ('x', 1), ('y', 2), ('z', 3);
----
INSERT 0 3

insert into referring values (1), (3);
----
INSERT 0 2

create index on keyed (b);
----
CREATE INDEX

alter table keyed alter column id type bigint;
----
ALTER TABLE

select id, pg_typeof(id), a from keyed where id = 2;
----
id:bigint|pg_typeof:regtype|a:text
2|bigint|y
SELECT 1

select id from keyed where a = 'z';
----
id:bigint
3
SELECT 1

select id from keyed where b > 1 order by b;
----
id:bigint
2
3
SELECT 2

insert into referring values (4);
----
ERROR: 23503: insert or update on table "referring" violates foreign key constraint "referring_k_fkey"
DETAIL: Key (k)=(4) is not present in table "keyed".

insert into keyed (a) values ('w') returning id;
----
id:bigint
4
INSERT 0 1

insert into referring values (4);
----
INSERT 0 1

alter table keyed alter column id type text;
----
ERROR: 42804: foreign key constraint "referring_k_fkey" cannot be implemented
DETAIL: Key columns "k" and "id" are of incompatible types: integer and text.

drop table referring;
----
DROP TABLE

alter table keyed alter column id drop default, alter column id type text using 'k' || id;
----
ALTER TABLE

select * from keyed order by id;
----
id:text|a:text|b:integer
k1|x|1
k2|y|2
k3|z|3
k4|w|∅
SELECT 4

alter table keyed alter column id type int using 7;
----
ERROR: 23505: could not create unique index "keyed_pkey"
DETAIL: Key (id)=(7) is duplicated.

insert into keyed values ('k1', 'q', 0);
----
ERROR: 23505: duplicate key value violates unique constraint "keyed_pkey"
DETAIL: Key (id)=(k1) already exists.

drop table keyed;
----
DROP TABLE

