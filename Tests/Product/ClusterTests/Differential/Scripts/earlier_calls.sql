-- A volatile function of one query sees what the calls before it have written
CREATE TABLE log (n serial PRIMARY KEY)
CREATE FUNCTION put() RETURNS int LANGUAGE sql AS 'INSERT INTO log DEFAULT VALUES RETURNING n'
CREATE FUNCTION seen() RETURNS bigint LANGUAGE sql AS 'SELECT count(*) FROM log'
CREATE FUNCTION seen_before() RETURNS bigint LANGUAGE sql STABLE AS 'SELECT count(*) FROM log'
CREATE FUNCTION listed(int) RETURNS SETOF int LANGUAGE sql AS 'SELECT n FROM log WHERE n >= $1'
CREATE FUNCTION both_calls() RETURNS bigint LANGUAGE plpgsql AS 'BEGIN RETURN put() * 100 + seen(); END'
SELECT put(), seen(), seen_before()
SELECT seen(), put(), seen()
SELECT g, seen(), put(), seen() FROM generate_series(1, 3) g
SELECT * FROM put() p, listed(p)
SELECT both_calls()
