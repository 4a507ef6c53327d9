# Functions that change data, or have several statements: all answers are those of PostgreSQL 15.18, but for where errors in a function
# are pointed at.
create table notes (id serial primary key, body text, n int default 0);
----
CREATE TABLE

create function add_note(text) returns int language sql as $$ insert into notes (body) values ($1) returning id $$;
----
CREATE FUNCTION

select add_note('a');
----
add_note:integer
1
SELECT 1

select add_note('b') as id;
----
id:integer
2
SELECT 1

select * from add_note('c');
----
add_note:integer
3
SELECT 1

create function add_two(first text, second text default 'two', out ids bigint) language sql as $$
  insert into notes (body) values (first), (second);
  update notes set n = n + 1 where body in (first, add_two.second);
  select count(*) from notes;
$$;
----
CREATE FUNCTION

select add_two('one');
----
add_two:bigint
5
SELECT 1

select add_two(second => 'x', first => 'y');
----
add_two:bigint
7
SELECT 1

select id, body, n from notes order by id;
----
id:integer|body:text|n:integer
1|a|0
2|b|0
3|c|0
4|one|1
5|two|1
6|y|1
7|x|1
SELECT 7

create function forget(body text) returns void language sql begin atomic
  delete from notes where notes.body = forget.body;
end;
----
CREATE FUNCTION

select forget('x');
----
forget:void
∅
SELECT 1

create function next_of(n int) returns int return n + 1;
----
CREATE FUNCTION

select next_of(next_of(1)), next_of(n) from notes where id = 1;
----
next_of:integer|next_of:integer
3|1
SELECT 1

create function bump(lowest int) returns setof notes language sql as $$ update notes set n = n + 10 where id >= lowest returning * $$;
----
CREATE FUNCTION

select * from bump(4) as b;
----
id:integer|body:text|n:integer
4|one|11
5|two|11
6|y|11
SELECT 3

create function bumped(lowest int) returns table (note int, number int) language sql as $$
  update notes set n = n + 10 where id >= lowest;
  select id, n from notes where id >= lowest order by id;
$$;
----
CREATE FUNCTION

select * from bumped(4);
----
note:integer|number:integer
4|21
5|21
6|21
SELECT 3

create function strictly(text) returns int language sql strict as $$ insert into notes (body) values ($1) returning id $$;
----
CREATE FUNCTION

select strictly(null);
----
strictly:integer
∅
SELECT 1

select count(*) from notes;
----
count:bigint
6
SELECT 1

begin; select add_note('gone'); rollback;
----
BEGIN
add_note:integer
8
SELECT 1
ROLLBACK

select count(*) from notes where body = 'gone';
----
count:bigint
0
SELECT 1

begin read only; select add_note('never');
----
BEGIN
ERROR: 25006: cannot execute INSERT in a read-only transaction
CONTEXT: SQL function "add_note" statement 1
(in a failed block)

rollback;
----
ROLLBACK

create function wrong() returns int language sql as $$ delete from notes $$;
----
ERROR: 42P13: return type mismatch in function declared to return integer
DETAIL: Function's final statement must be SELECT or INSERT/UPDATE/DELETE RETURNING.
CONTEXT: SQL function "wrong"

create function wrong() returns int language sql as $$ select 1; select 'a'::text, 2 $$;
----
ERROR: 42P13: return type mismatch in function declared to return integer
DETAIL: Final statement must return exactly one column.

create function wrong(a int) returns int language sql as $$ delete from notes where id = b returning 1 $$;
----
ERROR: 42703: column "b" does not exist
CONTEXT: SQL function "wrong"

create function fails(n int) returns int language sql as $$ insert into notes (body) values ('before'); select 1 / n $$;
----
CREATE FUNCTION

select fails(0);
----
ERROR: 22012: division by zero
CONTEXT: SQL function "fails" statement 2

select count(*) from notes where body = 'before';
----
count:bigint
0
SELECT 1

select fails(1);
----
fails:integer
1
SELECT 1

create function label(n int, mark text default '#', tail text default '!') returns table (shown text) language sql as $$ select mark || n || tail union all select tail $$;
----
CREATE FUNCTION

select * from label(n => 1, tail => '?');
----
shown:text
#1?
?
SELECT 2

select * from label(2, tail => '.') as l (x);
----
x:text
#2.
.
SELECT 2

select strictly('kept') > 0;
----
?column?:boolean
t
SELECT 1

alter function label owner to current_user;
----
ALTER FUNCTION

drop function add_note, add_two, forget, next_of, bump, bumped, strictly, fails, label;
----
DROP FUNCTION

drop table notes;
----
DROP TABLE

create sequence tickets;
----
CREATE SEQUENCE

create function ticket(a bigint default nextval('tickets')) returns bigint language sql as 'select a';
----
CREATE FUNCTION

select nextval('tickets'), ticket(), ticket(7), ticket();
----
nextval:bigint|ticket:bigint|ticket:bigint|ticket:bigint
1|2|7|3
SELECT 1

select ticket() from generate_series(1, 2);
----
ticket:bigint
4
5
SELECT 2

create domain numbered as bigint default nextval('tickets');
----
CREATE DOMAIN

create domain named as text default 'it''s';
----
CREATE DOMAIN

# pg_dump takes typdefault for a literal where typdefaultbin is NULL.
select typdefault, pg_get_expr(typdefaultbin, 0) from pg_type where typname in ('named', 'numbered') order by typname;
----
typdefault:text|pg_get_expr:text
'it''s'::text|'it''s'::text
nextval('tickets'::regclass)|nextval('tickets'::regclass)
SELECT 2

