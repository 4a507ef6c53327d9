# A clause that the parser's reader does not look at refuses its statement.
CREATE TABLE t (a int, b text)
----
CREATE TABLE

CREATE INDEX ON t (a) INCLUDE ((a + 1))
----
ERROR: 0A000: the clause "expr" in this place is not supported
HINT: Leave it out.

CREATE INDEX ON t (b text_ops (size = 1))
----
ERROR: 0A000: the clause "opclassopts" in this place is not supported
HINT: Leave it out.

CREATE TABLE u (a int OPTIONS (name 'x'))
----
ERROR: 0A000: the clause "fdwoptions" in this place is not supported
HINT: Leave it out.

CREATE TABLE u (a int UNIQUE WITH (buffering = on))
----
ERROR: 0A000: the option "buffering" is not supported
HINT: Leave it out.

CREATE TABLE u WITH (oids = true) AS SELECT 1
----
ERROR: 0A000: the option "oids" is not supported
HINT: Leave it out.

CREATE TABLE u (a SETOF int)
----
ERROR: 0A000: the clause "setof" in this place is not supported
HINT: Leave it out.

SELECT 1.25::numeric(3.5)
----
ERROR: 0A000: the clause "fval" in this place is not supported
HINT: Leave it out.

INSERT INTO t VALUES (1) ON CONFLICT (a DESC) DO NOTHING
----
ERROR: 0A000: the clause "ordering" in this place is not supported
HINT: Leave it out.

SET work_mem FROM CURRENT
----
ERROR: 0A000: SET … FROM CURRENT is not supported
HINT: Give the value.

