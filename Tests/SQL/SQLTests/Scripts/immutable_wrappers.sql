# An index or a generated column cannot follow a value of the writer's session or node, whatever a function promises.
CREATE FUNCTION region() RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT yb_server_region()'; CREATE FUNCTION in_schema(text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT current_schema::text || $1'; CREATE TABLE visits (page text, region text DEFAULT region());
----
CREATE FUNCTION
CREATE FUNCTION
CREATE TABLE

ALTER TABLE visits ADD place text GENERATED ALWAYS AS (region()) STORED;
----
ERROR: 0A000: an IMMUTABLE function that calls yb_server_region(), in an index or a generated column, is not supported
POSITION: 56
HINT: Fill an ordinary column by a default or in a trigger.

CREATE INDEX ON visits (page) WHERE region = region();
----
ERROR: 0A000: an IMMUTABLE function that calls yb_server_region(), in an index or a generated column, is not supported
POSITION: 44
HINT: Fill an ordinary column by a default or in a trigger.

CREATE INDEX ON visits (in_schema(page));
----
ERROR: 0A000: an IMMUTABLE function that calls current_schema(), in an index or a generated column, is not supported
POSITION: 25
HINT: Fill an ordinary column by a default or in a trigger.

CREATE FUNCTION in_zone(page text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN apus_server_zone() || page; END';
----
CREATE FUNCTION

ALTER TABLE visits ADD place text GENERATED ALWAYS AS (in_zone(page)) STORED;
----
ERROR: 0A000: an IMMUTABLE function that calls yb_server_zone(), in an index or a generated column, is not supported
POSITION: 56
HINT: Fill an ordinary column by a default or in a trigger.

# Without the promise, the error is PostgreSQL's.
CREATE INDEX ON visits ((page || yb_server_region()));
----
ERROR: 42P17: functions in index expression must be marked IMMUTABLE
POSITION: 31

# Each table of WITH doubles this query, so it is refused before it is written out.
DO $$ BEGIN EXECUTE format('CREATE FUNCTION doubled(n int) RETURNS int LANGUAGE sql IMMUTABLE AS %L', (SELECT 'WITH a0 AS (SELECT n AS v), ' || string_agg(format('a%s AS (SELECT (SELECT v FROM a%s) + (SELECT v FROM a%2$s) AS v)', i, i - 1), ', ' ORDER BY i) || ' SELECT v FROM a40' FROM generate_series(1, 40) i)); BEGIN CREATE INDEX ON visits (doubled(length(page))); RAISE 'accepted'; EXCEPTION WHEN feature_not_supported THEN NULL; END; END $$;
----
DO

