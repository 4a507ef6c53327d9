# `same` says whether a vector index has answered a query, and with the rows that it yields without one.
create extension vector;
----
CREATE EXTENSION

create function same(query text) returns text language plpgsql as $$
declare
  line text; way text := 'scan'; found text; exact text; total int;
begin
  for line in execute 'explain analyze ' || query loop
    if line ~ 'Order By' then way := 'index'; end if;
  end loop;
  execute format('select string_agg(q::text, '' ''), count(*) from (%s) q', query) into found, total;
  set local enable_indexscan = off;
  execute format('select string_agg(q::text, '' '') from (%s) q', query) into exact;
  set local enable_indexscan = on;
  return format('%s, %s rows, %s', way, total, case when found = exact then 'same' else found || ' instead of ' || exact end);
end $$;
----
CREATE FUNCTION

create function place(n int) returns vector(4) language sql immutable as $$ select array[sin(n), cos(n * 1.7), sin(n * 0.31), n % 3]::vector(4) $$;
----
CREATE FUNCTION

create table items (id int primary key, shelf int, v vector(4));
----
CREATE TABLE

create index items_v on items using hnsw (v vector_l2_ops);
----
CREATE INDEX

insert into items select n, n % 50, place(n) from generate_series(1, 400) n;
----
INSERT 0 400

set hnsw.ef_search = 1000;
----
SET

explain (costs off) select id from items where shelf > 1 order by v <-> '[0,0,0,1]' limit 5;
----
QUERY PLAN:text
Limit
  ->  Sort
        Sort Key: (v <-> '[0,0,0,1]'::vector)
        ->  Index Scan using items_v on items
              Order By: (v <-> '[0,0,0,1]'::vector)
              Storage Filter: (shelf > 1)
EXPLAIN

select same($$select id, rank() over (order by v <-> '[0,0,0,1]') from items where shelf > 1 order by v <-> '[0,0,0,1]' limit 5 offset 2$$)
union all select same($$select id, row_number() over (order by v <-> '[0,0,0,1]') as n from items order by n limit 5$$)
union all select same($$select id, percent_rank() over (order by v <-> '[0,0,0,1]') from items order by v <-> '[0,0,0,1]' limit 5$$)
union all select same($$with wanted as (select '[0,0,0,1]'::vector as near) select id from items, wanted order by v <-> near limit 5$$);
----
same:text
index, 5 rows, same
index, 5 rows, same
scan, 5 rows, same
index, 5 rows, same
SELECT 4

select array(select row(id, rank() over (order by v <-> '[0,0,0,1]'))::text from items where shelf > 1 order by v <-> '[0,0,0,1]' limit 5 offset 2)
  = array(select row(id, rank() over (order by v <-> '[0,0,0,1]'))::text from items where shelf > 1 order by (v <-> '[0,0,0,1]') + 0 limit 5 offset 2) as same;
----
same:boolean
t
SELECT 1

select same($$select id from items order by v <-> '[0,0,0,1]' limit 5$$);
----
same:text
index, 5 rows, same
SELECT 1

# With a model.
reindex index items_v;
----
REINDEX

select indexname from pg_indexes where tablename = 'items' order by 1;
----
indexname:name
items_pkey
items_v
SELECT 2

select same($$select id, v <-> '[0,0,0,1]' d from items order by d limit 5 offset 3$$);
----
same:text
index, 5 rows, same
SELECT 1

select same($$select id from items order by place(9) <-> v, id desc limit 5$$);
----
same:text
index, 5 rows, same
SELECT 1

select same($$select id from items order by v <-> (select v from items where id = 7) limit 5$$);
----
same:text
index, 5 rows, same
SELECT 1

select same($$select id from items where id > 200 and id % 9 = 0 order by v <-> place(3) limit 5$$);
----
same:text
scan, 5 rows, same
SELECT 1

select same($$select a.id, b.id from items a, lateral (select id from items order by v <-> a.v limit 2) b where a.id < 4 order by 1, 2$$);
----
same:text
index, 6 rows, same
SELECT 1

select same($$select id from items where v <-> place(3) < 0.3 order by v <-> place(3) limit 50$$);
----
same:text
index, 1 rows, same
SELECT 1

select same($$select id from items order by v <-> place(3) desc limit 5$$);
----
same:text
scan, 5 rows, same
SELECT 1

select same($$select id from items order by v <=> place(3) limit 5$$);
----
same:text
scan, 5 rows, same
SELECT 1

select same($$select id from items order by v <-> null limit 500$$);
----
same:text
scan, 400 rows, same
SELECT 1

prepare nearest as select id from items order by v <-> $1 limit $2;
----
PREPARE

execute nearest(place(17), 1);
----
id:integer
17
SELECT 1

execute nearest(place(18), 1);
----
id:integer
18
SELECT 1

# The default effort finds nearly all.
reset hnsw.ef_search;
----
RESET

select count(*) >= 90 from generate_series(1001, 1010) n, lateral (
  (select id from items order by v <-> place(n) limit 10) intersect (select id from items order by (v <-> place(n)) + 0 limit 10)) q;
----
?column?:boolean
t
SELECT 1

# The least effort fills the limit, too.
set hnsw.ef_search = 1;
----
SET

select count(*) from (select from items where shelf + 0 = 7 order by v <-> place(3) limit 8) q;
----
count:bigint
8
SELECT 1

select count(*) from (select from items order by v <-> place(3) limit 300) q;
----
count:bigint
300
SELECT 1

set hnsw.ef_search = 1000;
----
SET

# Writes.
begin;
----
BEGIN
(in a block)

update items set v = '[9,9,9,9]' where id = 5;
----
UPDATE 1
(in a block)

update items set id = -id, v = v + '[0.001,0,0,0]' where id % 40 = 0;
----
UPDATE 10
(in a block)

update items set v = v + '[0.001,0,0,0]' where id % 40 = 1;
----
UPDATE 10
(in a block)

delete from items where id % 40 = 2;
----
DELETE 10
(in a block)

insert into items values (401, 1, null), (402, 1, '[0,0,0,0]'), (403, 1, '[3e38,0,1e-40,0]');
----
INSERT 0 3
(in a block)

select id from items order by v <-> '[8,8,8,8]' limit 1;
----
id:integer
5
SELECT 1
(in a block)

commit;
----
COMMIT

select same($$select id from items where shelf + 0 = 1 order by v <-> place(3) limit 20$$);
----
same:text
scan, 11 rows, same
SELECT 1

# Joins, views and policies.
create table shelves (id int primary key, name text);
----
CREATE TABLE

insert into shelves select n, 'shelf ' || n from generate_series(0, 9) n;
----
INSERT 0 10

select same($$select i.id, name from shelves s join items i on s.id = shelf order by v <-> place(3) limit 9$$);
----
same:text
index, 9 rows, same
SELECT 1

select same($$select i.id, name from items i left join shelves s on s.id = shelf order by v <-> place(3) limit 9$$);
----
same:text
index, 9 rows, same
SELECT 1

select same($$select i.id, name from shelves s left join items i on s.id = shelf order by v <-> place(3) limit 9$$);
----
same:text
scan, 9 rows, same
SELECT 1

select same($$select id from items i where exists (select from shelves where id = i.shelf) order by v <-> place(3) limit 9$$);
----
same:text
index, 9 rows, same
SELECT 1

create view low as select id, v as embedding from items where shelf < 20;
----
CREATE VIEW

select same($$select id from low order by embedding <-> place(3) limit 9$$);
----
same:text
index, 9 rows, same
SELECT 1

create role reader;
----
CREATE ROLE

grant select on items, shelves to reader;
----
GRANT

alter table items enable row level security;
----
ALTER TABLE

create policy own on items using (shelf % 10 = 3);
----
CREATE POLICY

set role reader;
----
PARAMETER: is_superuser = off
SET

select same($$select id from items where 1 / (shelf % 10) >= 0 order by v <-> place(4) limit 9$$);
----
same:text
index, 9 rows, same
SELECT 1

select same($$select i.id, name from items i join shelves s on s.id = shelf order by v <-> place(4) limit 5$$);
----
same:text
index, 5 rows, same
SELECT 1

reset role;
----
PARAMETER: is_superuser = on
RESET

drop owned by reader;
----
DROP OWNED

drop role reader;
----
DROP ROLE

# Other distances, expressions, and partial indexes.
delete from items where id = 403;
----
DELETE 1

create index on items using ivfflat (v vector_ip_ops) with (lists = 4);
----
CREATE INDEX

create index on items using hnsw (v vector_l1_ops);
----
CREATE INDEX

create index on items using hnsw ((v::halfvec(4)) halfvec_l2_ops);
----
CREATE INDEX

create index on items using hnsw ((binary_quantize(v)::bit(4)) bit_hamming_ops);
----
CREATE INDEX

begin; create index on items using hnsw (v vector_cosine_ops) where shelf < 40; commit;
----
BEGIN
CREATE INDEX
COMMIT

set ivfflat.probes = 4;
----
SET

select same($$select id from items order by v <#> place(4) limit 9$$);
----
same:text
index, 9 rows, same
SELECT 1

select same($$select id from items order by v <+> place(4) limit 9$$);
----
same:text
index, 9 rows, same
SELECT 1

select same($$select id from items order by v::halfvec(4) <-> place(4)::halfvec(4) limit 9$$);
----
same:text
index, 9 rows, same
SELECT 1

select same($$select id from items order by binary_quantize(v)::bit(4) <~> binary_quantize(place(4)), id limit 9$$);
----
same:text
index, 9 rows, same
SELECT 1

select same($$select id from items where shelf < 40 order by v <=> place(4) limit 9$$);
----
same:text
index, 9 rows, same
SELECT 1

select same($$select id from items order by v <=> place(4) limit 9$$);
----
same:text
scan, 9 rows, same
SELECT 1

create index on items using hnsw ((v::sparsevec(4)) sparsevec_l2_ops);
----
ERROR: 0A000: the operator class "sparsevec_l2_ops" is not supported

set apus.optimize = off;
----
SET

explain (costs off) select id from items order by v <-> '[0,0,0,1]' limit 5;
----
QUERY PLAN:text
Limit
  ->  Sort
        Sort Key: (v <-> '[0,0,0,1]'::vector)
        ->  Seq Scan on items
              Tablets: 1 of 1
EXPLAIN

reset apus.optimize;
----
RESET

# A model goes with the rows.
truncate items;
----
TRUNCATE TABLE

insert into items select n, n, place(n) from generate_series(1, 20) n;
----
INSERT 0 20

select same($$select id from items order by v <-> place(4) limit 3$$);
----
same:text
index, 3 rows, same
SELECT 1

# Each partition has its own model.
create table parts (id int, kind int, v vector(4), primary key (id, kind)) partition by list (kind);
----
CREATE TABLE

create table part0 partition of parts for values in (0);
----
CREATE TABLE

create table part1 partition of parts for values in (1);
----
CREATE TABLE

insert into parts select n, n % 2, place(n) from generate_series(1, 300) n;
----
INSERT 0 300

create index on parts using hnsw (v vector_l2_ops);
----
CREATE INDEX

create table part2 partition of parts for values in (2);
----
CREATE TABLE

update parts set kind = 2 - kind where id % 20 = 0;
----
UPDATE 15

select same($$select id, kind from parts order by v <-> place(4) limit 9$$);
----
same:text
index, 9 rows, same
SELECT 1

select same($$select id from parts where kind = 1 order by v <-> place(4) limit 9$$);
----
same:text
index, 9 rows, same
SELECT 1

select same($$select id from part0 order by v <-> place(4) limit 9$$);
----
same:text
index, 9 rows, same
SELECT 1

alter table parts detach partition part1;
----
ALTER TABLE

delete from part1 where id < 50;
----
DELETE 25

select same($$select id from part1 order by v <-> place(4) limit 9$$);
----
same:text
index, 9 rows, same
SELECT 1

alter table parts attach partition part1 for values in (1);
----
ALTER TABLE

truncate part0;
----
TRUNCATE TABLE

delete from parts where id < 100;
----
DELETE 29

reindex table parts;
----
REINDEX

select same($$select id, kind from parts order by v <-> place(4) limit 9$$);
----
same:text
index, 9 rows, same
SELECT 1

drop table parts;
----
DROP TABLE

# An index of an empty table learns when the table has grown.
create table grown (v vector(4));
----
CREATE TABLE

create index grown_v on grown using hnsw (v vector_cosine_ops);
----
CREATE INDEX

insert into grown values (place(0));
----
INSERT 0 1

insert into grown select place(n) from generate_series(1, 1000) n;
----
INSERT 0 1000

create table before as select 'grown_v'::regclass::oid;
----
SELECT 1

analyze grown;
----
ANALYZE

select 'grown_v'::regclass <> oid from before;
----
?column?:boolean
t
SELECT 1

update before set oid = 'grown_v'::regclass;
----
UPDATE 1

analyze grown;
----
ANALYZE

select 'grown_v'::regclass <> oid from before;
----
?column?:boolean
f
SELECT 1

select same($$select v from grown order by v <=> place(4) limit 9$$);
----
same:text
index, 9 rows, same
SELECT 1

# The cosine distance of zeros is NaN, which is greater than any number.
insert into grown values ('[0,0,0,0]'), ('[0,0,0,0]'), (null);
----
INSERT 0 3

select same($$select v from grown where 1 - (v <=> place(4)) > 0.99999 order by v <=> place(4) limit 50$$);
----
same:text
index, 3 rows, same
SELECT 1

select same($$select v from grown where v <=> place(4) < 0.00001 order by v <=> place(4) limit 50$$);
----
same:text
index, 1 rows, same
SELECT 1

delete from grown where v = '[0,0,0,0]';
----
DELETE 2

select same($$select v from grown where 1 - (v <=> place(4)) > 0.99999 order by v <=> place(4) limit 50$$);
----
same:text
index, 1 rows, same
SELECT 1

# A band further out lies in many lists.
create table wide as select n, array(select sin(n * n * i * i + i) from generate_series(1, 24) i)::vector(24) v from generate_series(1, 600) n;
----
SELECT 600

create index on wide using hnsw (v vector_l2_ops);
----
CREATE INDEX

set hnsw.ef_search = 1;
----
SET

select same(format('select n from wide where v <-> %1$L between 3.8 and 3.9 order by v <-> %1$L limit 20', v)) from wide where n = 1;
----
same:text
scan, 9 rows, same
SELECT 1

reset hnsw.ef_search;
----
RESET

select same($$select v from grown where v <=> place(4) > 0.00001 order by v <=> place(4) limit 3$$);
----
same:text
index, 3 rows, same
SELECT 1

# An index without a model has no entries for zeros.
truncate grown;
----
TRUNCATE TABLE

insert into grown values ('[0,0,0,0]'), (place(4)), (place(5));
----
INSERT 0 3

select same($$select v from grown where 1 - (v <=> place(4)) > 0.99999 order by v <=> place(4) limit 50$$);
----
same:text
scan, 2 rows, same
SELECT 1

