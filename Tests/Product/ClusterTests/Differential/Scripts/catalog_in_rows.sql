-- Expressions over stored columns that need the session's catalog.
CREATE TYPE reference AS (relation regclass, n int)
CREATE TABLE other (id int)
CREATE TABLE listed (id int PRIMARY KEY, name text, relation regclass, owner name DEFAULT current_user, k int, held reference)
CREATE INDEX ON listed (k)
CREATE UNIQUE INDEX ON listed (name)
INSERT INTO listed (id, name, relation, k, held) VALUES (1, 'listed', 'listed', 1, '(other,1)'), (2, 'pg_class', 'pg_class', 1, NULL), (3, 'other', 'listed', 2, NULL) RETURNING relation::text, tableoid::regclass::text
SELECT id, tableoid::regclass::text, relation::text, name::regclass = relation, held::text, to_jsonb(held) FROM listed
SELECT relation::text FROM listed WHERE id = 2
SELECT id FROM listed WHERE k = 1 AND relation::text = 'listed'
SELECT id FROM listed WHERE relation::text = 'listed' ORDER BY id DESC LIMIT 1
SELECT id FROM listed ORDER BY relation::text DESC, id LIMIT 2 -- ordered
SELECT relation::text, count(*), sum(k) FROM listed GROUP BY 1
SELECT count(*) FROM listed WHERE to_regclass(name || 'x') IS NOT NULL
SELECT jsonb_agg(relation ORDER BY id), string_agg(relation::text, ',' ORDER BY id), max(format('%s', relation)) FROM listed
SELECT concat(relation, k), ROW(relation)::text, ARRAY[relation]::text, pg_has_role(owner, 'member'), pg_table_is_visible(relation), format_type(k + 22, NULL) FROM listed
SELECT a.id, b.id FROM listed a JOIN listed b ON a.relation::text = b.name
SELECT (name || 'x')::regclass FROM listed -- fails
SELECT id, relation::text FROM listed WHERE relation::text = 'listed' FOR UPDATE
SELECT id FROM listed WHERE name::regclass = 'other'::regclass ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED
SELECT id FROM listed WHERE relation::text = 'pg_class' LIMIT 1 FOR UPDATE
UPDATE listed SET relation = name::regclass WHERE id = 3 RETURNING relation::text
UPDATE listed SET k = length(relation::text) WHERE relation::text <> 'other' RETURNING id, k
SELECT id FROM listed WHERE k = 8
UPDATE listed SET id = id + 10 WHERE k = 2 AND relation::text = 'other' RETURNING id, relation::text
UPDATE listed SET name = tableoid::regclass::text -- fails
UPDATE listed SET k = 0 WHERE id = 1 RETURNING (name || 'x')::regclass -- fails
INSERT INTO listed (id, name) VALUES (1, 'other') ON CONFLICT (id) DO UPDATE SET relation = excluded.name::regclass RETURNING relation::text
INSERT INTO listed (id, name) VALUES (7, 'pg_class') ON CONFLICT (name) DO UPDATE SET k = 3 WHERE listed.relation::text = 'pg_class' RETURNING id, k
INSERT INTO listed (id, name, relation) VALUES (1, 'a', 'other'), (8, 'b', 'other') ON CONFLICT DO NOTHING RETURNING id, relation::text
BEGIN ISOLATION LEVEL REPEATABLE READ
CREATE TABLE unseen (id int)
UPDATE listed SET relation = 'unseen' WHERE id = 2 RETURNING relation::text
DELETE FROM listed WHERE relation::text = 'other' RETURNING id
COMMIT
SELECT id, name, relation::text, k FROM listed
-- Checks.
CREATE TABLE checked (id int PRIMARY KEY, name text CHECK (to_regclass(name) IS NOT NULL), owner name DEFAULT current_user CHECK (owner = current_user))
INSERT INTO checked VALUES (1, 'other')
INSERT INTO checked VALUES (2, 'none') -- fails
UPDATE checked SET name = 'listed'
UPDATE checked SET name = 'none' -- fails
UPDATE checked SET owner = 'nobody' -- fails
ALTER TABLE checked ADD CHECK (name::regclass <> 'listed'::regclass) -- fails
SELECT * FROM checked
-- A new table is not there for its own query.
CREATE TABLE own AS SELECT relname FROM pg_class WHERE relname = 'own' AND relnamespace = current_schema()::regnamespace
CREATE MATERIALIZED VIEW own_view AS SELECT matviewname FROM pg_matviews WHERE matviewname = 'own_view'
CREATE TEMP TABLE checked AS SELECT * FROM checked
SELECT * FROM checked
DROP TABLE checked
