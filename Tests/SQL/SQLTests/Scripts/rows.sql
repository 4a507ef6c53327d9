# Comparisons of rows: all answers are those of PostgreSQL 15.18.
create table t (a int, b int, c text, primary key (a, b));
----
CREATE TABLE

insert into t select x, y, 'v' || x * 10 + y from generate_series(1, 5) x, generate_series(1, 5) y;
----
INSERT 0 25

select c from t where (a, b) = (2, 3);
----
c:text
v23
SELECT 1

select c from t where (a, b) > (4, 3) order by a, b;
----
c:text
v44
v45
v51
v52
v53
v54
v55
SELECT 7

select c from t where (a, b) > (4, 3) and (a, b) <= (5, 2) order by a, b;
----
c:text
v44
v45
v51
v52
SELECT 4

select count(*) from t where (a, b) <> (1, 1);
----
count:bigint
24
SELECT 1

select count(*) from t where (a, b) < (b, a);
----
count:bigint
10
SELECT 1

select c from t where (a, b) in ((1, 1), (2, 5), (9, 9)) order by a;
----
c:text
v11
v25
SELECT 2

select count(*) from t where (a, b) not in ((1, 1), (2, 5));
----
count:bigint
23
SELECT 1

select c from t where (b, c) in (('1', 'v11'), (2, 'v11'));
----
c:text
v11
SELECT 1

select (1, 2) < (1, null), (1, 2) < (2, null), (1, null) = (2, 3), (1, 2) <> (1, null), (1, 2) in ((1, null), (2, 3));
----
?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean
∅|t|f|∅|∅
SELECT 1

select (1, 2) is distinct from (1, null), (1, null) is not distinct from (1, null);
----
?column?:boolean|?column?:boolean
t|t
SELECT 1

select (1, 2) is null, (null, null) is null, (1, null) is null, (1, null) is not null, (1, 2) is not null;
----
?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean
f|t|f|f|t
SELECT 1

select (1, 2) between (1, 1) and (1, 3), (1, 5) between (1, 1) and (1, 3);
----
?column?:boolean|?column?:boolean
t|f
SELECT 1

select (1, 2, 3) >= (1, 2, 3), (1, 2, 3) > (1, 2, 3), (1, 2, 3) > (1, 2, 2), (1, 2, 3) < (1, 3, 0);
----
?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean
t|f|t|t
SELECT 1

select (1, 2) = (1, 2, 3);
----
ERROR: 42601: unequal number of entries in row expressions
POSITION: 15

select (1, 2) in ((1, 2), (1, 2, 3));
----
ERROR: 42601: unequal number of entries in row expressions
POSITION: 15

drop table t;
----
DROP TABLE

