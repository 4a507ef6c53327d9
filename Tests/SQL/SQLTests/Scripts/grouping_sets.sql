# Several groupings at once: all answers are those of PostgreSQL 15.18.
create table sales (id int primary key, region text, product text, amount int);
----
CREATE TABLE

select region, product, sum(amount), grouping(region, product) from sales group by rollup (region, product);
----
region:text|product:text|sum:bigint|grouping:integer
∅|∅|∅|3
SELECT 1

insert into sales values (1, 'north', 'tea', 5), (2, 'north', 'coffee', 7), (3, 'south', 'tea', 1), (4, null, 'tea', 2), (5, 'south', null, 4);
----
INSERT 0 5

select region, product, sum(amount), count(*) from sales group by rollup (region, product) order by grouping(region), region, grouping(product), product;
----
region:text|product:text|sum:bigint|count:bigint
north|coffee|7|1
north|tea|5|1
north|∅|12|2
south|tea|1|1
south|∅|4|1
south|∅|5|2
∅|tea|2|1
∅|∅|2|1
∅|∅|19|5
SELECT 9

select region, product, sum(amount) from sales group by cube (region, product) order by grouping(region, product), region, product;
----
region:text|product:text|sum:bigint
north|coffee|7
north|tea|5
south|tea|1
south|∅|4
∅|tea|2
north|∅|12
south|∅|5
∅|∅|2
∅|coffee|7
∅|tea|8
∅|∅|4
∅|∅|19
SELECT 12

select region, product, sum(amount), grouping(product, region) g from sales group by grouping sets ((region), (product), ()) order by g, region, product;
----
region:text|product:text|sum:bigint|g:integer
∅|coffee|7|1
∅|tea|8|1
∅|∅|4|1
north|∅|12|2
south|∅|5|2
∅|∅|2|2
∅|∅|19|3
SELECT 7

select coalesce(region, 'all'), sum(amount) from sales group by grouping sets (region, ()) having sum(amount) > 4 order by 2, 1;
----
coalesce:text|sum:bigint
south|5
north|12
all|19
SELECT 3

select region, id % 2, max(amount) from sales group by region, rollup (id % 2) order by region, 2;
----
region:text|?column?:integer|max:integer
north|0|7
north|1|5
north|∅|7
south|1|4
south|∅|4
∅|0|2
∅|∅|2
SELECT 7

select region, product, count(*) from sales group by rollup ((region, product)) order by 1, 2;
----
region:text|product:text|count:bigint
north|coffee|1
north|tea|1
south|tea|1
south|∅|1
∅|tea|1
∅|∅|5
SELECT 6

select count(*) from sales group by grouping sets ((), ());
----
count:bigint
5
5
SELECT 2

select count(*) from sales group by distinct rollup (region), rollup (region) order by 1;
----
count:bigint
1
2
2
5
SELECT 4

select upper(region), region || '!' from sales group by rollup (region) order by 1;
----
upper:text|?column?:text
NORTH|north!
SOUTH|south!
∅|∅
∅|∅
SELECT 4

select region, product from sales group by rollup (region);
----
ERROR: 42803: column "sales.product" must appear in the GROUP BY clause or be used in an aggregate function
POSITION: 16

select grouping(id) from sales group by region;
----
ERROR: 42803: arguments to GROUPING must be grouping expressions of the associated query level
POSITION: 17

select grouping(region) from sales;
----
ERROR: 42803: arguments to GROUPING must be grouping expressions of the associated query level
POSITION: 17

select grouping(region), count(*) from sales group by region order by 2;
----
grouping:integer|count:bigint
0|1
0|2
0|2
SELECT 3

select region, sum(amount), rank() over (order by sum(amount) desc) from sales group by rollup (region) order by 3, 1;
----
region:text|sum:bigint|rank:bigint
∅|19|1
north|12|2
south|5|3
∅|2|4
SELECT 4

create view totals as select region, sum(amount) as total from sales group by rollup (region);
----
CREATE VIEW

select * from totals order by total;
----
region:text|total:bigint
∅|2
south|5
north|12
∅|19
SELECT 4

drop view totals;
----
DROP VIEW

# An expression over another key is a key of its own.
select region, coalesce(region, '?'), count(*), grouping(coalesce(region, '?')) from sales group by rollup (region, coalesce(region, '?')) order by 1, 2, 3;
select amount % 2, amount % 2 + amount, count(*) from sales group by grouping sets ((amount % 2), (amount % 2 + amount)) order by 1, 2;
----
region:text|coalesce:text|count:bigint|grouping:integer
north|north|2|0
north|∅|2|1
south|south|2|0
south|∅|2|1
∅|?|1|0
∅|∅|1|1
∅|∅|5|1
SELECT 7
?column?:integer|?column?:integer|count:bigint
0|∅|2
1|∅|3
∅|2|2
∅|4|1
∅|6|1
∅|8|1
SELECT 6

select array_agg(distinct x order by x)::text, count(distinct x) from (values ('a'::char(2)), ('a '), ('b')) v (x);
select array_agg(x) from (values ('{}'::int[]), ('{1}')) v (x);
----
array_agg:text|count:bigint
{"a ",b}|2
SELECT 1
ERROR: 2202E: cannot accumulate empty arrays

select array_agg(x) from (values ('{1}'::int[]), (null)) v (x);
----
ERROR: 22004: cannot accumulate null arrays

# A key may have a subquery, which is known again where it is written alike.
select (select max(id) from sales b where b.region = a.region) + 1, count(*) from sales a group by (select max(id) from sales b where b.region = a.region) order by 1;
select distinct on ((select count(*) from sales b where b.amount < a.amount) % 2) (select count(*) from sales b where b.amount < a.amount) % 2 as odd, id from sales a order by (select count(*) from sales b where b.amount < a.amount) % 2, id;
----
?column?:integer|count:bigint
3|2
6|2
∅|1
SELECT 3
odd:bigint|id:integer
0|2
1|1
SELECT 2

select id in (select id from sales where amount > 4), count(*) from sales group by id in (select id from sales where amount > 5);
----
ERROR: 42803: column "sales.id" must appear in the GROUP BY clause or be used in an aggregate function
POSITION: 8

drop table sales;
----
DROP TABLE

