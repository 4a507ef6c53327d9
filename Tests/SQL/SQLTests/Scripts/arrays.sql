# Arrays, functions that yield rows, and functions found by the catalog: all answers are those of PostgreSQL 15.18.

select '{1,2,3}'::int[], '{}'::int[], '{{1,2},{3,4}}'::int[], '[0:2]={5,6,7}'::int[], '{a,"b c",NULL,"null",""}'::text[];
----
int4:integer[]|int4:integer[]|int4:integer[]|int4:integer[]|text:text[]
{1,2,3}|{}|{{1,2},{3,4}}|[0:2]={5,6,7}|{a,"b c",NULL,"null",""}
SELECT 1

select array[1,2,3], array[1.5,2], array['a','b'], array[array[1,2],array[3,4]], array[[1,2],[3,4]], array[]::int[];
----
array:integer[]|array:numeric[]|array:text[]|array:integer[]|array:integer[]|array:integer[]
{1,2,3}|{1.5,2}|{a,b}|{{1,2},{3,4}}|{{1,2},{3,4}}|{}
SELECT 1

select array[1,null,3], array[null], array[null]::int[], array['1','2']::int[], array[1,2]::text[];
----
array:integer[]|array:text[]|array:integer[]|array:integer[]|array:text[]
{1,NULL,3}|{NULL}|{NULL}|{1,2}|{1,2}
SELECT 1

select (array[1,2,3])[2], (array[[1,2],[3,4]])[2][1], (array[1,2,3])[5], (array[[1,2],[3,4]])[1];
----
array:integer|array:integer|array:integer|array:integer
2|3|∅|∅
SELECT 1

select (array[1,2,3,4])[2:3], (array[1,2,3,4])[:2], (array[1,2,3,4])[3:], (array[[1,2],[3,4]])[1:2][2:2], (array[[1,2],[3,4]])[2:2], (array[1,2])[5:6];
----
array:integer[]|array:integer[]|array:integer[]|array:integer[]|array:integer[]|array:integer[]
{2,3}|{1,2}|{3,4}|{{2},{4}}|{{3,4}}|{}
SELECT 1

select 1 = any(array[1,2]), 3 = any(array[1,2]), null = any(array[1,2]), 1 = any(array[2,null]), 1 <> all(array[2,3]), 1 = any('{}'::int[]), 1 = all('{}'::int[]);
----
?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean
t|f|∅|∅|t|f|t
SELECT 1

select 2 > any('{1,2}'), 'a' = any('{a,b}'), 1 = any(null::int[]), 'x' like any(array['x%','y']);
----
?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean
t|t|∅|t
SELECT 1

select array[1,2] || array[3], array[1,2] || 3, 0 || array[1,2], array[1,2] || '{3,4}', array[1,2] || null::int[], null::int[] || 3, array[[1,2]] || array[3,4], array['a'] || 'b'::text;
----
?column?:integer[]|?column?:integer[]|?column?:integer[]|?column?:integer[]|?column?:integer[]|?column?:integer[]|?column?:integer[]|?column?:text[]
{1,2,3}|{1,2,3}|{0,1,2}|{1,2,3,4}|{1,2}|{3}|{{1,2},{3,4}}|{a,b}
SELECT 1

select array[1,2] = array[1,2], array[1,2] < array[1,3], array[1,2] < array[1,2,3], array[1,null] = array[1,null], '[0:1]={1,2}'::int[] = array[1,2], array[1,2] @> array[2], array[2] <@ array[1,2], array[1,2] && array[2,3];
----
?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean
t|t|t|t|f|t|t|t
SELECT 1

select array_length(array[1,2,3],1), array_length('{}'::int[],1), array_upper(array[1,2],1), array_lower('[0:1]={1,2}'::int[],1), array_ndims(array[[1],[2]]), array_dims('[0:1][2:2]={{1},{2}}'::int[]), cardinality(array[[1],[2]]), cardinality('{}'::int[]);
----
array_length:integer|array_length:integer|array_upper:integer|array_lower:integer|array_ndims:integer|array_dims:text|cardinality:integer|cardinality:integer
3|∅|2|0|2|[0:1][2:2]|2|0
SELECT 1

select array_append(array[1],2), array_append(null,2), array_prepend(0,array[1]), array_cat(array[1],array[2]), array_position(array['a','b'],'b'), array_position(array[1,2,1],1,2), array_positions(array[1,2,1],1), array_remove(array[1,2,1],1), array_replace(array[1,2,1],1,9), array_position(array[1,null],null);
----
array_append:integer[]|array_append:integer[]|array_prepend:integer[]|array_cat:integer[]|array_position:integer|array_position:integer|array_positions:integer[]|array_remove:integer[]|array_replace:integer[]|array_position:integer
{1,2}|{2}|{0,1}|{1,2}|2|3|{1,3}|{2}|{9,2,9}|2
SELECT 1

select array_to_string(array[1,null,3],','), array_to_string(array[1,null,3],',','*'), string_to_array('a,b,c',','), string_to_array('a,b,c',',','b'), string_to_array('abc',null), string_to_array('',','), string_to_array('abc','');
----
array_to_string:text|array_to_string:text|string_to_array:text[]|string_to_array:text[]|string_to_array:text[]|string_to_array:text[]|string_to_array:text[]
1,3|1,*,3|{a,b,c}|{a,NULL,c}|{a,b,c}|{}|{abc}
SELECT 1

select array_fill(7,array[3]), array_fill(7,array[2,2],array[0,1]), array_fill(null::int,array[2]), trim_array(array[1,2,3],2);
----
array_fill:integer[]|array_fill:integer[]|array_fill:integer[]|trim_array:integer[]
{7,7,7}|[0:1][1:2]={{7,7},{7,7}}|{NULL,NULL}|{1}
SELECT 1

select trim_array('[-2147483648:-2147483647]={1,2}'::int[], 2);
----
trim_array:integer[]
{}
SELECT 1

select unnest(array[1,2,3]);
----
unnest:integer
1
2
3
SELECT 3

select unnest(array[1,2]), unnest(array['a','b','c']);
----
unnest:integer|unnest:text
1|a
2|b
∅|c
SELECT 3

select generate_subscripts(array['a','b'],1) as i, 'x' as y;
----
i:integer|y:text
1|x
2|x
SELECT 2

select unnest(array[[1,2],[3,4]]) order by 1 desc limit 2;
----
unnest:integer
4
3
SELECT 2

select * from unnest(array[1,2]) x;
----
x:integer
1
2
SELECT 2

select * from unnest(array[1,2]) with ordinality as t(a,b);
----
a:integer|b:bigint
1|1
2|2
SELECT 2

select * from unnest(array['a','b']) with ordinality;
----
unnest:text|ordinality:bigint
a|1
b|2
SELECT 2

select * from rows from (unnest(array[1,2]), generate_series(1,3)) as t(a,b);
----
a:integer|b:integer
1|1
2|2
∅|3
SELECT 3

select * from generate_series(1,3) g, unnest(array[g,g*10]) u;
----
g:integer|u:integer
1|1
1|10
2|2
2|20
3|3
3|30
SELECT 6

select * from generate_series('2024-01-01'::date,'2024-01-03','1 day');
----
generate_series:timestamp with time zone
2024-01-01 00:00:00+00
2024-01-02 00:00:00+00
2024-01-03 00:00:00+00
SELECT 3

select g from generate_series(1,10,3) g;
----
g:integer
1
4
7
10
SELECT 4

select generate_series(3,1,-1), 'a';
----
generate_series:integer|?column?:text
3|a
2|a
1|a
SELECT 3

select * from generate_series(1.0,2.0,0.5);
----
generate_series:numeric
1.0
1.5
2.0
SELECT 3

select array(select g from generate_series(1,3) g), array(select 1 where false);
----
array:integer[]|array:integer[]
{1,2,3}|{}
SELECT 1

select array_agg(g), array_agg(g order by g desc), string_agg(g::text,',' order by g desc), array_agg(distinct g%2 order by g%2 desc), array_agg(g) filter (where g>5) from generate_series(1,4) g;
----
array_agg:integer[]|array_agg:integer[]|string_agg:text|array_agg:integer[]|array_agg:integer[]
{1,2,3,4}|{4,3,2,1}|4,3,2,1|{1,0}|∅
SELECT 1

select array_agg(array[g,g]) from generate_series(1,2) g;
----
array_agg:integer[]
{{1,1},{2,2}}
SELECT 1

select pg_typeof(array[1]), pg_typeof(array['a']), pg_typeof(array_agg(1)), pg_typeof('{1}'::int2[]), pg_typeof('x'), pg_typeof(null), pg_typeof(array[1,2]||3::int8);
----
pg_typeof:regtype|pg_typeof:regtype|pg_typeof:regtype|pg_typeof:regtype|pg_typeof:regtype|pg_typeof:regtype|pg_typeof:regtype
integer[]|text[]|integer[]|smallint[]|unknown|unknown|bigint[]
SELECT 1

select 'pg_class'::regclass, 'pg_class'::regclass::oid, 1259::regclass, 1259::oid::regclass::text, 'int4'::regtype, 'integer[]'::regtype::oid, 1007::regtype, 'varchar(10)'::regtype;
----
regclass:regclass|oid:oid|regclass:regclass|text:text|regtype:regtype|oid:oid|regtype:regtype|regtype:regtype
pg_class|1259|pg_class|pg_class|integer|1007|integer[]|character varying
SELECT 1

select '1 2 3'::int2vector, ('1 2 3'::int2vector)[0], '23 25'::oidvector, array_lower('1 2'::int2vector,1);
----
int2vector:int2vector|int2vector:smallint|oidvector:oidvector|array_lower:integer
1 2 3|1|23 25|0
SELECT 1

select 'abc'::"char", 'r'::"char" = 'r', 'a'::name || 'b', 'x'::name = 'x';
----
char:"char"|?column?:boolean|?column?:text|?column?:boolean
a|t|ab|t
SELECT 1

select json_agg(g), jsonb_agg(g), json_object_agg(g, g*2), jsonb_object_agg(g::text, g) from generate_series(1,2) g;
----
json_agg:json|jsonb_agg:jsonb|json_object_agg:json|jsonb_object_agg:jsonb
[1, 2]|[1, 2]|{ "1" : 2, "2" : 4 }|{"1": 1, "2": 2}
SELECT 1

select to_json(array[1,2]), to_jsonb(array[['a','b']]), array_to_json(array[1,null]), json_build_array(array[1,2],'x');
----
to_json:json|to_jsonb:jsonb|array_to_json:json|json_build_array:json
[1,2]|[["a", "b"]]|[1,null]|[[1,2], "x"]
SELECT 1

select regexp_match('foobarbequebaz','(bar)(beque)'), regexp_split_to_array('the quick brown','\s+'), regexp_matches('foobar','o','g');
----
regexp_match:text[]|regexp_split_to_array:text[]|regexp_matches:text[]
{bar,beque}|{the,quick,brown}|{o}
{bar,beque}|{the,quick,brown}|{o}
SELECT 2

select (string_to_array('a.b.c','.'))[2], (regexp_match('ab12','\d+'))[1];
----
string_to_array:text|regexp_match:text
b|12
SELECT 1

select '{1,2'::int[];
----
ERROR: 22P02: malformed array literal: "{1,2"
POSITION: 8
DETAIL: Unexpected end of input.

select '{1,{2}}'::int[];
----
ERROR: 22P02: malformed array literal: "{1,{2}}"
POSITION: 8
DETAIL: Unexpected "{" character.

select '{a}'::int[];
----
ERROR: 22P02: invalid input syntax for type integer: "a"
POSITION: 8

select 'x'::int[];
----
ERROR: 22P02: malformed array literal: "x"
POSITION: 8
DETAIL: Array value must start with "{" or dimension information.

select '{{1,2},{3}}'::int[];
----
ERROR: 22P02: malformed array literal: "{{1,2},{3}}"
POSITION: 8
DETAIL: Multidimensional arrays must have sub-arrays with matching dimensions.

select array[1,'a'];
----
ERROR: 22P02: invalid input syntax for type integer: "a"
POSITION: 16

select array[];
----
ERROR: 42P18: cannot determine type of empty array
POSITION: 8
HINT: Explicitly cast to the desired type, for example ARRAY[]::integer[].

select array[1,2] || 'a';
----
ERROR: 22P02: malformed array literal: "a"
POSITION: 22
DETAIL: Array value must start with "{" or dimension information.

select array[array[1],array[1,2]];
----
ERROR: 2202E: multidimensional arrays must have array expressions with matching dimensions

select 1 = any(1);
----
ERROR: 42809: op ANY/ALL (array) requires array on right side
POSITION: 10

select unnest(1);
----
ERROR: 42883: function unnest(integer) does not exist
POSITION: 8
HINT: No function matches the given name and argument types. You might need to add explicit type casts.

select * from t where unnest(array[1]) = 1;
----
ERROR: 42P01: relation "t" does not exist
POSITION: 15

select array_append(array[1],'x');
----
ERROR: 22P02: invalid input syntax for type integer: "x"
POSITION: 30

select 5::regclass, '-'::regclass;
----
regclass:regclass|regclass:regclass
5|-
SELECT 1

select 'nope'::regclass;
----
ERROR: 42P01: relation "nope" does not exist
POSITION: 8

select 'nope'::regtype;
----
ERROR: 42704: type "nope" does not exist
POSITION: 8

select make_interval(days => 5), make_interval(1,2), make_interval(hours=>1, mins=>30);
----
make_interval:interval|make_interval:interval|make_interval:interval
5 days|1 year 2 mons|01:30:00
SELECT 1

select lpad('x',3), round(2.5), current_schemas(true), current_schemas(false);
----
lpad:text|round:numeric|current_schemas:name[]|current_schemas:name[]
  x|3|{pg_catalog,public}|{public}
SELECT 1

select json_extract_path('{"a":{"b":1}}','a','b'), json_extract_path_text('{"a":{"b":1}}', variadic array['a','b']), '{"a":[1,2]}'::jsonb #> '{a,1}', '{"a":[1,2]}'::jsonb #>> array['a','0'], ('{"a":[1,2]}'::jsonb)['a'][1];
----
json_extract_path:json|json_extract_path_text:text|?column?:jsonb|?column?:text|jsonb:jsonb
1|1|2|1|2
SELECT 1

select key, value from jsonb_each_text('{"a":1,"b":"x"}');
----
key:text|value:text
a|1
b|x
SELECT 2

select greatest(array[1,2],array[1,3]), coalesce(null,array[1]), case when true then array[1] else '{2}' end, nullif(array[1],array[1]);
----
greatest:integer[]|coalesce:integer[]|case:integer[]|nullif:integer[]
{1,3}|{1}|{1}|∅
SELECT 1

select min(x), max(x), count(distinct x) from (values (array[1,2]),(array[1]),(array[1,2])) t(x);
----
min:integer[]|max:integer[]|count:bigint
{1}|{1,2}|2
SELECT 1

select x, count(*) from (values (array[1,2]),(array[1]),(array[1,2])) t(x) group by x order by x;
----
x:integer[]|count:bigint
{1}|1
{1,2}|2
SELECT 2

select int4('5'), text(5), date('2024-05-01'), float8(3), numeric(5);
----
ERROR: 42601: syntax error at or near ";"
POSITION: 69

select 1::oid = 1, '5'::oid + 0 = 5, oid '7' in (7,8), 3::xid = 3;
----
ERROR: 42883: operator does not exist: oid + integer
POSITION: 29
HINT: No operator matches the given name and argument types. You might need to add explicit type casts.

drop table if exists ta;
----
NOTICE: 00000: table "ta" does not exist, skipping
DROP TABLE

create table ta (id int primary key, tags text[], n int[], m numeric(5,2)[], v varchar(3)[], o oid, c "char", nm name);
----
CREATE TABLE

insert into ta values (1,'{a,b}','{1,2,3}','{1.234,5}','{abc,d}',5,'x','foo'),(2,array['c'],null,'{}','{}',6,'y','bar'),(3,'{}','{{1,2},{3,4}}',array[1,2],null,7,null,null);
----
INSERT 0 3

insert into ta values (4,null,null,null,'{abcd}');
----
ERROR: 22001: value too long for type character varying(3)

select * from ta order by id;
----
id:integer|tags:text[]|n:integer[]|m:numeric(5,2)[]|v:character varying(3)[]|o:oid|c:"char"|nm:name
1|{a,b}|{1,2,3}|{1.23,5.00}|{abc,d}|5|x|foo
2|{c}|∅|{}|{}|6|y|bar
3|{}|{{1,2},{3,4}}|{1.00,2.00}|∅|7|∅|∅
SELECT 3

select id from ta where 'a' = any(tags);
----
id:integer
1
SELECT 1

select id from ta where id = any('{1,3}') order by id;
----
id:integer
1
3
SELECT 2

select id from ta where id = any(array[1,3]) order by id;
----
id:integer
1
3
SELECT 2

select id from ta where id <> all('{1,3}') order by id;
----
id:integer
2
SELECT 1

select id from ta where tags @> array['a'];
----
id:integer
1
SELECT 1

select id, tags[1], n[2], n[1][2], n[1:2] from ta order by id;
----
id:integer|tags:text|n:integer|n:integer|n:integer[]
1|a|2|∅|{1,2}
2|c|∅|∅|∅
3|∅|∅|2|{{1,2},{3,4}}
SELECT 3

select id, unnest(tags) from ta order by 1,2;
----
id:integer|unnest:text
1|a
1|b
2|c
SELECT 3

select id, t from ta, unnest(tags) t order by 1,2;
----
id:integer|t:text
1|a
1|b
2|c
SELECT 3

select id, t, o from ta left join lateral unnest(tags) with ordinality u(t,o) on true order by 1,2;
----
ERROR: 42702: column reference "o" is ambiguous
POSITION: 15

select array_agg(id order by id desc), array_agg(tags[1] order by id) from ta;
----
array_agg:integer[]|array_agg:text[]
{3,2,1}|{a,c,NULL}
SELECT 1

select tags, count(*) from ta group by tags order by tags;
----
tags:text[]|count:bigint
{}|1
{a,b}|1
{c}|1
SELECT 3

select distinct n from ta order by n;
----
n:integer[]
{1,2,3}
{{1,2},{3,4}}
∅
SELECT 3

select id from ta order by tags desc, id;
----
id:integer
2
1
3
SELECT 3

update ta set tags = tags || 'z', n = array_append(n, 9) where id = 1 returning tags, n;
----
ERROR: 22P02: malformed array literal: "z"
POSITION: 30
DETAIL: Array value must start with "{" or dimension information.

update ta set n = '{7}' where tags = '{c}' returning *;
----
id:integer|tags:text[]|n:integer[]|m:numeric(5,2)[]|v:character varying(3)[]|o:oid|c:"char"|nm:name
2|{c}|{7}|{}|{}|6|y|bar
UPDATE 1

create table tk (k int[] primary key, v text);
----
CREATE TABLE

insert into tk values ('{2}','b'),('{1,2}','a'),('{1}','c'),('{}','d');
----
INSERT 0 4

insert into tk values ('{1}','again');
----
ERROR: 23505: duplicate key value violates unique constraint "tk_pkey"
DETAIL: Key (k)=({1}) already exists.

select * from tk order by k;
----
k:integer[]|v:text
{}|d
{1}|c
{1,2}|a
{2}|b
SELECT 4

select * from tk where k = '{1}';
----
k:integer[]|v:text
{1}|c
SELECT 1

select * from tk where k > '{1}' order by k;
----
k:integer[]|v:text
{1,2}|a
{2}|b
SELECT 2

drop table tk;
----
DROP TABLE

create index on ta (tags);
----
CREATE INDEX

select id from ta where tags = '{c}';
----
id:integer
2
SELECT 1

select array_length(tags,1) l, count(*) from ta group by 1 order by 1;
----
l:integer|count:bigint
1|1
2|1
∅|1
SELECT 3

select id, array(select x*2 from unnest(n) x) from ta order by id;
----
id:integer|array:integer[]
1|{2,4,6}
2|{14}
3|{2,4,6,8}
SELECT 3

select id, (select max(x) from unnest(n) x) from ta order by id;
----
id:integer|max:integer
1|3
2|7
3|4
SELECT 3

select id from ta where exists (select from unnest(tags) t where t = 'a');
----
id:integer
1
SELECT 1

select unnest(n), generate_subscripts(n,1) from ta where id = 1;
----
unnest:integer|generate_subscripts:integer
1|1
2|2
3|3
SELECT 3

select o, o::regclass from ta where id = 1;
----
o:oid|o:regclass
5|5
SELECT 1

select c = 'x', c, nm = 'foo', nm || 'x', nm::text from ta where id = 1;
----
?column?:boolean|c:"char"|?column?:boolean|?column?:text|nm:text
t|x|t|foox|foo
SELECT 1

select id, case when c in ('x','y') then 'in' else 'out' end from ta order by id;
----
id:integer|case:text
1|in
2|in
3|out
SELECT 3

select sum(x) from ta, unnest(n) x;
----
sum:bigint
23
SELECT 1

select count(*) from ta, generate_series(1,id);
----
count:bigint
6
SELECT 1

drop table ta;
----
DROP TABLE

select '{1,2}'::int[]::text, '{1,2}'::int[]::text[], '{1.5,2.5}'::numeric[]::int[], array[1,2]::varchar, '{t,f}'::bool[];
----
text:text|text:text[]|int4:integer[]|array:character varying|bool:boolean[]
{1,2}|{1,2}|{2,3}|{1,2}|{t,f}
SELECT 1

select array['2024-01-01'::date, null], array[now()] = array[now()], '{"2024-01-01 10:00"}'::timestamp[];
----
array:date[]|?column?:boolean|timestamp:timestamp without time zone[]
{2024-01-01,NULL}|t|{"2024-01-01 10:00:00"}
SELECT 1

select '{"a\\b","c\"d","e,f","{g}"," h "}'::text[];
----
text:text[]
{"a\\b","c\"d","e,f","{g}"," h "}
SELECT 1

select e'{"a\nb"}'::text[], array['NULL','null',null,''];
----
text:text[]|array:text[]
{"a
b"}|{"NULL","null",NULL,""}
SELECT 1

select array[1,2,3] <> array[1,2], array[3] > array[1,2], array_cat(null,array[1]), array_cat(null,null::int[]);
----
?column?:boolean|?column?:boolean|array_cat:integer[]|array_cat:integer[]
t|t|{1}|∅
SELECT 1

select count(*) filter (where x = any('{1,2}')) from generate_series(1,5) x;
----
count:bigint
2
SELECT 1

select x from generate_series(1,3) x where x = any(select unnest(array[1,3]));
----
x:integer
1
3
SELECT 2

select * from unnest(array[1,2],array['a','b','c']) as t(a,b);
----
a:integer|b:text
1|a
2|b
∅|c
SELECT 3

select row_number() over (order by x), unnest(array[x,x]) from generate_series(1,2) x;
----
row_number:bigint|unnest:integer
1|1
1|1
2|2
2|2
SELECT 4

select g, generate_series(1,g) from generate_series(1,3) g where g > 1 group by g order by 1,2;
----
g:integer|generate_series:integer
2|1
2|2
3|1
3|2
3|3
SELECT 5

select distinct unnest(array[1,1,2]);
----
unnest:integer
1
2
SELECT 2

select count(*) from (select unnest(array[1,2,3])) t;
----
count:bigint
3
SELECT 1

select coalesce((select array_agg(x) from generate_series(1,0) x), '{}');
----
coalesce:integer[]
{}
SELECT 1

select (select array_agg(x) from unnest(array[3,1,2]) x);
----
array_agg:integer[]
{3,1,2}
SELECT 1

select string_agg(distinct x::text, ',') from unnest(array[3,1,3]) x;
----
string_agg:text
1,3
SELECT 1

select array_agg(distinct x order by x desc) from unnest(array[3,1,3]) x;
----
array_agg:integer[]
{3,1}
SELECT 1

select array_agg(x order by y) from (values (1,3),(2,2),(3,1)) t(x,y);
----
array_agg:integer[]
{3,2,1}
SELECT 1

select array_agg(distinct x order by y) from (values (1,3),(2,2),(3,1)) t(x,y);
----
ERROR: 42P10: in an aggregate with DISTINCT, ORDER BY expressions must appear in argument list
POSITION: 38

select json_agg(x order by x desc) from generate_series(1,3) x;
----
json_agg:json
[3, 2, 1]
SELECT 1

select '[1:3]={1,2,3}'::int[], '[2]={1,2}'::int[], '[2:1]={}'::int[];
----
ERROR: 2202E: upper bound cannot be less than lower bound
POSITION: 52

select '{1,2}x'::int[];
----
ERROR: 22P02: malformed array literal: "{1,2}x"
POSITION: 8
DETAIL: Junk after closing right brace.

select '{1 2}'::int[];
----
ERROR: 22P02: invalid input syntax for type integer: "1 2"
POSITION: 8

select '{"1"2}'::int[];
----
ERROR: 22P02: malformed array literal: "{"1"2}"
POSITION: 8
DETAIL: Unexpected array element.

select '[1:2]={1}'::int[];
----
ERROR: 22P02: malformed array literal: "[1:2]={1}"
POSITION: 8
DETAIL: Specified array dimensions do not match array contents.

select '{1,}'::int[];
----
ERROR: 22P02: malformed array literal: "{1,}"
POSITION: 8
DETAIL: Unexpected "}" character.

select '{,1}'::int[];
----
ERROR: 22P02: malformed array literal: "{,1}"
POSITION: 8
DETAIL: Unexpected "," character.

select '{{{{{{{1}}}}}}}'::int[];
----
ERROR: 54000: number of array dimensions (7) exceeds the maximum allowed (6)
POSITION: 8

select 1 = any('{a}');
----
ERROR: 22P02: invalid input syntax for type integer: "a"
POSITION: 16

select array[1,2][1];
----
ERROR: 42601: syntax error at or near "["
POSITION: 18

select (array['a','b'])[1] || 'x';
----
?column?:text
ax
SELECT 1

select format('%s %s', 'a', array[1,2]), concat(array[1,2],'x'), array[1,2]::text || 'x';
----
format:text|concat:text|?column?:text
a {1,2}|{1,2}x|{1,2}x
SELECT 1

select quote_ident('user'), quote_literal(array[1]::text);
----
quote_ident:text|quote_literal:text
"user"|'{1}'
SELECT 1

select to_char(1234.5,'9,999.99'), to_date('2024','YYYY'), extract(year from date '2024-01-01'), date_part('month', date '2024-05-01'), age(date '2024-01-01', date '2023-01-01');
----
to_char:text|to_date:date|extract:numeric|date_part:double precision|age:interval
 1,234.50|2024-01-01|2024|5|1 year
SELECT 1

select overlay('abcdef' placing 'xx' from 2 for 3), position('b' in 'abc'), substring('abc' from 2), trim(both 'x' from 'xax'), trim(' a ');
----
overlay:text|position:integer|substring:text|btrim:text|btrim:text
axxef|2|bc|a|a
SELECT 1

select 'a' ~ 'A', 'a' ~* 'A', 'abc' like 'a%', 'abc'::char(5) like 'abc%', 'abc'::name ~ 'b';
----
?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean
f|t|t|t|t
SELECT 1

select 5/2, 5.0/2, 5%3, 2^3, |/ 4.0, @ -5, 5 & 3, 5 | 3, 5 # 3, ~5, 1 << 3;
----
?column?:integer|?column?:numeric|?column?:integer|?column?:double precision|?column?:double precision|?column?:integer|?column?:integer|?column?:integer|?column?:integer|?column?:integer|?column?:integer
2|2.5000000000000000|2|8|2|5|1|7|6|-6|8
SELECT 1

select date '2024-01-31' + interval '1 month', date '2024-01-01' + 5, now() - now(), interval '1 day' * 2, time '10:00' + interval '1h';
----
?column?:timestamp without time zone|?column?:date|?column?:interval|?column?:interval|?column?:time without time zone
2024-02-29 00:00:00|2024-01-06|00:00:00|2 days|11:00:00
SELECT 1

select bit_and(x), bit_or(x), stddev(x), var_pop(x), avg(x), sum(x::float4) from generate_series(1,3) x;
----
bit_and:integer|bit_or:integer|stddev:numeric|var_pop:numeric|avg:numeric|sum:real
0|3|1.00000000000000000000|0.66666666666666666667|2.0000000000000000|6
SELECT 1

select every(x>0), bool_or(x>2), max('a'::text), min(now()) = now() from generate_series(1,3) x;
----
every:boolean|bool_or:boolean|max:text|?column?:boolean
t|t|a|t
SELECT 1

select nosuch(1);
----
ERROR: 42883: function nosuch(integer) does not exist
POSITION: 8
HINT: No function matches the given name and argument types. You might need to add explicit type casts.

select lower(1);
----
ERROR: 42883: function lower(integer) does not exist
POSITION: 8
HINT: No function matches the given name and argument types. You might need to add explicit type casts.

select int4pl(1,2), texteq('a','a'), numeric_add(1,2);
----
int4pl:integer|texteq:boolean|numeric_add:numeric
3|t|3
SELECT 1

