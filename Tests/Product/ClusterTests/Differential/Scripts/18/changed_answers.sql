CREATE TABLE parents (id int PRIMARY KEY, name text)
CREATE TABLE strict (id int REFERENCES parents ON DELETE RESTRICT)
INSERT INTO parents VALUES (1, 'b'), (2, 'a')
INSERT INTO strict VALUES (1)
DELETE FROM parents -- fails
UPDATE parents SET id = 3 WHERE id = 1 -- fails
DO 'BEGIN DELETE FROM parents; EXCEPTION WHEN restrict_violation THEN NULL; END'
SELECT to_regclass('a b'), to_regprocedure('abs'), to_regprocedure('abs(nothing)'), to_regoperator('+(int)'), to_regrole('a.b')
SELECT to_regtype('int int') -- fails
SELECT castsource::regtype, casttarget::regtype, castcontext FROM pg_cast WHERE 'bytea'::regtype IN (castsource, casttarget) AND castfunc <> 0
-- A view of one relation names its columns without it.
CREATE VIEW plain AS SELECT * FROM parents WHERE id > 0 ORDER BY name
CREATE VIEW grouped AS SELECT p.name, count(*) AS n FROM parents p GROUP BY 1 ORDER BY 1
CREATE VIEW joined AS SELECT name FROM parents, strict WHERE parents.id = strict.id
SELECT pg_get_viewdef('plain'), pg_get_viewdef('grouped'), pg_get_viewdef('joined')
CREATE VIEW nested AS SELECT id, (SELECT count(*) FROM strict WHERE strict.id = parents.id) AS n FROM parents
SELECT regexp_replace(pg_get_viewdef('nested'), '\s+', '', 'g')
CREATE VIEW swapped AS SELECT name AS id FROM parents ORDER BY parents.id
SELECT pg_get_viewdef('swapped') ~ 'ORDER BY parents.id'
-- What a subscriber of release 18 asks.
CREATE TABLE sent (k int PRIMARY KEY, twice int GENERATED ALWAYS AS (2 * k) STORED, v text) PARTITION BY LIST (k)
CREATE TABLE sent_1 PARTITION OF sent DEFAULT
CREATE PUBLICATION roots FOR TABLE sent WITH (publish_via_partition_root)
CREATE PUBLICATION leaves FOR TABLE sent, parents (id) WHERE (id > 1)
SELECT relid::regclass, attrs, pg_get_expr(qual, relid) FROM (SELECT (pg_get_publication_tables(VARIADIC array_agg(pubname::text))).* FROM pg_publication) t
SELECT pubname, relid::regclass, attrs, pubid = p.oid FROM pg_publication p, LATERAL pg_get_publication_tables(p.pubname)
SELECT pubname, tablename, attnames FROM pg_publication_tables
DROP PUBLICATION roots, leaves
SELECT m, extract(quarter FROM make_interval(months => m)), extract(week FROM m * interval '3 days'), date_part('weeks', m * interval '3 days'), date_part('day', m * interval '3 days') FROM generate_series(-14, 14) m
