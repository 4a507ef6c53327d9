-- What a server needs that makes a REST API of a schema: it reads the catalog, and answers each request with one statement.
DROP SCHEMA IF EXISTS api CASCADE
DROP ROLE IF EXISTS rest_visitor
CREATE SCHEMA api
CREATE ROLE rest_visitor
CREATE TABLE api.birds (id int PRIMARY KEY, name text, keeper text DEFAULT current_setting('request.keeper', true))
CREATE TABLE api.eggs (id int PRIMARY KEY, bird int REFERENCES api.birds, grams int)
CREATE VIEW api.clutches AS WITH heavy AS (SELECT * FROM api.eggs WHERE grams > 1) SELECT e.id AS "egg (id)", e.grams + 1 AS more, b.id FROM heavy e JOIN (SELECT id FROM api.birds) b ON b.id = e.bird
CREATE VIEW api.outer_view AS SELECT id FROM api.clutches
CREATE FUNCTION api.loud(api.birds) RETURNS text LANGUAGE sql AS 'SELECT upper($1.name)'
CREATE FUNCTION api.named(start text) RETURNS SETOF api.birds LANGUAGE sql STABLE AS 'SELECT * FROM api.birds WHERE starts_with(name, start)'
INSERT INTO api.birds VALUES (1, 'swift', 'ann'), (2, 'stork', 'ann'), (3, 'swan', 'bob')
INSERT INTO api.eggs VALUES (1, 1, 3), (2, 1, 4), (3, 3, 300)
ALTER TABLE api.birds ENABLE ROW LEVEL SECURITY
CREATE POLICY kept ON api.birds USING (keeper = current_setting('request.keeper'))
GRANT USAGE ON SCHEMA api TO rest_visitor
GRANT ALL ON ALL TABLES IN SCHEMA api TO rest_visitor
-- The origins of a view's columns. PostgreSQL's tree also has those of subqueries, which have other names here.
SELECT ev_class::regclass, m[1], m[2]::oid::regclass, m[3] FROM pg_rewrite, regexp_matches(ev_action::text, ':resname (egg\\ \\\(id\\\)|more) :ressortgroupref 0 :resorigtbl (\d+) :resorigcol (\d+)', 'g') m WHERE ev_class = 'api.clutches'::regclass
SELECT ev_action::text LIKE '%:resorigtbl ' || 'api.clutches'::regclass::oid || ' :resorigcol 3 %' FROM pg_rewrite WHERE ev_class = 'api.outer_view'::regclass
SELECT proname, coalesce((SELECT array_agg(ROW(name, type::regtype::text, type = 'xml'::regtype)) FROM unnest(proargnames, proargtypes::oid[]) a (name, type) WHERE name IS NOT NULL), '{}') FROM pg_proc WHERE pronamespace = ANY ('{api}'::regnamespace[])
BEGIN
SELECT set_config('search_path', 'api', true), set_config('role', 'rest_visitor', true), set_config('request.keeper', 'ann', true)
WITH page AS (SELECT api.birds.id, api.birds.loud, coalesce(laid.list, '[]') AS eggs FROM api.birds LEFT JOIN LATERAL (SELECT json_agg(e ORDER BY e.id)::jsonb AS list FROM api.eggs e WHERE e.bird = api.birds.id) laid ON true) SELECT count(p), json_agg(p ORDER BY id)::jsonb FROM page p
SELECT eggs.id, row_to_json(parent.*) FROM eggs LEFT JOIN LATERAL (SELECT name FROM birds WHERE id = bird) parent ON true
WITH written AS (INSERT INTO birds (id, name) SELECT * FROM json_to_recordset('[{"id":2,"name":"shrike"},{"id":4,"name":"wren"}]') given (id int, name text) ON CONFLICT (id) DO UPDATE SET name = excluded.name RETURNING *) SELECT json_agg(w ORDER BY id)::jsonb FROM written w
SELECT found.id, found.loud FROM json_to_record('{"start":"s"}') given (start text), LATERAL api.named(start := given.start) found
INSERT INTO birds VALUES (3, 'mine') ON CONFLICT (id) DO UPDATE SET name = excluded.name -- fails
ROLLBACK
DROP SCHEMA api CASCADE
DROP ROLE rest_visitor
