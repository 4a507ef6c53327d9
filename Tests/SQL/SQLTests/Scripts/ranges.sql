# Range types: all answers are those of PostgreSQL 15.18.
select '[1,5)'::int4range, '(1,5]'::int4range, '[3,3)'::int4range, '(1,2)'::int4range, '(,)'::int8range, '[,3]'::int4range, 'empty'::int4range, ' EMPTY '::int4range;
----
int4range:int4range|int4range:int4range|int4range:int4range|int4range:int4range|int8range:int8range|int4range:int4range|int4range:int4range|int4range:int4range
[1,5)|[2,6)|empty|empty|(,)|(,4)|empty|empty
SELECT 1

select '[1.50, 2 )'::numrange, '[3,3]'::numrange, '[2024-05-17,2024-05-17]'::daterange, '[2024-01-01,infinity]'::daterange, '["2024-05-17 10:00",)'::tsrange, '[2024-05-17 10:00+02,2024-05-17 12:00+02]'::tstzrange;
----
numrange:numrange|numrange:numrange|daterange:daterange|daterange:daterange|tsrange:tsrange|tstzrange:tstzrange
[1.50,2)|[3,3]|[2024-05-17,2024-05-18)|[2024-01-01,infinity]|["2024-05-17 10:00:00",)|["2024-05-17 08:00:00+00","2024-05-17 10:00:00+00"]
SELECT 1

select '1,5'::int4range;
----
ERROR: 22P02: malformed range literal: "1,5"
POSITION: 8
DETAIL: Missing left parenthesis or bracket.

select '[1;5)'::int4range;
----
ERROR: 22P02: malformed range literal: "[1;5)"
POSITION: 8
DETAIL: Missing comma after lower bound.

select '[1,5'::int4range;
----
ERROR: 22P02: malformed range literal: "[1,5"
POSITION: 8
DETAIL: Unexpected end of input.

select '[1,5,6)'::int4range;
----
ERROR: 22P02: malformed range literal: "[1,5,6)"
POSITION: 8
DETAIL: Too many commas.

select '[1,5) x'::int4range;
----
ERROR: 22P02: malformed range literal: "[1,5) x"
POSITION: 8
DETAIL: Junk after right parenthesis or bracket.

select '[a,5)'::int4range;
----
ERROR: 22P02: invalid input syntax for type integer: "a"
POSITION: 8

select '[5,1)'::int4range;
----
ERROR: 22000: range lower bound must be less than or equal to range upper bound
POSITION: 8

select '[1,2147483647]'::int4range;
----
ERROR: 22003: integer out of range
POSITION: 8

select int4range(1,5), int4range(1,5,'[]'), int4range(null,5), int8range(1,null,'(]'), numrange(1.1,2.2), daterange('2024-01-01','2024-02-01'), tsrange('2024-01-01','2024-02-01','()'), int4range(3,3);
----
int4range:int4range|int4range:int4range|int4range:int4range|int8range:int8range|numrange:numrange|daterange:daterange|tsrange:tsrange|int4range:int4range
[1,5)|[1,6)|(,5)|[2,)|[1.1,2.2)|[2024-01-01,2024-02-01)|("2024-01-01 00:00:00","2024-02-01 00:00:00")|empty
SELECT 1

select int4range(1,5,'x');
----
ERROR: 42601: invalid range bound flags
HINT: Valid values are "[]", "[)", "(]", and "()".

select int4range(1,5,null);
----
ERROR: 22000: range constructor flags argument must not be null

select int4range(5,1);
----
ERROR: 22000: range lower bound must be less than or equal to range upper bound

select lower('[1,5)'::int4range), upper('[1,5)'::int4range), lower('(,5)'::int4range), upper('empty'::int4range), isempty('[1,1)'::int4range), lower_inc('[1,5)'::int4range), upper_inc('[1,5]'::numrange), lower_inf('(,5)'::int4range), upper_inf('(,5)'::int4range);
----
lower:integer|upper:integer|lower:integer|upper:integer|isempty:boolean|lower_inc:boolean|upper_inc:boolean|lower_inf:boolean|upper_inf:boolean
1|5|∅|∅|t|t|t|t|f
SELECT 1

select int4range(1,5) @> 3, int4range(1,5) @> 5, 3 <@ int4range(1,5), int4range(1,5) @> int4range(2,3), int4range(2,3) <@ int4range(1,5), int4range(1,5) @> 'empty', int4range(1,5) && int4range(4,9), int4range(1,5) && int4range(5,9);
----
?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean
t|f|t|t|t|t|t|f
SELECT 1

select int4range(1,5) << int4range(5,9), int4range(5,9) >> int4range(1,5), int4range(1,5) &< int4range(2,5), int4range(2,5) &> int4range(1,5), int4range(1,5) -|- int4range(5,9), numrange(1,5,'[]') -|- numrange(5,9,'[]'), numrange(1,5) -|- numrange(5,9);
----
?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean
t|t|t|t|t|f|t
SELECT 1

select int4range(1,5) + int4range(3,9), int4range(1,5) * int4range(3,9), int4range(1,5) - int4range(3,9), int4range(1,9) - int4range(1,3), int4range(1,5) * int4range(7,9), range_merge(int4range(1,3), int4range(7,9)), int4range(1,5) - int4range(7,9), int4range(1,5) - int4range(0,9);
----
?column?:int4range|?column?:int4range|?column?:int4range|?column?:int4range|?column?:int4range|range_merge:int4range|?column?:int4range|?column?:int4range
[1,9)|[3,5)|[1,3)|[3,9)|empty|[1,9)|[1,5)|empty
SELECT 1

select int4range(1,3) + int4range(7,9);
----
ERROR: 22000: result of range union would not be contiguous

select int4range(1,9) - int4range(3,5);
----
ERROR: 22000: result of range difference would not be contiguous

select int4range(1,5) = int4range(1,5), int4range(1,5) < int4range(1,6), int4range(1,5) < int4range(2,3), 'empty'::int4range < int4range(null,1), int4range(null,3) < int4range(1,2), numrange(1,5) < numrange(1,5,'[]'), numrange(1,5,'()') > numrange(1,5), int4range(1,null) > int4range(1,100);
----
?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean
t|t|t|t|t|t|t|t
SELECT 1

select int4range(1,5) @> '3';
----
ERROR: 22P02: malformed range literal: "3"
POSITION: 26
DETAIL: Missing left parenthesis or bracket.

select int4range(1,5) @> 3.5;
----
ERROR: 42883: operator does not exist: int4range @> numeric
POSITION: 23
HINT: No operator matches the given name and argument types. You might need to add explicit type casts.

select int4range(1,5) && int8range(1,5);
----
ERROR: 42883: operator does not exist: int4range && int8range
POSITION: 23
HINT: No operator matches the given name and argument types. You might need to add explicit type casts.

select pg_typeof(int4range(1,5)), pg_typeof(lower(int8range(1,5))), pg_typeof(lower(tstzrange(now(),null))), lower('ABC');
----
pg_typeof:regtype|pg_typeof:regtype|pg_typeof:regtype|lower:text
int4range|bigint|timestamp with time zone|abc
SELECT 1

select array[int4range(1,5), 'empty'], '{"[1,3)","empty"}'::int4range[], (array[int4range(1,5)])[1], int4range(1,5)::text, '[1,2)'::text::int4range;
----
array:int4range[]|int4range:int4range[]|array:int4range|int4range:text|int4range:int4range
{"[1,5)",empty}|{"[1,3)",empty}|[1,5)|[1,5)|[1,2)
SELECT 1

select to_json(int4range(1,5)), coalesce(null, int4range(1,2)), greatest(int4range(1,2), int4range(3,4));
----
to_json:json|coalesce:int4range|greatest:int4range
"[1,5)"|[1,2)|[3,4)
SELECT 1

create table stays (room int, during daterange, primary key (room, during));
----
CREATE TABLE

insert into stays values (1, '[2024-01-01,2024-01-05]'), (1, '[2024-02-01,2024-02-03)'), (2, 'empty'), (2, '(,2024-01-01)'), (3, '[2024-03-01,)');
----
INSERT 0 5

insert into stays values (1, '[2024-01-01,2024-01-06)');
----
ERROR: 23505: duplicate key value violates unique constraint "stays_pkey"
DETAIL: Key (room, during)=(1, [2024-01-01,2024-01-06)) already exists.

select * from stays order by during, room;
----
room:integer|during:daterange
2|empty
2|(,2024-01-01)
1|[2024-01-01,2024-01-06)
1|[2024-02-01,2024-02-03)
3|[2024-03-01,)
SELECT 5

select * from stays order by during desc, room;
----
room:integer|during:daterange
3|[2024-03-01,)
1|[2024-02-01,2024-02-03)
1|[2024-01-01,2024-01-06)
2|(,2024-01-01)
2|empty
SELECT 5

select room from stays where during @> date '2024-01-03' order by room;
----
room:integer
1
SELECT 1

select room, during from stays where during = '[2024-02-01,2024-02-03)';
----
room:integer|during:daterange
1|[2024-02-01,2024-02-03)
SELECT 1

select room, during from stays where during > '[2024-01-10,2024-02-03)' order by during;
----
room:integer|during:daterange
1|[2024-02-01,2024-02-03)
3|[2024-03-01,)
SELECT 2

select upper(during) - lower(during) as days, count(*) from stays group by 1 order by 1;
----
days:integer|count:bigint
2|1
5|1
∅|3
SELECT 3

update stays set during = during + '[2024-01-06,2024-01-08)' where room = 1 and during && '[2024-01-05,2024-01-06)' returning *;
----
room:integer|during:daterange
1|[2024-01-01,2024-01-08)
UPDATE 1

select distinct during from stays order by 1;
----
during:daterange
empty
(,2024-01-01)
[2024-01-01,2024-01-08)
[2024-02-01,2024-02-03)
[2024-03-01,)
SELECT 5

create index on stays (during);
----
CREATE INDEX

select count(*) from stays where during < '(2024-01-01,)';
----
count:bigint
3
SELECT 1

drop table stays;
----
DROP TABLE

select oid::regtype, rngsubtype::regtype from pg_range join pg_type on rngtypid = oid order by 1;
----
oid:regtype|rngsubtype:regtype
int4range|integer
numrange|numeric
tsrange|timestamp without time zone
tstzrange|timestamp with time zone
daterange|date
int8range|bigint
SELECT 6

CREATE TYPE wordrange AS RANGE (subtype = text);
SELECT '{}'::wordmultirange
----
CREATE TYPE
ERROR: 0A000: the multirange of a user's range type is not supported
POSITION: 63

CREATE TABLE booked (at tsmultirange PRIMARY KEY)
----
ERROR: 0A000: a key of a multirange type is not supported
POSITION: 38

