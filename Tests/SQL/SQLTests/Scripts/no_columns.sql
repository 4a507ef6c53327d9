# A table without columns, as ORMs make it for empty models.
create table empty ();
----
CREATE TABLE

insert into empty default values;
----
INSERT 0 1

select * from empty;
----
(nothing)
(nothing)
SELECT 1

(nothing)
SELECT 1

select count(*), max(1) from empty;
----
ERROR: 42601: syntax error at or near "nothing"
POSITION: 2

create view empty_view as select * from empty;
----
CREATE VIEW

select * from empty_view;
----
(nothing)
(nothing)
SELECT 1

(nothing)
SELECT 1

select empty.* from empty, generate_series(1, 2);
----
ERROR: 42601: syntax error at or near "nothing"
POSITION: 2

(nothing)
(nothing)
SELECT 2

alter table empty add column a int default 5;
----
ERROR: 42601: syntax error at or near "nothing"
POSITION: 2

select * from empty;
----
(nothing)
(nothing)
SELECT 1

alter table empty drop column a;
----
ERROR: 42703: column "a" of relation "empty" does not exist

drop table empty cascade;
----
NOTICE: 00000: drop cascades to view empty_view
DROP TABLE

