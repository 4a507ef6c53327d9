# Ordered-set aggregates, and changes of parts of jsonb: all answers are those of PostgreSQL 15.18.
create table t (id int primary key, x int, s text, i interval);
----
CREATE TABLE

insert into t values (1, 1, 'b', '1 day'), (2, 2, 'a', '2 days'), (3, 2, 'b', null), (4, 9, null, '3 hours'), (5, null, 'c', '1 day');
----
INSERT 0 5

select percentile_cont(0.5) within group (order by x), percentile_cont(0.25) within group (order by x desc), percentile_disc(0.5) within group (order by x) from t;
----
percentile_cont:double precision|percentile_cont:double precision|percentile_disc:integer
2|3.75|2
SELECT 1

select mode() within group (order by x), mode() within group (order by s), percentile_disc(0.9) within group (order by s) from t;
----
mode:integer|mode:text|percentile_disc:text
2|b|c
SELECT 1

select percentile_cont(0.5) within group (order by i), percentile_disc(0) within group (order by i) from t;
----
percentile_cont:interval|percentile_disc:interval
1 day|03:00:00
SELECT 1

select id % 2 as odd, percentile_cont(0.5) within group (order by x) filter (where x > 1), count(*) from t group by 1 order by 1;
----
odd:integer|percentile_cont:double precision|count:bigint
0|5.5|2
1|2|3
SELECT 2

select percentile_cont(0.5) within group (order by x), percentile_cont(null) within group (order by x) from t where false;
----
percentile_cont:double precision|percentile_cont:double precision
∅|∅
SELECT 1

select percentile_cont(1.5) within group (order by x) from t;
----
ERROR: 22003: percentile value 1.5 is not between 0 and 1

select '12.5'::jsonb -> 0, '12.5'::jsonb -> -1, '12.5'::jsonb -> 1, '"x"'::jsonb ->> 0, '12.5'::json -> 0, '12.5'::jsonb #> '{0}';
----
?column?:jsonb|?column?:jsonb|?column?:jsonb|?column?:text|?column?:json|?column?:jsonb
12.5|12.5|∅|x|∅|∅
SELECT 1

select jsonb_set('{"a":1}', '{b}', '2'), jsonb_set('{"a":1}', '{b}', '2', false), jsonb_set('{"a":1}', '{a}', '2', false), jsonb_set('{"a":{"b":1}}', '{a,c}', '[1]'), jsonb_set('{"a":1}', '{x,c}', '1');
----
jsonb_set:jsonb|jsonb_set:jsonb|jsonb_set:jsonb|jsonb_set:jsonb|jsonb_set:jsonb
{"a": 1, "b": 2}|{"a": 1}|{"a": 2}|{"a": {"b": 1, "c": [1]}}|{"a": 1}
SELECT 1

select jsonb_set('[1,2,3]', '{1}', '9'), jsonb_set('[1,2,3]', '{-1}', '9'), jsonb_set('[1,2,3]', '{7}', '9'), jsonb_set('[1,2,3]', '{-7}', '9'), jsonb_set('[]', '{0}', '9'), jsonb_set('[]', '{0}', '9', false);
----
jsonb_set:jsonb|jsonb_set:jsonb|jsonb_set:jsonb|jsonb_set:jsonb|jsonb_set:jsonb|jsonb_set:jsonb
[1, 9, 3]|[1, 2, 9]|[1, 2, 3, 9]|[9, 1, 2, 3]|[9]|[]
SELECT 1

select jsonb_set('{"a":{"b":[1,{"c":2}]}}', '{a,b,1,c}', '9'), jsonb_set('{"a":5}', '{a,b}', '9'), jsonb_set('{"a":1}', '{}', '9');
----
jsonb_set:jsonb|jsonb_set:jsonb|jsonb_set:jsonb
{"a": {"b": [1, {"c": 9}]}}|{"a": 5}|{"a": 1}
SELECT 1

select jsonb_insert('{"a":[0,1,2]}', '{a,1}', '"new"'), jsonb_insert('{"a":[0,1,2]}', '{a,1}', '"new"', true), jsonb_insert('{"a":1}', '{b}', '2'), jsonb_insert('[1,2]', '{5}', '9'), jsonb_insert('[1,2]', '{-5}', '9', true);
----
jsonb_insert:jsonb|jsonb_insert:jsonb|jsonb_insert:jsonb|jsonb_insert:jsonb|jsonb_insert:jsonb
{"a": [0, "new", 1, 2]}|{"a": [0, 1, "new", 2]}|{"a": 1, "b": 2}|[1, 2, 9]|[9, 1, 2]
SELECT 1

select '{"a":{"b":1,"c":2}}'::jsonb #- '{a,b}', '[1,[2,3]]'::jsonb #- '{1,-1}', '[1,2]'::jsonb #- '{5}', '{"a":1}'::jsonb #- '{}', '{"a":1}'::jsonb #- '{x,y}';
----
?column?:jsonb|?column?:jsonb|?column?:jsonb|?column?:jsonb|?column?:jsonb
{"a": {"c": 2}}|[1, [2]]|[1, 2]|{"a": 1}|{"a": 1}
SELECT 1

select jsonb_set('[1,2,3]', '{x}', '9');
----
ERROR: 22P02: path element at position 1 is not an integer: "x"

select jsonb_set('5', '{x}', '9');
----
ERROR: 22023: cannot set path in scalar

select '5'::jsonb #- '{a}';
----
ERROR: 22023: cannot delete path in scalar

select jsonb_set('{"a":1}', array[null], '9');
----
ERROR: 22004: path element at position 1 is null

select jsonb_insert('{"a":1}', '{a}', '2');
----
ERROR: 22023: cannot replace existing key
HINT: Try using the function jsonb_set to replace key value.

drop table t;
----
DROP TABLE

