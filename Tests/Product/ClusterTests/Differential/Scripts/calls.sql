CREATE TABLE u (k int PRIMARY KEY, a int, b int);
INSERT INTO u VALUES (0, 1, 1), (1, 2, NULL), (2, 2, 0), (4, NULL, 3);
CREATE SEQUENCE s;
CREATE FUNCTION lk(n int) RETURNS int LANGUAGE sql STABLE AS 'SELECT b FROM u WHERE k = n';
CREATE FUNCTION nx() RETURNS bigint LANGUAGE sql AS $$SELECT nextval('s')$$;
-- Volatile calls run for each row, and a subquery that reads nothing of the row runs once
SELECT nx() FROM u;
SELECT (SELECT nextval('s')) FROM u;
SELECT (SELECT nextval('s') WHERE u.k >= 0) FROM u;
SELECT x FROM u, LATERAL (SELECT nextval('s') x, u.k) z;
SELECT nx(), nx() > 0;
-- A table of WITH varies with those that it reads
SELECT k, (WITH c AS MATERIALIZED (SELECT u.k z) SELECT (WITH d AS MATERIALIZED (SELECT z FROM c) SELECT z FROM d)) FROM u;
WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL (WITH RECURSIVE w (m) AS (SELECT 1 UNION ALL SELECT m + 1 FROM w, r WHERE m <= n) SELECT max(m) FROM w HAVING max(m) BETWEEN 2 AND 4)) SELECT * FROM r LIMIT 9;
-- Functions that read tables
SELECT generate_series(0, lk(0)), count(*) FROM u GROUP BY 1;
SELECT lk(b) FROM u GROUP BY 1;
INSERT INTO u VALUES (30, lk(0), 1) RETURNING *;
-- What OR, AND and FILTER decide is not computed
SELECT k FROM u t WHERE b = 0 OR coalesce(2 / b, (SELECT a FROM u WHERE u.k = t.k)) = 1;
SELECT k, b <> 0 AND coalesce(2 / b, (SELECT a FROM u WHERE u.k = t.k)) = 1 FROM u t;
SELECT sum(coalesce(2 / b, (SELECT a FROM u WHERE u.k = t.k))) FILTER (WHERE b <> 0) FROM u t;
-- A check computes in its column's new type
CREATE TABLE c (k int PRIMARY KEY, a int CHECK (a * 2 > 0));
ALTER TABLE c ALTER a TYPE bigint;
INSERT INTO c VALUES (2, 5000000000);
