# Aggregates of pairs, and functions of PostgreSQL that came later: all answers are those of PostgreSQL 15.18.
create table pairs (g int, y float8, x float8);
----
CREATE TABLE

insert into pairs values (1, 1, 2), (1, 2, 4), (1, 4, 5), (1, null, 9), (1, 9, null), (2, 3, 3), (3, 1, 1), (3, 1, 2);
----
INSERT 0 8

select g, regr_count(y, x), corr(y, x), covar_pop(y, x), covar_samp(y, x) from pairs group by g order by g;
----
g:integer|regr_count:bigint|corr:double precision|covar_pop:double precision|covar_samp:double precision
1|3|0.9285714285714286|1.4444444444444444|2.1666666666666665
2|1|∅|0|∅
3|2|∅|0|0
SELECT 3

select g, regr_avgx(y, x), regr_avgy(y, x), regr_sxx(y, x), regr_syy(y, x), regr_sxy(y, x) from pairs group by g order by g;
----
g:integer|regr_avgx:double precision|regr_avgy:double precision|regr_sxx:double precision|regr_syy:double precision|regr_sxy:double precision
1|3.6666666666666665|2.3333333333333335|4.666666666666666|4.666666666666666|4.333333333333333
2|3|3|0|0|0
3|1.5|1|0.5|0|0
SELECT 3

select g, regr_slope(y, x), regr_intercept(y, x), regr_r2(y, x) from pairs group by g order by g;
----
g:integer|regr_slope:double precision|regr_intercept:double precision|regr_r2:double precision
1|0.9285714285714286|-1.0714285714285718|0.8622448979591838
2|∅|∅|∅
3|0|1|1
SELECT 3

select regr_count(y, x), corr(y, x) from pairs where false;
----
regr_count:bigint|corr:double precision
0|∅
SELECT 1

select x, regr_count(y, x) over (order by x) from pairs where g = 1 order by x;
----
x:double precision|regr_count:bigint
2|1
4|2
5|3
9|3
∅|3
SELECT 5

select (date '2024-01-01', date '2024-01-10') overlaps (date '2024-01-10', date '2024-02-01'), (date '2024-01-01', date '2024-01-11') overlaps (date '2024-01-10', date '2024-02-01');
----
overlaps:boolean|overlaps:boolean
f|t
SELECT 1

select (timestamp '2024-01-01 10:00', interval '1 hour') overlaps (timestamp '2024-01-01 10:59', interval '1 hour'), (time '10:00', time '11:00') overlaps (time '11:00', time '10:30');
----
overlaps:boolean|overlaps:boolean
t|t
SELECT 1

select (timestamptz '2024-01-01 10:00Z', null) overlaps (timestamptz '2024-01-02 10:00Z', timestamptz '2024-01-03 10:00Z'), (timestamp '2024-01-05', timestamp '2024-01-01') overlaps (timestamp '2024-01-02', null);
----
overlaps:boolean|overlaps:boolean
∅|t
SELECT 1

select sind(30), cosd(60), tand(45), cotd(45), sind(-150), cosd(120), asind(0.5), acosd(-0.5), atand(1), atan2d(1, -1), tand(180);
----
sind:double precision|cosd:double precision|tand:double precision|cotd:double precision|sind:double precision|cosd:double precision|asind:double precision|acosd:double precision|atand:double precision|atan2d:double precision|tand:double precision
0.5|0.5|1|1|-0.5|-0.5|30|120|45|135|0
SELECT 1

select asinh(0), acosh(1), atanh(0), atanh(1);
----
asinh:double precision|acosh:double precision|atanh:double precision|atanh:double precision
0|0|0|Infinity
SELECT 1

select acosh(0.5);
----
ERROR: 22003: input is out of range

select width_bucket(5, array[1, 5, 10]), width_bucket(0, array[1, 5, 10]), width_bucket('m'::text, array['a', 'n']);
----
width_bucket:integer|width_bucket:integer|width_bucket:integer
2|0|1
SELECT 1

select pg_size_pretty(12345.5::numeric), pg_size_pretty(10::numeric), pg_size_pretty(-1234567890::numeric), pg_size_bytes('10 kB'), pg_size_bytes('1.5 GB'), pg_size_bytes('7');
----
pg_size_pretty:text|pg_size_pretty:text|pg_size_pretty:text|pg_size_bytes:bigint|pg_size_bytes:bigint|pg_size_bytes:bigint
12 kB|10 bytes|-1177 MB|10240|1610612736|7
SELECT 1

select pg_size_bytes('1 XB');
----
ERROR: 22023: invalid size: "1 XB"
DETAIL: Invalid size unit: "XB".
HINT: Valid units are "bytes", "B", "kB", "MB", "GB", "TB", and "PB".

select json_object('{a,1,b,NULL}'), json_object('{{a,1},{b,2}}'), jsonb_object('{a,b}', '{1,2}');
----
json_object:json|json_object:json|jsonb_object:jsonb
{"a" : "1", "b" : null}|{"a" : "1", "b" : "2"}|{"a": "1", "b": "2"}
SELECT 1

select json_object('{a,1,b}');
----
ERROR: 2202E: array must have even number of elements

select jsonb_object('{a,NULL}'::text[], '{1,2}');
----
ERROR: 22004: null value not allowed for object key

select jsonb_set_lax('{"a": 1, "b": 2}', '{a}', null), jsonb_set_lax('{"a": 1}', '{a}', null, true, 'delete_key'), jsonb_set_lax('{"a": 1}', '{a}', null, true, 'return_target'), jsonb_set_lax('{"a": 1}', '{a}', '5');
----
jsonb_set_lax:jsonb|jsonb_set_lax:jsonb|jsonb_set_lax:jsonb|jsonb_set_lax:jsonb
{"a": null, "b": 2}|{}|{"a": 1}|{"a": 5}
SELECT 1

select jsonb_set_lax('{"a": 1}', '{a}', null, true, 'raise_exception');
----
ERROR: 22004: JSON value must not be null
DETAIL: Exception was raised because null_value_treatment is "raise_exception".
HINT: To avoid, either change the null_value_treatment argument or ensure that an SQL NULL is not passed.

select regexp_replace('a1b2c3', '\d', 'X', 3), regexp_replace('a1b2c3', '\d', 'X', 1, 2), regexp_replace('a1b2c3', '[A-Z]', '*', 1, 0, 'i'), regexp_replace('a1b2c3', '\d', 'X', 'g');
----
regexp_replace:text|regexp_replace:text|regexp_replace:text|regexp_replace:text
a1bXc3|a1bXc3|*1*2*3|aXbXcX
SELECT 1

select regexp_substr('a1b22c333', '\d+', 1, 2), regexp_substr('a1b22c333', '(\w)(\d+)', 3, 1, 'i', 2), regexp_instr('a1b22c333', '\d+', 1, 2), regexp_instr('a1b22c333', '\d+', 1, 2, 1), regexp_instr('a1b2', 'x');
----
regexp_substr:text|regexp_substr:text|regexp_instr:integer|regexp_instr:integer|regexp_instr:integer
22|22|4|6|0
SELECT 1

select regexp_substr('a', 'a', 0);
----
ERROR: 22023: invalid value for parameter "start": 0

drop table pairs;
----
DROP TABLE

# Whether a row was changed since it was read: the numbers are not PostgreSQL's, but they change when it does.
create table versions (id int primary key, price numeric(9, 2), body jsonb);
----
CREATE TABLE

insert into versions values (1, 1.5, '{"a": 1}'), (2, 1.5, '{"a": 1}');
----
INSERT 0 2

select xmin = v.xmin, pg_typeof(xmin) from versions v order by id;
----
?column?:boolean|pg_typeof:regtype
t|xid
t|xid
SELECT 2

create table seen as select id, xmin as version from versions;
----
SELECT 2

update versions v set price = 2 from seen where seen.id = v.id and v.id = 1 and v.xmin = seen.version;
----
UPDATE 1

update versions v set price = 3 from seen where seen.id = v.id and v.id = 1 and v.xmin = seen.version;
----
UPDATE 0

with changed as (update versions set price = 4.50 where id = 2 returning id, xmin as version) insert into seen select id + 10, version from changed;
----
INSERT 0 1

select s.id, s.version = v.xmin as is_current from seen s join versions v on v.id = s.id % 10 order by s.id;
----
id:integer|is_current:boolean
1|f
2|f
12|t
SELECT 3

select price from versions order by id;
----
price:numeric(9,2)
2.00
4.50
SELECT 2

drop table versions, seen;
----
DROP TABLE

