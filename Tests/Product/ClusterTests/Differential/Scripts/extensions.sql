SELECT 'a'::citext -- fails
SELECT akeys('a=>1') -- fails
CREATE EXTENSION nothing -- fails
CREATE EXTENSION plpgsql -- fails
CREATE EXTENSION citext
CREATE EXTENSION citext -- fails
SELECT 'Ab'::citext = ANY (ARRAY['ab']), 'Ab'::citext <> ALL (ARRAY['ab', 'c']), 'Ab'::citext IN ('ab', 'c')
CREATE EXTENSION IF NOT EXISTS citext CASCADE
CREATE EXTENSION hstore VERSION '1.8'
CREATE EXTENSION ltree
COMMENT ON EXTENSION ltree IS 'trees'
SELECT extname, extversion, extrelocatable, obj_description(oid, 'pg_extension') FROM pg_extension WHERE extnamespace = current_schema::regnamespace
SELECT name, default_version, installed_version, comment FROM pg_available_extensions WHERE name IN ('citext', 'hstore')
SELECT typname, typcategory, typarray::regtype FROM pg_type WHERE typnamespace = current_schema::regnamespace AND typname IN ('citext', 'hstore', 'lquery')
CREATE TABLE users (mail citext PRIMARY KEY CHECK (mail ~ '@X'), nick citext UNIQUE, aliases citext[], id int)
CREATE TABLE logins (mail citext REFERENCES users ON UPDATE CASCADE, n int)
INSERT INTO users VALUES ('Ann@x', 'ann', '{A,b}', 1), ('bob@X', 'Bob', NULL, 2), ('Cy@x', NULL, NULL, 3)
INSERT INTO users VALUES ('ANN@X') -- fails
INSERT INTO users VALUES ('d@x', 'BOB') -- fails
INSERT INTO users VALUES ('CY@X', 'cy') ON CONFLICT (mail) DO UPDATE SET nick = excluded.nick RETURNING *
INSERT INTO logins VALUES ('ann@X', 1), ('ANN@x', 2), ('BOB@x', 3)
DELETE FROM users WHERE id = 1 -- fails
UPDATE users SET nick = 'BOB' WHERE nick = 'bob'
SELECT mail, nick FROM users ORDER BY nick -- ordered
SELECT id FROM users WHERE mail = 'aNN@x'
SELECT id FROM users WHERE mail = 'aNN@x'::text
SELECT id FROM users WHERE mail > 'B' AND mail < 'c'
SELECT id FROM users WHERE nick IN ('ANN', 'CY') OR 'B' = ANY (aliases)
SELECT id, mail LIKE 'a%', mail NOT LIKE 'B%', aliases @> '{a}', aliases = '{a,B}', mail || '!', length(mail) FROM users
SELECT id, n FROM users JOIN logins USING (mail)
SELECT lower(mail), sum(n), count(DISTINCT mail) FROM logins GROUP BY mail
SELECT min(nick), max(nick), max(nick::text) FROM users
SELECT strpos(mail, 'X'), replace(mail, 'X', 'y'), split_part(mail, 'N', 1), regexp_replace(mail, '[ab]', '-', 'g'), regexp_match(mail, 'c(.)'), translate(mail, 'a', '4') FROM users
UPDATE users SET mail = 'anna@x' WHERE id = 1
SELECT * FROM logins
SELECT 'b=>2, a => "x y", "a"=>3, long=>NULL, "q\""=>"NULL",'::hstore, ''::hstore, hstore('k', NULL), hstore(ARRAY['a', '1', 'b', NULL]), hstore('{a,b}', '{1,2}'::text[])
SELECT hstore(ARRAY['a']) -- fails
CREATE TABLE things (id int PRIMARY KEY, h hstore DEFAULT 'new=>t' CHECK (NOT h ? 'bad'), path ltree UNIQUE)
INSERT INTO things VALUES (1, 'a=>1, b=>x, c=>NULL', 'Top.Science.Astronomy'), (2, DEFAULT, 'Top.Science'), (3, NULL, 'Top.Hobbies.Amateurs_Astronomy'), (4, '', 'Top')
INSERT INTO things VALUES (5, 'bad=>1') -- fails
SELECT id, h -> 'a', h -> '{b,z}'::text[], h['b'], h ? 'c', h ?| '{z,a}', h ?& '{a,z}', defined(h, 'c'), h @> 'a=>1', h <@ 'new=>t' FROM things
SELECT id, h || 'a=>2', h - 'a'::text, h - '{a,b}'::text[], h - 'a=>1,b=>y'::hstore, slice(h, '{b,z}'), akeys(h), avals(h), %% h, %# h FROM things
SELECT id, h::json, h::jsonb, hstore_to_json_loose(h), to_jsonb(t) FROM things t
SELECT id, e.* FROM things, each(h) e
SELECT skeys(h), svals(h) FROM things
SELECT hstore(t) - 'h'::text, (t #= 'id=>9').id, populate_record(NULL::things, 'path=>a.b') FROM things t
UPDATE things SET h['z'] = '26' WHERE id > 2 RETURNING h
SELECT path FROM things ORDER BY path -- ordered
SELECT id, path <@ 'Top.Science', path @> 'Top.Science', path ~ '*.Astronomy', path ~ '*.!Science@.astro%@*', path ~ 'Top.*{,1}', path ? '{Top,*.Science}', path @ 'Astro*% & !Hobbies' FROM things
SELECT id, nlevel(path), subpath(path, -1), subpath(path, 0, -1), subltree(path, 0, 2), index(path, 'Science'), path || 'x'::text, lca(path, 'Top.Science.B') FROM things
SELECT 'a.*{1}.b|c@*{2,}.!d.*{0,}'::lquery, 'a&(b|!c)&!(d|e)'::ltxtquery, ARRAY['a.b', 'c']::ltree[] ?@> 'a.b.c', text2ltree('')
SELECT 'a..b'::ltree -- fails
SELECT 'a.*{2,1}'::lquery -- fails
SELECT subpath('a', 3) -- fails
CREATE VIEW flagged AS SELECT id, h -> 'a' AS a, akeys(h) FROM things WHERE path <@ 'Top.Science'
SELECT * FROM flagged
SELECT column_name, data_type, udt_name FROM information_schema.columns WHERE table_name = 'things' AND table_schema = current_schema
DROP EXTENSION hstore -- fails
DROP EXTENSION hstore, ltree, citext CASCADE
DROP EXTENSION IF EXISTS hstore
SELECT * FROM things
SELECT * FROM users
SELECT ''::hstore -- fails
CREATE FUNCTION nlevel(text) RETURNS int LANGUAGE sql AS 'SELECT 7'
SELECT nlevel('a')
