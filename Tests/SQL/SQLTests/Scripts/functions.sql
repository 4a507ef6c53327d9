# Functions in SQL: the answers are those of PostgreSQL 15.18, but for where an error is, and for indexes, which have the function's
# own expression here and do not depend on it.
create table items (id int primary key, name text, price numeric);
----
CREATE TABLE

insert into items values (1, 'pen', 1.50), (2, 'ink', 7), (3, 'pad', 3.25);
----
INSERT 0 3

create function add_one(i int) returns int language sql as 'select i + 1';
----
CREATE FUNCTION

create function add_one(i int) returns int language sql as 'select i + 1';
----
ERROR: 42723: function "add_one" already exists with same argument types

create function twice(numeric) returns numeric language sql immutable strict as $$ select $1 * 2 $$;
----
CREATE FUNCTION

create function price_of(wanted int, factor int default 10) returns numeric language sql stable as 'select price * factor from items where id = wanted';
----
CREATE FUNCTION

create function greeting(who text default 'you') returns text language sql as $$select 'hello ' || who$$;
----
CREATE FUNCTION

select add_one(1), add_one(null), twice(2.5), twice(null), greeting(), greeting('me'), add_one(add_one(1));
----
add_one:integer|add_one:integer|twice:numeric|twice:numeric|greeting:text|greeting:text|add_one:integer
2|∅|5.0|∅|hello you|hello me|3
SELECT 1

select price_of(1), price_of(2, 1), price_of(9), price_of(wanted => 3), price_of(3, factor => 2);
----
price_of:numeric|price_of:numeric|price_of:numeric|price_of:numeric|price_of:numeric
15.00|7|∅|32.50|6.50
SELECT 1

select id, price_of(id, 1), twice(price) from items order by twice(price);
----
id:integer|price_of:numeric|twice:numeric
1|1.50|3.00
3|3.25|6.50
2|7|14
SELECT 3

select name from items where price_of(id, 1) > 2 order by id;
----
name:text
ink
pad
SELECT 2

select add_one('x');
----
ERROR: 22P02: invalid input syntax for type integer: "x"
POSITION: 16

select add_one(1.5);
----
ERROR: 42883: function add_one(numeric) does not exist
POSITION: 8
HINT: No function matches the given name and argument types. You might need to add explicit type casts.

select add_one(1, 2);
----
ERROR: 42883: function add_one(integer, integer) does not exist
POSITION: 8
HINT: No function matches the given name and argument types. You might need to add explicit type casts.

select no_such(1);
----
ERROR: 42883: function no_such(integer) does not exist
POSITION: 8
HINT: No function matches the given name and argument types. You might need to add explicit type casts.

create function cheap(below numeric) returns setof text language sql as 'select name from items where price < below order by id';
----
CREATE FUNCTION

create function listed() returns table (number int, label text) language sql as 'select id, name from items order by id';
----
CREATE FUNCTION

create function all_items() returns setof items language sql as 'select * from items';
----
CREATE FUNCTION

select * from cheap(5);
----
cheap:text
pen
pad
SELECT 2

select * from cheap(5) as c(thing) where thing <> 'pen';
----
thing:text
pad
SELECT 1

select * from listed();
----
number:integer|label:text
1|pen
2|ink
3|pad
SELECT 3

select l.label, i.price from listed() l join items i on i.id = l.number where l.number > 1 order by 1;
----
label:text|price:numeric
ink|7
pad|3.25
SELECT 2

select * from all_items() order by price;
----
id:integer|name:text|price:numeric
1|pen|1.50
3|pad|3.25
2|ink|7
SELECT 3

select i.id, c.* from items i, lateral cheap(i.price) c order by 1, 2;
----
id:integer|c:text
2|pad
2|pen
3|pen
SELECT 3

select * from add_one(5);
----
add_one:integer
6
SELECT 1

create function bad() returns int language sql as 'select nothing from items';
----
ERROR: 42703: column "nothing" does not exist
CONTEXT: SQL function "bad"

create function bad() returns int language sql as $$select 'a'::text$$;
----
ERROR: 42P13: return type mismatch in function declared to return integer
DETAIL: Actual return type is text.

create function bad() returns int language sql as 'select 1, 2';
----
ERROR: 42P13: return type mismatch in function declared to return integer
DETAIL: Final statement must return exactly one column.

create function bad() returns int language nothing as 'x';
----
ERROR: 0A000: the language nothing is not supported
HINT: Functions can be written in SQL and in PL/pgSQL.

create or replace function add_one(i int) returns int language sql as 'select i + 100';
----
CREATE FUNCTION

select add_one(1);
----
add_one:integer
101
SELECT 1

create or replace function add_one(i int) returns text language sql as 'select i::text';
----
ERROR: 42P13: cannot change return type of existing function
HINT: Use DROP FUNCTION add_one(integer) first.

create table sized (n int check (add_one(n) > 0), m int);
----
CREATE TABLE

insert into sized values (-200, 1);
----
ERROR: 23514: new row for relation "sized" violates check constraint "sized_n_check"
DETAIL: Failing row contains (-200, 1).

drop table sized;
----
DROP TABLE

create index on items (twice(price));
----
CREATE INDEX

select name from items where twice(price) = 14;
----
name:text
ink
SELECT 1

create view doubled as select id, twice(price) as t from items;
----
CREATE VIEW

select * from doubled order by id;
----
id:integer|t:numeric
1|3.00
2|14
3|6.50
SELECT 3

select pg_get_viewdef('doubled');
----
pg_get_viewdef:text
 SELECT items.id,
    twice(items.price) AS t
   FROM items;
SELECT 1

drop function twice(numeric);
----
ERROR: 2BP01: cannot drop function twice(numeric) because other objects depend on it
DETAIL: index items_twice_idx depends on function twice(numeric)
view doubled depends on function twice(numeric)
HINT: Use DROP ... CASCADE to drop the dependent objects too.

drop view doubled;
----
DROP VIEW

comment on function add_one(int) is 'adds';
----
COMMENT

select proname, pg_get_function_arguments(oid), pg_get_function_result(oid), provolatile, proisstrict, obj_description(oid, 'pg_proc') from pg_proc where pronamespace = 'public'::regnamespace order by 1;
----
proname:name|pg_get_function_arguments:text|pg_get_function_result:text|provolatile:"char"|proisstrict:boolean|obj_description:text
add_one|i integer|integer|v|f|adds
all_items||SETOF items|v|f|∅
cheap|below numeric|SETOF text|v|f|∅
greeting|who text DEFAULT 'you'::text|text|v|f|∅
listed||TABLE(number integer, label text)|v|f|∅
price_of|wanted integer, factor integer DEFAULT 10|numeric|s|f|∅
twice|numeric|numeric|i|t|∅
SELECT 7

drop function add_one;
----
DROP FUNCTION

drop function add_one(int);
----
ERROR: 42883: function add_one(integer) does not exist

drop function if exists add_one(int);
----
NOTICE: 00000: function add_one(integer) does not exist, skipping
DROP FUNCTION

drop function if exists add_one;
----
NOTICE: 00000: function add_one() does not exist, skipping
DROP FUNCTION

# pg_dump writes functions before the tables that they read.
SET check_function_bodies = off;
----
SET

create function later() returns bigint language sql as 'select count(*) from comes_later';
----
CREATE FUNCTION

create function wrong() returns int language sql as 'select 1, 2';
----
CREATE FUNCTION

create table comes_later (a int);
----
CREATE TABLE

select later();
----
later:bigint
0
SELECT 1

# The query of a view is shown with the names of the view's columns.
create view named (a, b) as select count(*) c, 2 from comes_later order by c;
----
CREATE VIEW

select pg_get_viewdef('named'::regclass);
----
pg_get_viewdef:text
 SELECT count(*) AS a,
    2 AS b
   FROM comes_later
  ORDER BY 1;
SELECT 1

create view united (a, b) as select 1, 2 union all select 3, 4;
----
CREATE VIEW

select pg_get_viewdef('united'::regclass);
----
pg_get_viewdef:text
 SELECT 1 AS a,
    2 AS b
UNION ALL
 SELECT 3 AS a,
    4 AS b;
SELECT 1

create view listed (a, b) as values (1, 2);
----
CREATE VIEW

select pg_get_viewdef('listed'::regclass);
----
pg_get_viewdef:text
 SELECT column1 AS a,
    column2 AS b
   FROM ( VALUES (1, 2)) "*VALUES*";
SELECT 1

