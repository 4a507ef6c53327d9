# Times with a time zone: all answers are those of PostgreSQL 15.18.
select '12:00'::timetz, '12:00:01.5+02'::timetz, '12:00-05:30'::timetz, '24:00+00'::timetz, '12:00 EST'::timetz, '2024-07-01 12:00 Europe/Berlin'::timetz, '3 pm UTC'::timetz, '12:00:00.123456789+1'::timetz(3);
----
ERROR: 22007: invalid input syntax for type time with time zone: "3 pm UTC"
POSITION: 156

select '12:00 Europe/Berlin'::timetz;
----
ERROR: 22007: invalid input syntax for type time with time zone: "12:00 Europe/Berlin"
POSITION: 8

select '25:00+00'::timetz;
----
ERROR: 22008: date/time field value out of range: "25:00+00"
POSITION: 8

select '12:00+17'::timetz;
----
ERROR: 22009: time zone displacement out of range: "12:00+17"
POSITION: 8

select timetz '12:00+02' = timetz '10:00+00', timetz '12:00+02' < timetz '10:00+00', timetz '12:00+00' > timetz '12:00+01', timetz '12:00+02' < timetz '11:00+02';
----
?column?:boolean|?column?:boolean|?column?:boolean|?column?:boolean
f|t|t|f
SELECT 1

select time '12:00'::timetz, timetz '12:00+02'::time, timestamptz '2024-05-17 10:00+02'::timetz, timetz '12:00+02'::text, '12:00+02'::text::timetz;
----
timetz:time with time zone|time:time without time zone|timetz:time with time zone|text:text|timetz:time with time zone
12:00:00+00|12:00:00|08:00:00+00|12:00:00+02|12:00:00+02
SELECT 1

select timetz '12:00+02' + interval '13 hours', timetz '12:00+02' - interval '90 minutes', interval '1 hour' + timetz '12:00+02', date '2024-05-17' + timetz '12:00+02', timetz '12:00+02' + date '2024-05-17';
----
?column?:time with time zone|?column?:time with time zone|?column?:time with time zone|?column?:timestamp with time zone|?column?:timestamp with time zone
01:00:00+02|10:30:00+02|13:00:00+02|2024-05-17 10:00:00+00|2024-05-17 10:00:00+00
SELECT 1

select timetz '12:00+02' at time zone 'UTC', timetz '12:00+02' at time zone interval '-5 hours', timetz '23:30+00' at time zone '-03';
----
timezone:time with time zone|timezone:time with time zone|timezone:time with time zone
10:00:00+00|05:00:00-05|02:30:00+03
SELECT 1

select extract(hour from timetz '12:34:56.5+02:30'), extract(second from timetz '12:34:56.5+02'), extract(timezone from timetz '12:00+02:30'), extract(timezone_hour from timetz '12:00-02:30'), extract(timezone_minute from timetz '12:00-02:30'), extract(epoch from timetz '12:00+02'), date_part('hour', timetz '12:00+02');
----
extract:numeric|extract:numeric|extract:numeric|extract:numeric|extract:numeric|extract:numeric|date_part:double precision
12|56.500000|9000|-2|-30|36000.000000|12
SELECT 1

select extract(day from timetz '12:00+02');
----
ERROR: 0A000: unit "day" not supported for type time with time zone

select pg_typeof(current_time), pg_typeof(current_time(0)), current_time::time = localtime;
----
pg_typeof:regtype|pg_typeof:regtype|?column?:boolean
time with time zone|time with time zone|t
SELECT 1

create table shifts (id int primary key, start time with time zone, ends timetz(0) default '17:00+01');
----
CREATE TABLE

insert into shifts (id, start) values (1, '09:00+01'), (2, '08:00+00'), (3, '06:00-03'), (4, null);
----
INSERT 0 4

select * from shifts order by start, id;
----
id:integer|start:time with time zone|ends:time(0) with time zone
1|09:00:00+01|17:00:00+01
2|08:00:00+00|17:00:00+01
3|06:00:00-03|17:00:00+01
4|∅|17:00:00+01
SELECT 4

select id from shifts where start = '08:00+00' order by id;
----
id:integer
2
SELECT 1

create index on shifts (start);
----
CREATE INDEX

select id from shifts where start < '08:30+00' order by start, id;
----
id:integer
1
2
SELECT 2

select min(start), max(start), count(distinct start) from shifts;
----
min:time with time zone|max:time with time zone|count:bigint
09:00:00+01|06:00:00-03|3
SELECT 1

drop table shifts;
----
DROP TABLE

SELECT timetz '00:00+15:59' AT TIME ZONE interval '-9223372036854 seconds'
----
ERROR: 22009: time zone displacement out of range

