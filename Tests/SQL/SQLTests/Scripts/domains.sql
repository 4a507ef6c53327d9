# Domains: all answers are those of PostgreSQL 15.18, but for positions, and for the columns that it describes before an error.
create domain email as text check (value like '%@%');
----
CREATE DOMAIN

create domain short as varchar(5) default 'none' not null constraint no_x check (value <> 'x') constraint lower_case check (value = lower(value));
----
CREATE DOMAIN

create domain email as text;
----
ERROR: 42710: type "email" already exists

create domain bad as nothing;
----
ERROR: 42704: type "nothing" does not exist
POSITION: 22

create domain bad as int check (value > 'a');
----
ERROR: 22P02: invalid input syntax for type integer: "a"
POSITION: 41

create domain small as int check (value < 100);
----
CREATE DOMAIN

create domain tiny as small check (value < 10);
----
CREATE DOMAIN

create table people (id int primary key, mail email, code short, n tiny);
----
CREATE TABLE

insert into people values (1, 'a@b', 'abc', 5);
----
INSERT 0 1

insert into people (id) values (2);
----
INSERT 0 1

insert into people values (3, 'ab', 'abc', 5);
----
ERROR: 23514: value for domain email violates check constraint "email_check"

insert into people values (3, 'a@b', 'x', 5);
----
ERROR: 23514: value for domain short violates check constraint "no_x"

insert into people values (3, 'a@b', 'ABC', 5);
----
ERROR: 23514: value for domain short violates check constraint "lower_case"

insert into people values (3, 'a@b', null, 5);
----
ERROR: 23502: domain short does not allow null values

insert into people values (3, 'a@b', 'toolong', 5);
----
ERROR: 22001: value too long for type character varying(5)

insert into people values (3, 'a@b', 'abc', 50);
----
ERROR: 23514: value for domain tiny violates check constraint "tiny_check"

insert into people values (3, 'a@b', 'abc', 500);
----
ERROR: 23514: value for domain tiny violates check constraint "small_check"

update people set mail = 'c' where id = 1;
----
ERROR: 23514: value for domain email violates check constraint "email_check"

update people set mail = 'c@d', code = default where id = 1 returning *;
----
id:integer|mail:text|code:character varying(5)|n:integer
1|c@d|none|5
UPDATE 1

select * from people where mail = 'c@d' and n < 6;
----
id:integer|mail:text|code:character varying(5)|n:integer
1|c@d|none|5
SELECT 1

select 'x@y'::email, 5::tiny, null::email, 'ABCDEFG'::varchar(3);
----
email:text|tiny:integer|email:text|varchar:character varying(3)
x@y|5|∅|ABC
SELECT 1

select 'xy'::email;
----
ERROR: 23514: value for domain email violates check constraint "email_check"

select 50::tiny;
----
ERROR: 23514: value for domain tiny violates check constraint "tiny_check"

select null::short;
----
ERROR: 23502: domain short does not allow null values

select 'abcdefgh'::short;
----
short:character varying(5)
abcde
SELECT 1

select cast('a@b' as email) || '!', length('a@b'::email), 5::tiny + 1;
----
?column?:text|length:integer|?column?:integer
a@b!|3|6
SELECT 1

alter domain email add constraint has_dot check (value like '%.%');
----
ERROR: 23514: column "mail" of table "people" contains values that violate the new constraint

alter domain email add constraint has_dot check (value like '%.%') not valid;
----
ALTER DOMAIN

insert into people values (4, 'a@b', 'abc', 5);
----
ERROR: 23514: value for domain email violates check constraint "has_dot"

insert into people values (4, 'a@b.c', 'abc', 5);
----
INSERT 0 1

alter domain email validate constraint has_dot;
----
ERROR: 23514: column "mail" of table "people" contains values that violate the new constraint

alter domain email drop constraint has_dot;
----
ALTER DOMAIN

alter domain email drop constraint has_dot;
----
ERROR: 42704: constraint "has_dot" of domain "email" does not exist

alter domain email drop constraint if exists has_dot;
----
NOTICE: 00000: constraint "has_dot" of domain "email" does not exist, skipping
ALTER DOMAIN

insert into people values (5, 'a@b', 'abc', 5);
----
INSERT 0 1

alter domain email set not null;
----
ERROR: 23502: column "mail" of table "people" contains null values

update people set mail = 'z@z' where mail is null;
----
UPDATE 1

alter domain email set not null;
----
ALTER DOMAIN

insert into people values (6, null, 'abc', 5);
----
ERROR: 23502: domain email does not allow null values

alter domain email drop not null;
----
ALTER DOMAIN

alter domain email set default 'no@one';
----
ALTER DOMAIN

insert into people (id) values (7) returning *;
----
id:integer|mail:text|code:character varying(5)|n:integer
7|no@one|none|∅
INSERT 0 1

alter domain small add check (value > 0);
----
ALTER DOMAIN

insert into people values (8, 'a@b', 'abc', -5);
----
ERROR: 23514: value for domain tiny violates check constraint "small_check1"

alter domain short rename constraint no_x to never_x;
----
ALTER DOMAIN

insert into people values (8, 'a@b', 'x', 5);
----
ERROR: 23514: value for domain short violates check constraint "never_x"

select typname, typtype, typnotnull, typdefault, format_type(typbasetype, typtypmod) from pg_type where typtype = 'd' and typnamespace = 'public'::regnamespace order by 1;
----
typname:name|typtype:"char"|typnotnull:boolean|typdefault:text|format_type:text
email|d|f|'no@one'::text|text
short|d|t|'none'::character varying|character varying(5)
small|d|f|∅|integer
tiny|d|f|∅|small
SELECT 4

select conname, pg_get_constraintdef(oid), contypid::regtype from pg_constraint where contypid <> 0 and connamespace = 'public'::regnamespace order by 1;
----
conname:name|pg_get_constraintdef:text|contypid:regtype
email_check|CHECK ((VALUE ~~ '%@%'::text))|email
lower_case|CHECK (((VALUE)::text = lower((VALUE)::text)))|short
never_x|CHECK (((VALUE)::text <> 'x'::text))|short
small_check|CHECK ((VALUE < 100))|small
small_check1|CHECK ((VALUE > 0))|small
tiny_check|CHECK ((VALUE < 10))|tiny
SELECT 6

select attname, atttypid::regtype, format_type(atttypid, atttypmod) from pg_attribute where attrelid = 'people'::regclass and attnum > 0 order by attnum;
----
attname:name|atttypid:regtype|format_type:text
id|integer|integer
mail|email|email
code|short|short
n|tiny|tiny
SELECT 4

drop domain email;
----
ERROR: 2BP01: cannot drop type email because other objects depend on it
DETAIL: column mail of table people depends on type email
HINT: Use DROP ... CASCADE to drop the dependent objects too.

alter domain tiny rename to wee;
----
ALTER DOMAIN

select 50::wee;
----
ERROR: 23514: value for domain wee violates check constraint "tiny_check"

drop table people;
----
DROP TABLE

drop domain wee, small, short, email;
----
DROP DOMAIN

drop domain email;
----
ERROR: 42704: type "email" does not exist

drop domain if exists email;
----
NOTICE: 00000: type "email" does not exist, skipping
DROP DOMAIN

create domain small as int;
----
CREATE DOMAIN

create table smalls (a small[]);
----
CREATE TABLE

insert into smalls values ('{1,20}');
----
INSERT 0 1

alter domain small add check (value < 10);
----
ERROR: 23514: column "a" of table "smalls" contains values that violate the new constraint

