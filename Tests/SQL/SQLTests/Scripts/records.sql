# Rows as values: the answers are those of PostgreSQL 15.18, but that a row of a table is a `record` here, not of a type of its own.
create table authors (id int primary key, name text, born date);
----
CREATE TABLE

create table books (id int primary key, author int, title text, price numeric);
----
CREATE TABLE

insert into authors values (1, 'Lem, S.', '1921-09-12'), (2, 'Le "K" Guin', null), (3, '', '1928-12-16');
----
INSERT 0 3

insert into books values (1, 1, 'Solaris', 9.90), (2, 1, 'Eden', null), (3, 2, 'Always Coming Home', 12);
----
INSERT 0 3

select a from authors a order by id;
----
a:record
(1,"Lem, S.",1921-09-12)
(2,"Le ""K"" Guin",)
(3,"",1928-12-16)
SELECT 3

select a.* from authors a where id = 1;
----
id:integer|name:text|born:date
1|Lem, S.|1921-09-12
SELECT 1

select row(1, 'x', null, 2.50, true), row(), row(row(1, 2), array[1, 2]);
----
row:record|row:record|row:record
(1,x,,2.50,t)|()|("(1,2)","{1,2}")
SELECT 1

select count(b), count(b.*), count(*) from authors a left join books b on b.author = a.id;
----
count:bigint|count:bigint|count:bigint
3|3|4
SELECT 1

select a.name, count(b.*) from authors a left join books b on b.author = a.id group by a.id order by a.id;
----
name:text|count:bigint
Lem, S.|2
Le "K" Guin|1
|0
SELECT 3

select row_to_json(a), to_json(a), to_jsonb(a) from authors a order by id;
----
row_to_json:json|to_json:json|to_jsonb:jsonb
{"id":1,"name":"Lem, S.","born":"1921-09-12"}|{"id":1,"name":"Lem, S.","born":"1921-09-12"}|{"id": 1, "born": "1921-09-12", "name": "Lem, S."}
{"id":2,"name":"Le \"K\" Guin","born":null}|{"id":2,"name":"Le \"K\" Guin","born":null}|{"id": 2, "born": null, "name": "Le \"K\" Guin"}
{"id":3,"name":"","born":"1928-12-16"}|{"id":3,"name":"","born":"1928-12-16"}|{"id": 3, "born": "1928-12-16", "name": ""}
SELECT 3

select row_to_json(t) from (select id, title as "Title" from books where price is not null) t order by t.id;
----
row_to_json:json
{"id":1,"Title":"Solaris"}
{"id":3,"Title":"Always Coming Home"}
SELECT 2

select row_to_json(row(1, 'x'));
----
row_to_json:json
{"f1":1,"f2":"x"}
SELECT 1

select json_agg(t) from (select id, price from books order by id) t;
----
json_agg:json
[{"id":1,"price":9.90}, 
 {"id":2,"price":null}, 
 {"id":3,"price":12}]
SELECT 1

select jsonb_agg(b order by b.id desc) from books b where author = 1;
----
jsonb_agg:jsonb
[{"id": 2, "price": null, "title": "Eden", "author": 1}, {"id": 1, "price": 9.90, "title": "Solaris", "author": 1}]
SELECT 1

select a.name, (select json_agg(b order by b.id) from books b where b.author = a.id) from authors a order by a.id;
----
name:text|json_agg:json
Lem, S.|[{"id":1,"author":1,"title":"Solaris","price":9.90}, 
 {"id":2,"author":1,"title":"Eden","price":null}]
Le "K" Guin|[{"id":3,"author":2,"title":"Always Coming Home","price":12}]
|∅
SELECT 3

select a.name, (select json_agg(t) from (select b.title, a.born from books b where b.author = a.id order by b.id) t) from authors a order by a.id;
----
name:text|json_agg:json
Lem, S.|[{"title":"Solaris","born":"1921-09-12"}, 
 {"title":"Eden","born":"1921-09-12"}]
Le "K" Guin|[{"title":"Always Coming Home","born":null}]
|∅
SELECT 3

select (a).name, (a).born from authors a where (a).id = 3;
----
name:text|born:date
|1928-12-16
SELECT 1

select (a).* from authors a where id = 3;
----
id:integer|name:text|born:date
3||1928-12-16
SELECT 1

select b is null, b is not null, b.id from authors a left join books b on b.author = a.id order by a.id, b.id;
----
?column?:boolean|?column?:boolean|id:integer
f|t|1
f|f|2
f|t|3
t|f|∅
SELECT 4

select row(a.*, 1) from authors a order by id;
----
row:record
(1,"Lem, S.",1921-09-12,1)
(2,"Le ""K"" Guin",,1)
(3,"",1928-12-16,1)
SELECT 3

select a.id, x.id from authors a join authors x on a = x order by 1;
----
id:integer|id:integer
1|1
2|2
3|3
SELECT 3

select distinct b.author is null, row(b.author) from books b order by 2;
----
?column?:boolean|row:record
f|(1)
f|(2)
SELECT 2

select a from authors a order by a desc;
----
a:record
(3,"",1928-12-16)
(2,"Le ""K"" Guin",)
(1,"Lem, S.",1921-09-12)
SELECT 3

select array_agg(a order by id) from authors a where id < 3;
----
array_agg:record[]
{"(1,\"Lem, S.\",1921-09-12)","(2,\"Le \"\"K\"\" Guin\",)"}
SELECT 1

select a::text, length(a::text) from authors a where id = 1;
----
a:text|length:integer
(1,"Lem, S.",1921-09-12)|24
SELECT 1

select row(1, 2) = row(1, 2), row(1, 2) < row(1, 3), row(1, null) is null, row(null, null) is null;
----
?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean
t|t|f|t
SELECT 1

select (row(1, 2)).f1;
----
f1:integer
1
SELECT 1

select max(row(1, 2)) from authors;
----
ERROR: 42883: function max(record) does not exist
POSITION: 8
HINT: No function matches the given name and argument types. You might need to add explicit type casts.

select coalesce(b, row(0, 0, 'none', 0)) from books b where id = 1;
----
coalesce:record
(1,1,Solaris,9.90)
SELECT 1

select nope.* is null from authors a;
----
ERROR: 42601: "*" is not allowed here
POSITION: 8

select count(nope.*) from authors a;
----
ERROR: 42601: "*" is not allowed here
POSITION: 14

select * is null from authors;
----
ERROR: 42601: syntax error at or near "is"
POSITION: 10

create table c (r record);
----
ERROR: 42P16: column "r" has pseudo-type record
POSITION: 17

select '(1,2)'::record;
----
ERROR: 0A000: input of anonymous composite types is not implemented
POSITION: 8

# Errors call a composite type by its name.
CREATE TYPE named_pair AS (a int, b int);
----
CREATE TYPE

SELECT WHERE (1, 2)::named_pair;
----
ERROR: 42804: argument of WHERE must be type boolean, not type named_pair
POSITION: 20

SELECT ((1, 2)::named_pair)[1];
----
ERROR: 42804: cannot subscript type named_pair because it does not support subscripting
POSITION: 15

SELECT no_such_function((1, 2)::named_pair);
----
ERROR: 42883: function no_such_function(named_pair) does not exist
POSITION: 8
HINT: No function matches the given name and argument types. You might need to add explicit type casts.

SELECT lower((1, 2)::named_pair);
----
ERROR: 42883: function lower(named_pair) does not exist
POSITION: 8
HINT: No function matches the given name and argument types. You might need to add explicit type casts.

SELECT (1, 2)::named_pair + 1;
----
ERROR: 42883: operator does not exist: named_pair + integer
POSITION: 27
HINT: No operator matches the given name and argument types. You might need to add explicit type casts.

SELECT (1, 2)::named_pair::int;
----
ERROR: 42846: cannot cast type named_pair to integer
POSITION: 26

SELECT coalesce((1, 2)::named_pair, 1);
----
ERROR: 42804: COALESCE types named_pair and integer cannot be matched
POSITION: 37

CREATE FUNCTION not_a_pair() RETURNS int LANGUAGE sql AS 'SELECT (1, 2)::named_pair';
----
ERROR: 42P13: return type mismatch in function declared to return integer
DETAIL: Actual return type is named_pair.

CREATE TABLE not_pairs (n int DEFAULT (1, 2)::named_pair);
----
ERROR: 42804: column "n" is of type integer but default expression is of type named_pair
POSITION: 39
HINT: You will need to rewrite or cast the expression.

