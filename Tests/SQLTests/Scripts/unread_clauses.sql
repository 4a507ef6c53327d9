# A clause that the parser's reader does not look at refuses its statement.
CREATE TABLE t (a int, b text)
----
CREATE TABLE

CREATE INDEX ON t (a) INCLUDE ((a + 1))
----
ERROR

CREATE INDEX ON t (b text_ops (size = 1))
----
ERROR

CREATE TABLE u (a int OPTIONS (name 'x'))
----
ERROR

CREATE TABLE u (a int UNIQUE WITH (buffering = on))
----
ERROR

CREATE TABLE u WITH (oids = true) AS SELECT 1
----
ERROR

CREATE TABLE u (a SETOF int)
----
ERROR

SELECT 1.25::numeric(3.5)
----
ERROR

INSERT INTO t VALUES (1) ON CONFLICT (a DESC) DO NOTHING
----
ERROR

CREATE FUNCTION f(t.a%TYPE) RETURNS int LANGUAGE sql RETURN 1
----
ERROR

SET work_mem FROM CURRENT
----
ERROR

