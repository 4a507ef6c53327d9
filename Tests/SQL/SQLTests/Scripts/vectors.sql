# All answers are those of pgvector 0.8.1.
select '[1]'::vector;
----
ERROR: 42704: type "vector" does not exist
POSITION: 15

create table early (a int);
----
CREATE TABLE

create index on early using hnsw (a);
----
ERROR: 42704: access method "hnsw" does not exist

create extension vector;
----
CREATE EXTENSION

select extversion from pg_extension where extname = 'vector';
----
extversion:text
0.8.1
SELECT 1

select typname, typlen, typcategory, typstorage, typarray::regtype from pg_type where typname in ('vector', 'halfvec', 'sparsevec') order by 1;
----
typname:name|typlen:smallint|typcategory:"char"|typstorage:"char"|typarray:regtype
halfvec|-1|U|e|halfvec[]
sparsevec|-1|U|e|sparsevec[]
vector|-1|U|e|vector[]
SELECT 3

select to_regtype('vector'), to_regtype('halfvec(3)[]'), format_type('vector'::regtype, 3);
----
to_regtype:regtype|to_regtype:regtype|format_type:text
vector|halfvec[]|vector(3)
SELECT 1

select amname, opcname, opcdefault from pg_opclass c join pg_am a on a.oid = opcmethod where amname in ('hnsw', 'ivfflat') order by 1, 2;
----
amname:name|opcname:name|opcdefault:boolean
hnsw|bit_hamming_ops|f
hnsw|bit_jaccard_ops|f
hnsw|halfvec_cosine_ops|f
hnsw|halfvec_ip_ops|f
hnsw|halfvec_l1_ops|f
hnsw|halfvec_l2_ops|f
hnsw|sparsevec_cosine_ops|f
hnsw|sparsevec_ip_ops|f
hnsw|sparsevec_l1_ops|f
hnsw|sparsevec_l2_ops|f
hnsw|vector_cosine_ops|f
hnsw|vector_ip_ops|f
hnsw|vector_l1_ops|f
hnsw|vector_l2_ops|f
ivfflat|bit_hamming_ops|f
ivfflat|halfvec_cosine_ops|f
ivfflat|halfvec_ip_ops|f
ivfflat|halfvec_l2_ops|f
ivfflat|vector_cosine_ops|f
ivfflat|vector_ip_ops|f
ivfflat|vector_l2_ops|t
SELECT 21

select '[1,2,3]'::vector, ' [ -1.5 , .5e1 ,+3. ] '::vector, '[1.23456,1e-46,65504,1e-7]'::vector, '[0x10]'::vector(1), '{"[1,2]",NULL}'::vector(2)[];
----
vector:"#16000"|vector:"#16000"|vector:"#16000"|vector:"#16000"(1)|vector:"#16000"(2)[]
[1,2,3]|[-1.5,5,3]|[1.23456,0,65504,1e-07]|[16]|{"[1,2]",NULL}
SELECT 1

select '[hello,1]'::vector;
----
ERROR: 22P02: invalid input syntax for type vector: "[hello,1]"
POSITION: 8

select '[NaN,1]'::vector;
----
ERROR: 22000: NaN not allowed in vector
POSITION: 8

select '[-Infinity,1]'::vector;
----
ERROR: 22000: infinite value not allowed in vector
POSITION: 8

select '[4e38,1]'::vector;
----
ERROR: 22003: "4e38" is out of range for type vector
POSITION: 8

select '[65520]'::vector;
----
vector:"#16000"
[65520]
SELECT 1

select '[1,2,3'::vector;
----
ERROR: 22P02: invalid input syntax for type vector: "[1,2,3"
POSITION: 8

select '[1,2,3]9'::vector;
----
ERROR: 22P02: invalid input syntax for type vector: "[1,2,3]9"
POSITION: 8
DETAIL: Junk after closing right brace.

select '1,2,3'::vector;
----
ERROR: 22P02: invalid input syntax for type vector: "1,2,3"
POSITION: 8
DETAIL: Vector contents must start with "[".

select ''::vector;
----
ERROR: 22P02: invalid input syntax for type vector: ""
POSITION: 8
DETAIL: Vector contents must start with "[".

select '[ ]'::vector;
----
ERROR: 22000: vector must have at least 1 dimension
POSITION: 8

select '[1,]'::vector;
----
ERROR: 22P02: invalid input syntax for type vector: "[1,]"
POSITION: 8

select '[1a]'::vector;
----
ERROR: 22P02: invalid input syntax for type vector: "[1a]"
POSITION: 8

select '[1,2,3]'::vector(2);
----
ERROR: 22000: expected 2 dimensions, not 3

select '[1,2,3]'::vector(0);
----
ERROR: 22023: dimensions for type vector must be at least 1
POSITION: 19

select '[1,2,3]'::vector(16001);
----
ERROR: 22023: dimensions for type vector cannot exceed 16000
POSITION: 19

select '[1,2,3]'::vector(3, 2);
----
ERROR: 22023: invalid type modifier
POSITION: 19

select '{"[1,2,3]"}'::vector(2)[];
----
ERROR: 22000: expected 2 dimensions, not 3

select array[1,2]::vector, array[1.5,2]::vector, array[1,2]::float4[]::vector(2), array[0.1,2]::float8[]::vector, '[1,2.5]'::vector::real[], '[1,2]'::text::vector::text;
----
array:"#16000"|array:"#16000"|array:"#16000"(2)|array:"#16000"|float4:real[]|text:text
[1,2]|[1.5,2]|[1,2]|[0.1,2]|{1,2.5}|[1,2]
SELECT 1

select '{NULL}'::real[]::vector;
----
ERROR: 22004: array must not contain nulls

select '{NaN}'::real[]::vector;
----
ERROR: 22000: NaN not allowed in vector

select '{}'::real[]::vector;
----
ERROR: 22000: vector must have at least 1 dimension

select '{{1}}'::real[]::vector;
----
ERROR: 22000: array must be 1-D

select '{4e38}'::float8[]::vector;
----
ERROR: 22000: infinite value not allowed in vector

select '{65520}'::real[]::vector;
----
vector:"#16000"
[65520]
SELECT 1

select array_agg(n)::vector from generate_series(1, 16001) n;
----
ERROR: 54000: vector cannot have more than 16000 dimensions

select a + b, a - b, a * b, a || b, a = b, a <> b, a < b, a <= b, a > b, a >= b, vector_cmp(a, b) from (values ('[1,2,3]'::vector, '[4,-5,0.1]'::vector)) t (a, b);
----
?column?:"#16000"|?column?:"#16000"|?column?:"#16000"|?column?:"#16000"|?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean|vector_cmp:integer
[5,-3,3.1]|[-3,7,2.9]|[4,-10,0.3]|[1,2,3,4,-5,0.1]|f|t|t|t|f|f|-1
SELECT 1

select a <-> b, a <#> b, a <=> b, a <+> b, l2_distance(a, b), inner_product(a, b), cosine_distance(a, b), l1_distance(a, b) from (values ('[1,2,3]'::vector, '[4,-5,0.5]'::vector), ('[0,0]', '[3,4]'), ('[1,1]', '[-1.5,-1.5]'), (null, '[1]')) t (a, b);
----
?column?:double precision|?column?:double precision|?column?:double precision|?column?:double precision|l2_distance:double precision|inner_product:double precision|cosine_distance:double precision|l1_distance:double precision
8.0156097709407|4.5|1.1872563351797079|12.5|8.0156097709407|-4.5|1.1872563351797079|12.5
5|-0|NaN|7|5|0|NaN|7
3.5355339059327378|3|2|5|3.5355339059327378|-3|2|5
∅|∅|∅|∅|∅|∅|∅|∅
SELECT 4

select a <-> b, a <#> b, a <=> b, a <+> b from (select array_agg(n % 7 - 3)::vector, array_agg(n % 5 - 1.5)::vector from generate_series(1, 101) n) t (a, b);
----
?column?:double precision|?column?:double precision|?column?:double precision|?column?:double precision
25.558755838264116|15.5|1.0518327254028241|214.5
SELECT 1

select '[1,2]'::vector <-> '[3]';
----
ERROR: 22000: different vector dimensions 2 and 1

select '[1,2]'::vector + '[3]';
----
ERROR: 22000: different vector dimensions 2 and 1

select a * a from (values ('[1e37]'::vector)) t (a);
----
ERROR: 22003: value out of range: overflow

select a * a from (values ('[1e-37]'::vector)) t (a);
----
ERROR: 22003: value out of range: underflow

select array_fill(0, array[16000])::vector || '[1]';
----
ERROR: 54000: vector cannot have more than 16000 dimensions

select vector_dims(a), vector_norm(a), l2_normalize(a), binary_quantize(a) from (values ('[3,-4,0]'::vector), ('[0]')) t (a);
----
vector_dims:integer|vector_norm:double precision|l2_normalize:"#16000"|binary_quantize:"bit"
3|5|[0.6,-0.8,0]|100
1|0|[0]|0
SELECT 2

select subvector(a, 1, 3), subvector(a, 3, 9), subvector(a, -1, 3), subvector(a, 3, 2147483647) from (values ('[1,2,3,4,5]'::vector)) t (a);
----
subvector:"#16000"|subvector:"#16000"|subvector:"#16000"|subvector:"#16000"
[1,2,3]|[3,4,5]|[1]|[3,4,5]
SELECT 1

select subvector('[1,2,3]'::vector, 4, 1);
----
ERROR: 22000: vector must have at least 1 dimension

select subvector('[1,2,3]'::vector, 2, -1);
----
ERROR: 22000: vector must have at least 1 dimension

select avg(a), sum(a), count(distinct a), avg(a) filter (where false) from (values ('[1,2,3]'::vector), ('[3,5,7.5]'), ('[1,2,3]'), (null)) t (a);
----
avg:"#16000"|sum:"#16000"|count:bigint|avg:"#16000"
[1.6666666,3,4.5]|[5,9,13.5]|2|∅
SELECT 1

select avg(a) from (values ('[1,2]'::vector), ('[3]')) t (a);
----
ERROR: 22000: expected 2 dimensions, not 1

select sum(a) from (values ('[1,2]'::vector), ('[3]')) t (a);
----
ERROR: 22000: different vector dimensions 2 and 1

select sum(a) from (values ('[3e38]'::vector), ('[3e38]')) t (a);
----
ERROR: 22003: value out of range: overflow

select a from unnest('{"[1,2]","[-1]","[1]","[-2,5]","[0]","[1,-1]","[0.001]"}'::vector[]) a order by a;
----
a:"#16000"
[-2,5]
[-1]
[0]
[0.001]
[1]
[1,-1]
[1,2]
SELECT 7

select '[1,2,3]'::halfvec, ' [ -1.5 , .5e1 ,+3. ] '::halfvec, '[1.23456,1e-46,65504,1e-7]'::halfvec, '[0x10]'::halfvec(1), '{"[1,2]",NULL}'::halfvec(2)[];
----
halfvec:"#16002"|halfvec:"#16002"|halfvec:"#16002"|halfvec:"#16002"(1)|halfvec:"#16002"(2)[]
[1,2,3]|[-1.5,5,3]|[1.234375,0,65504,1.1920929e-07]|[16]|{"[1,2]",NULL}
SELECT 1

select '[hello,1]'::halfvec;
----
ERROR: 22P02: invalid input syntax for type halfvec: "[hello,1]"
POSITION: 8

select '[NaN,1]'::halfvec;
----
ERROR: 22000: NaN not allowed in halfvec
POSITION: 8

select '[-Infinity,1]'::halfvec;
----
ERROR: 22000: infinite value not allowed in halfvec
POSITION: 8

select '[4e38,1]'::halfvec;
----
ERROR: 22003: "4e38" is out of range for type halfvec
POSITION: 8

select '[65520]'::halfvec;
----
ERROR: 22003: "65520" is out of range for type halfvec
POSITION: 8

select '[1,2,3'::halfvec;
----
ERROR: 22P02: invalid input syntax for type halfvec: "[1,2,3"
POSITION: 8

select '[1,2,3]9'::halfvec;
----
ERROR: 22P02: invalid input syntax for type halfvec: "[1,2,3]9"
POSITION: 8
DETAIL: Junk after closing right brace.

select '1,2,3'::halfvec;
----
ERROR: 22P02: invalid input syntax for type halfvec: "1,2,3"
POSITION: 8
DETAIL: Vector contents must start with "[".

select ''::halfvec;
----
ERROR: 22P02: invalid input syntax for type halfvec: ""
POSITION: 8
DETAIL: Vector contents must start with "[".

select '[ ]'::halfvec;
----
ERROR: 22000: halfvec must have at least 1 dimension
POSITION: 8

select '[1,]'::halfvec;
----
ERROR: 22P02: invalid input syntax for type halfvec: "[1,]"
POSITION: 8

select '[1a]'::halfvec;
----
ERROR: 22P02: invalid input syntax for type halfvec: "[1a]"
POSITION: 8

select '[1,2,3]'::halfvec(2);
----
ERROR: 22000: expected 2 dimensions, not 3

select '[1,2,3]'::halfvec(0);
----
ERROR: 22023: dimensions for type halfvec must be at least 1
POSITION: 19

select '[1,2,3]'::halfvec(16001);
----
ERROR: 22023: dimensions for type halfvec cannot exceed 16000
POSITION: 19

select '[1,2,3]'::halfvec(3, 2);
----
ERROR: 22023: invalid type modifier
POSITION: 19

select '{"[1,2,3]"}'::halfvec(2)[];
----
ERROR: 22000: expected 2 dimensions, not 3

select array[1,2]::halfvec, array[1.5,2]::halfvec, array[1,2]::float4[]::halfvec(2), array[0.1,2]::float8[]::halfvec, '[1,2.5]'::halfvec::real[], '[1,2]'::text::halfvec::text;
----
array:"#16002"|array:"#16002"|array:"#16002"(2)|array:"#16002"|float4:real[]|text:text
[1,2]|[1.5,2]|[1,2]|[0.099975586,2]|{1,2.5}|[1,2]
SELECT 1

select '{NULL}'::real[]::halfvec;
----
ERROR: 22004: array must not contain nulls

select '{NaN}'::real[]::halfvec;
----
ERROR: 22000: NaN not allowed in halfvec

select '{}'::real[]::halfvec;
----
ERROR: 22000: halfvec must have at least 1 dimension

select '{{1}}'::real[]::halfvec;
----
ERROR: 22000: array must be 1-D

select '{4e38}'::float8[]::halfvec;
----
ERROR: 22000: infinite value not allowed in halfvec

select '{65520}'::real[]::halfvec;
----
ERROR: 22003: "65520" is out of range for type halfvec

select array_agg(n)::halfvec from generate_series(1, 16001) n;
----
ERROR: 54000: halfvec cannot have more than 16000 dimensions

select a + b, a - b, a * b, a || b, a = b, a <> b, a < b, a <= b, a > b, a >= b, halfvec_cmp(a, b) from (values ('[1,2,3]'::halfvec, '[4,-5,0.1]'::halfvec)) t (a, b);
----
?column?:"#16002"|?column?:"#16002"|?column?:"#16002"|?column?:"#16002"|?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean|halfvec_cmp:integer
[5,-3,3.0996094]|[-3,7,2.9003906]|[4,-10,0.2998047]|[1,2,3,4,-5,0.099975586]|f|t|t|t|f|f|-1
SELECT 1

select a <-> b, a <#> b, a <=> b, a <+> b, l2_distance(a, b), inner_product(a, b), cosine_distance(a, b), l1_distance(a, b) from (values ('[1,2,3]'::halfvec, '[4,-5,0.5]'::halfvec), ('[0,0]', '[3,4]'), ('[1,1]', '[-1.5,-1.5]'), (null, '[1]')) t (a, b);
----
?column?:double precision|?column?:double precision|?column?:double precision|?column?:double precision|l2_distance:double precision|inner_product:double precision|cosine_distance:double precision|l1_distance:double precision
8.0156097709407|4.5|1.1872563351797079|12.5|8.0156097709407|-4.5|1.1872563351797079|12.5
5|-0|NaN|7|5|0|NaN|7
3.5355339059327378|3|2|5|3.5355339059327378|-3|2|5
∅|∅|∅|∅|∅|∅|∅|∅
SELECT 4

select a <-> b, a <#> b, a <=> b, a <+> b from (select array_agg(n % 7 - 3)::halfvec, array_agg(n % 5 - 1.5)::halfvec from generate_series(1, 101) n) t (a, b);
----
?column?:double precision|?column?:double precision|?column?:double precision|?column?:double precision
25.558755838264116|15.5|1.0518327254028241|214.5
SELECT 1

select '[1,2]'::halfvec <-> '[3]';
----
ERROR: 22000: different halfvec dimensions 2 and 1

select '[1,2]'::halfvec + '[3]';
----
ERROR: 22000: different halfvec dimensions 2 and 1

select a * a from (values ('[60000]'::halfvec)) t (a);
----
ERROR: 22003: value out of range: overflow

select a * a from (values ('[1e-7]'::halfvec)) t (a);
----
ERROR: 22003: value out of range: underflow

select array_fill(0, array[16000])::halfvec || '[1]';
----
ERROR: 54000: halfvec cannot have more than 16000 dimensions

select vector_dims(a), l2_norm(a), l2_normalize(a), binary_quantize(a) from (values ('[3,-4,0]'::halfvec), ('[0]')) t (a);
----
vector_dims:integer|l2_norm:double precision|l2_normalize:"#16002"|binary_quantize:"bit"
3|5|[0.60009766,-0.7998047,0]|100
1|0|[0]|0
SELECT 2

select subvector(a, 1, 3), subvector(a, 3, 9), subvector(a, -1, 3), subvector(a, 3, 2147483647) from (values ('[1,2,3,4,5]'::halfvec)) t (a);
----
subvector:"#16002"|subvector:"#16002"|subvector:"#16002"|subvector:"#16002"
[1,2,3]|[3,4,5]|[1]|[3,4,5]
SELECT 1

select subvector('[1,2,3]'::halfvec, 4, 1);
----
ERROR: 22000: halfvec must have at least 1 dimension

select subvector('[1,2,3]'::halfvec, 2, -1);
----
ERROR: 22000: halfvec must have at least 1 dimension

select avg(a), sum(a), count(distinct a), avg(a) filter (where false) from (values ('[1,2,3]'::halfvec), ('[3,5,7.5]'), ('[1,2,3]'), (null)) t (a);
----
avg:"#16002"|sum:"#16002"|count:bigint|avg:"#16002"
[1.6669922,3,4.5]|[5,9,13.5]|2|∅
SELECT 1

select avg(a) from (values ('[1,2]'::halfvec), ('[3]')) t (a);
----
ERROR: 22000: expected 2 dimensions, not 1

select sum(a) from (values ('[1,2]'::halfvec), ('[3]')) t (a);
----
ERROR: 22000: different halfvec dimensions 2 and 1

select sum(a) from (values ('[60000]'::halfvec), ('[60000]')) t (a);
----
ERROR: 22003: value out of range: overflow

select a from unnest('{"[1,2]","[-1]","[1]","[-2,5]","[0]","[1,-1]","[0.001]"}'::halfvec[]) a order by a;
----
a:"#16002"
[-2,5]
[-1]
[0]
[0.0010004044]
[1]
[1,-1]
[1,2]
SELECT 7

select '[3e38]'::vector <-> '[-3e38]', '[3e38]'::vector <#> '[3e38]', '[3e38]'::vector <=> '[3e38]', '[-0]'::vector = '[0]', vector_norm('[3,4]');
----
?column?:double precision|?column?:double precision|?column?:double precision|?column?:boolean|vector_norm:double precision
Infinity|-Infinity|NaN|t|5
SELECT 1

select '[1,2]'::vector::halfvec, '[1,2]'::halfvec::vector(2), '[1,2]'::halfvec <-> '[1,4]'::vector, '[0,2]'::vector::sparsevec, '{2:1.5}/3'::sparsevec::vector, '{2:1.5}/3'::sparsevec::halfvec, array[0,1]::sparsevec;
----
halfvec:"#16002"|vector:"#16000"(2)|?column?:double precision|sparsevec:"#16004"|vector:"#16000"|halfvec:"#16002"|array:"#16004"
[1,2]|[1,2]|2|{2:2}/2|[0,1.5,0]|[0,1.5,0]|{2:1}/2
SELECT 1

select '[65520]'::vector::halfvec;
----
ERROR: 22003: "65520" is out of range for type halfvec

select '[1,2]'::vector::halfvec(3);
----
ERROR: 22000: expected 3 dimensions, not 2

select '{}/16001'::sparsevec::vector;
----
ERROR: 54000: vector cannot have more than 16000 dimensions

select '{3:1.5,1:-2}/5'::sparsevec, ' { 1 : 0 , 2 : 1 } / 2 '::sparsevec, '{}/1000000000'::sparsevec(1000000000);
----
sparsevec:"#16004"|sparsevec:"#16004"|sparsevec:"#16004"(1000000000)
{1:-2,3:1.5}/5|{2:1}/2|{}/1000000000
SELECT 1

select '{1:1,1:2}/2'::sparsevec;
----
ERROR: 22000: sparsevec indices must not contain duplicates
POSITION: 8

select '{0:1}/2'::sparsevec;
----
ERROR: 22000: sparsevec index out of bounds
POSITION: 8

select '{3:1}/2'::sparsevec;
----
ERROR: 22000: sparsevec index out of bounds
POSITION: 8

select '{1:NaN}/2'::sparsevec;
----
ERROR: 22000: NaN not allowed in sparsevec
POSITION: 8

select '{1:1e-46}/2'::sparsevec;
----
ERROR: 22003: "1e-46" is out of range for type sparsevec
POSITION: 8

select '{1:1}'::sparsevec;
----
ERROR: 22P02: invalid input syntax for type sparsevec: "{1:1}"
POSITION: 8
DETAIL: Unexpected end of input.

select '{1:1}/0'::sparsevec;
----
ERROR: 22000: sparsevec must have at least 1 dimension
POSITION: 8

select '{}/1000000001'::sparsevec;
----
ERROR: 54000: sparsevec cannot have more than 1000000000 dimensions
POSITION: 8

select '{1:1}/2a'::sparsevec;
----
ERROR: 22P02: invalid input syntax for type sparsevec: "{1:1}/2a"
POSITION: 8
DETAIL: Junk after closing.

select '{1}/2'::sparsevec;
----
ERROR: 22P02: invalid input syntax for type sparsevec: "{1}/2"
POSITION: 8

select '[1]'::sparsevec;
----
ERROR: 22P02: invalid input syntax for type sparsevec: "[1]"
POSITION: 8
DETAIL: Vector contents must start with "{".

select '{}/3'::sparsevec(2);
----
ERROR: 22000: expected 2 dimensions, not 3

select a <-> b, a <#> b, a <=> b, a <+> b, l2_norm(a), l2_normalize(a), sparsevec_cmp(a, b) from (values ('{1:3,4:4}/5'::sparsevec, '{2:1,4:2,5:-1}/5'::sparsevec), ('{}/2', '{1:1}/2')) t (a, b);
----
?column?:double precision|?column?:double precision|?column?:double precision|?column?:double precision|l2_norm:double precision|l2_normalize:"#16004"|sparsevec_cmp:integer
3.872983346207417|-8|0.34680273525781913|7|5|{1:0.6,4:0.8}/5|1
1|-0|NaN|1|0|{}/2|-1
SELECT 2

select '{}/2'::sparsevec <-> '{}/3';
----
ERROR: 22000: different sparsevec dimensions 2 and 3

select a from (values ('{1:1}/2'::sparsevec), ('{2:1}/2'), ('{1:-1}/2'), ('{2:-1}/2'), ('{}/2'), ('{}/1'), ('{3:-1}/3'), ('{1:1,2:-1}/2'), ('{1:2}/1')) t (a) order by a;
----
a:"#16004"
{1:-1}/2
{}/1
{2:-1}/2
{}/2
{3:-1}/3
{2:1}/2
{1:1,2:-1}/2
{1:1}/2
{1:2}/1
SELECT 9

select B'1101' <~> B'1011', B'1101' <%> B'1011', hamming_distance('111', '000'), jaccard_distance('000', '000');
----
?column?:double precision|?column?:double precision|hamming_distance:double precision|jaccard_distance:double precision
2|0.5|3|1
SELECT 1

select B'11' <~> B'1';
----
ERROR: 22000: different bit lengths 2 and 1

create table items (id int primary key, v vector(3), h halfvec(3), s sparsevec(3), b bit(3), free vector, many vector(2)[]);
----
CREATE TABLE

insert into items values (1, '[1,2,3]', '[1,2,3]', '{1:1}/3', '101', '[1]', array['[1,2]'::vector]), (2, array[0,0,1], array[0,0,1], array[0,0,1], '001', '[1,2]', null), (3, '[4,4,4]', '[4,4,4]'::vector, null, '111', null, '{}');
----
INSERT 0 3

insert into items (id) values (4);
----
INSERT 0 1

insert into items (id, v) values (5, '[1,2]');
----
ERROR: 22000: expected 3 dimensions, not 2

update items set v = free where id = 1;
----
ERROR: 22000: expected 3 dimensions, not 1

select * from items order by id;
----
id:integer|v:"#16000"(3)|h:"#16002"(3)|s:"#16004"(3)|b:bit(3)|free:"#16000"|many:"#16000"(2)[]
1|[1,2,3]|[1,2,3]|{1:1}/3|101|[1]|{"[1,2]"}
2|[0,0,1]|[0,0,1]|{3:1}/3|001|[1,2]|∅
3|[4,4,4]|[4,4,4]|∅|111|∅|{}
4|∅|∅|∅|∅|∅|∅
SELECT 4

select to_jsonb(i) from items i where id = 1;
----
to_jsonb:jsonb
{"b": "101", "h": "[1,2,3]", "s": "{1:1}/3", "v": "[1,2,3]", "id": 1, "free": "[1]", "many": ["[1,2]"]}
SELECT 1

select attname, format_type(atttypid, atttypmod), atttypmod from pg_attribute where attrelid = 'items'::regclass and attnum > 0 order by attnum;
----
attname:name|format_type:text|atttypmod:integer
id|integer|-1
v|vector(3)|3
h|halfvec(3)|3
s|sparsevec(3)|3
b|bit(3)|3
free|vector|-1
many|vector(2)[]|2
SELECT 7

create unique index on items (v);
----
CREATE INDEX

insert into items (id, v) values (5, '[1,2,3.0]');
----
ERROR: 23505: duplicate key value violates unique constraint "items_v_idx"
DETAIL: Key (v)=([1,2,3]) already exists.

select id from items where v > '[1,2,2]' order by v;
----
id:integer
1
3
SELECT 2

create index on items using hnsw (v);
----
ERROR: 42704: data type vector has no default operator class for access method "hnsw"
HINT: You must specify an operator class for the index or define a default operator class for the data type.

create index on items using hnsw (free vector_l2_ops);
----
ERROR: 22023: column does not have dimensions

create index on items using hnsw (v halfvec_l2_ops);
----
ERROR: 42804: operator class "halfvec_l2_ops" does not accept data type vector

create index on items using hnsw ((free::vector(2001)) vector_l2_ops);
----
ERROR: 54000: column cannot have more than 2000 dimensions for hnsw index

create index on items using ivfflat (v vector_l1_ops);
----
ERROR: 42704: operator class "vector_l1_ops" does not exist for access method "ivfflat"

create index on items using hnsw (v vector_l2_ops, h halfvec_l2_ops);
----
ERROR: 0A000: access method "hnsw" does not support multicolumn indexes

create unique index on items using hnsw (v vector_l2_ops);
----
ERROR: 0A000: access method "hnsw" does not support unique indexes

create index on items using hnsw (v vector_l2_ops) include (id);
----
ERROR: 0A000: access method "hnsw" does not support included columns

create index on items using hnsw (v vector_l2_ops) with (m = 1);
----
ERROR: 22023: value 1 out of bounds for option "m"
DETAIL: Valid values are between "2" and "100".

create index on items using hnsw (v vector_l2_ops) with (m = 40);
----
ERROR: 22023: ef_construction must be greater than or equal to 2 * m

create index on items using hnsw (v vector_l2_ops) with (lists = 1);
----
ERROR: 22023: unrecognized parameter "lists"

create index on items using ivfflat (v) with (lists = 32769);
----
ERROR: 22023: value 32769 out of bounds for option "lists"
DETAIL: Valid values are between "1" and "32768".

create index on items using hnsw (v vector_l2_ops) with (m = 8, ef_construction = 32);
----
CREATE INDEX

create index on items using ivfflat (v vector_ip_ops) with (lists = 1);
----
CREATE INDEX

create index on items using ivfflat (v) with (lists = 1) where id > 1;
----
CREATE INDEX

create index on items using hnsw ((v::halfvec(3)) halfvec_cosine_ops);
----
CREATE INDEX

create index on items using hnsw ((binary_quantize(v)::bit(3)) bit_hamming_ops);
----
CREATE INDEX

create index on items using hnsw (h halfvec_l1_ops);
----
CREATE INDEX

create index on items using hnsw (b bit_jaccard_ops);
----
CREATE INDEX

select indexdef from pg_indexes where tablename = 'items' order by indexname;
----
indexdef:text
CREATE INDEX items_b_idx ON public.items USING hnsw (b bit_jaccard_ops)
CREATE INDEX items_binary_quantize_idx ON public.items USING hnsw (((binary_quantize(v))::bit(3)) bit_hamming_ops)
CREATE INDEX items_h_idx ON public.items USING hnsw (h halfvec_l1_ops)
CREATE UNIQUE INDEX items_pkey ON public.items USING btree (id)
CREATE UNIQUE INDEX items_v_idx ON public.items USING btree (v)
CREATE INDEX items_v_idx1 ON public.items USING hnsw (v vector_l2_ops) WITH (m='8', ef_construction='32')
CREATE INDEX items_v_idx2 ON public.items USING ivfflat (v vector_ip_ops) WITH (lists='1')
CREATE INDEX items_v_idx3 ON public.items USING ivfflat (v) WITH (lists='1') WHERE (id > 1)
CREATE INDEX items_v_idx4 ON public.items USING hnsw (((v)::halfvec(3)) halfvec_cosine_ops)
SELECT 9

select id, v <-> '[3,3,3]' from items order by 2 limit 2;
----
id:integer|?column?:double precision
3|1.7320508075688772
1|2.23606797749979
SELECT 2

select id from items order by v <#> '[3,3,3]' limit 2 offset 1;
----
id:integer
1
2
SELECT 2

select id from items order by v::halfvec(3) <=> '[0,1,9]' limit 1;
----
id:integer
2
SELECT 1

select id from items order by h <+> (select h from items where id = 3) limit 2;
----
id:integer
3
1
SELECT 2

select id from items order by b <%> '011', id limit 2;
----
id:integer
3
2
SELECT 2

select id from items order by v <-> '[3,3]' limit 2;
----
ERROR: 22000: different vector dimensions 3 and 2

create view near as select id, v <=> '[1,1,1]' as distance from items;
----
CREATE VIEW

select pg_get_viewdef('near') ~ 'v <=> ''\[1,1,1\]''::vector';
----
?column?:boolean
t
SELECT 1

drop view near;
----
DROP VIEW

alter table items alter v type vector(4);
----
ERROR: 22000: expected 4 dimensions, not 3

alter table items alter free type vector(2);
----
ERROR: 22000: expected 2 dimensions, not 1

show hnsw.ef_search;
----
hnsw.ef_search:text
40
SHOW

set hnsw.ef_search = 1001;
----
ERROR: 22023: 1001 is outside the valid range for parameter "hnsw.ef_search" (1 .. 1000)

set hnsw.iterative_scan = strict_order;
----
SET

set ivfflat.iterative_scan = strict_order;
----
ERROR: 22023: invalid value for parameter "ivfflat.iterative_scan": "strict_order"
HINT: Available values: off, relaxed_order.

set ivfflat.probes = 10;
----
SET

select current_setting('ivfflat.probes'), current_setting('hnsw.max_scan_tuples');
----
current_setting:text|current_setting:text
10|20000
SELECT 1

drop table items;
----
DROP TABLE

select '[-0,0]'::vector::text a, '[-1e-10,-0]'::halfvec::text b, ('[0]'::vector * '[-1]')::text c, vector_cmp('[-0,2]', '[0,1]'), array['[-0]'::halfvec] = array['[0]'::halfvec] d;
----
a:text|b:text|c:text|vector_cmp:integer|d:boolean
[-0,0]|[-0,-0]|[-0]|1|t
SELECT 1

create table signed_zeros (v vector primary key, h halfvec);
----
CREATE TABLE

insert into signed_zeros values ('[-0,2]', '[-0]'), ('[0,1]', '[0]'), ('[0,2]', null) on conflict do nothing;
----
INSERT 0 2

select v::text a, h::text, v in ('[0,2]', '[5]') b from signed_zeros where v >= '[0]' order by v;
----
a:text|h:text|b:boolean
[0,1]|[0]|f
[-0,2]|[-0]|t
SELECT 2

select count(distinct a.h), count(*) from signed_zeros a join signed_zeros b using (h);
----
count:bigint|count:bigint
1|4
SELECT 1

drop table signed_zeros;
----
DROP TABLE

drop extension vector;
----
DROP EXTENSION

