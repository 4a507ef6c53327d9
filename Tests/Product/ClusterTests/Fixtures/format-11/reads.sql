\set QUIET on
-- The commits that were under way: 20 and 120 were decided, 30 and 130 were not.
SELECT * FROM accounts WHERE id % 100 IN (10, 20, 30) ORDER BY id;
SELECT id FROM accounts WHERE balance IN (50, 93, 107, 150) ORDER BY id;
SELECT count(*), sum(balance) FROM accounts;
SELECT count(*), max(id), sum(length(body #>> '{}')) FROM large;
SELECT * FROM never_committed;
SELECT * FROM dropped;
SELECT * FROM emptied;
-- jsonb
SELECT id, body, label FROM documents WHERE id < 10 OR id IN (11, 12, 100, 199) ORDER BY id;
SELECT md5(body::text), body -> 'key150', bodies FROM documents WHERE id = 10;
SELECT id FROM documents WHERE body @> '{"tags": ["air"]}' ORDER BY id;
SELECT id FROM documents WHERE body @> '{"size": {"wing": 42.5}}' OR body @> '{"size": {"wing": 95}}';
SELECT id FROM documents WHERE body ? 'key77';
SELECT id FROM documents WHERE body ?& '{note,tags}';
SELECT count(*), sum(id) FROM documents WHERE body @> '{"ring": 2}';
SELECT id FROM documents WHERE body -> 'size' = '{"wing": 96.0}';
SELECT id FROM paths WHERE body @> '[[{"four": 4}]]';
SELECT id FROM paths WHERE body @? '$.tags[*] ? (@ == "night")';
SELECT * FROM json_keys ORDER BY key;
SELECT n FROM json_keys WHERE key = '{"b": [2.00], "a": 1}';
SELECT n FROM json_keys WHERE key > '1.5' AND key < '[1, 2]' ORDER BY key DESC;
SELECT n FROM json_keys WHERE other = '2';
SELECT r.id, k.n FROM json_references r JOIN json_keys k USING (key) ORDER BY 1;
SELECT n FROM json_hashed WHERE key = '{"n": 7.0, "list": [7, "x"]}';
SELECT count(*) FROM generate_series(1, 20) g WHERE EXISTS (SELECT FROM json_hashed WHERE key = jsonb_build_object('n', g, 'list', jsonb_build_array(g, 'x')));
SELECT id FROM logged WHERE body @> '{"id": 3}';
-- Other inverted indexes
SELECT id FROM articles WHERE tags @> '{sleep}' ORDER BY id;
SELECT id FROM articles WHERE tags && '{night}';
SELECT id, words FROM articles WHERE words @@ to_tsquery('english', 'sleeping & !swift');
SELECT id FROM articles WHERE body ILIKE '%WIFT%';
SELECT id, pairs -> 'legs' FROM articles WHERE pairs @> 'kind=>swift';
SELECT id, path FROM articles WHERE path <@ 'birds' ORDER BY id;
SELECT id FROM articles WHERE span @> 9 ORDER BY id;
SELECT id FROM articles WHERE b = 2 ORDER BY id;
SELECT * FROM bookings WHERE room = 1 AND during && '[4,6)' ORDER BY during;
-- Types and routines
SELECT * FROM people ORDER BY mail;
SELECT (home).extra -> 'floor', (homes[1]).street FROM people WHERE mail = 'ANN@example.ORG';
SELECT 'ab' *** 2, 'sad'::varchar::mood, product(n) FROM measured;
SELECT * FROM measured WHERE magnitude(n * 2) = 'large' ORDER BY n;
SELECT quotients(6);
-- Foreign keys and triggers
SELECT * FROM children ORDER BY id;
SELECT * FROM grandchildren ORDER BY id;
SELECT conname, confupdtype, confdeltype, condeferred FROM pg_constraint WHERE conrelid = 'children'::regclass AND contype = 'f' ORDER BY 1;
SELECT * FROM stock ORDER BY id;
SELECT * FROM posts;
SELECT * FROM fired ORDER BY 1, 2;
SELECT tgname, tgtype, tgenabled, tgdeferrable FROM pg_trigger WHERE NOT tgisinternal AND tgparentid = 0 ORDER BY 1;
-- Roles and policies
SELECT rolname, rolcanlogin, rolconnlimit FROM pg_roles WHERE rolname IN ('clerk', 'keeper', 'staff') ORDER BY 1;
SELECT member::regrole::text, admin_option FROM pg_auth_members WHERE roleid = 'staff'::regrole ORDER BY 1;
SELECT policyname, permissive, roles, cmd FROM pg_policies ORDER BY 1;
SET app.tenant = 1;
SET ROLE clerk;
SELECT * FROM secrets ORDER BY 1, 2;
SELECT * FROM invoked ORDER BY 1;
SELECT count_secrets();
SELECT * FROM logged;
SET ROLE keeper;
SELECT body FROM secrets ORDER BY 1;
SELECT id FROM logged ORDER BY 1;
RESET ROLE;
-- Distributed tables
SELECT country, count(*), sum(e.id) FROM events e JOIN tenants t ON t.id = e.tenant JOIN countries c ON c.code = country GROUP BY 1 ORDER BY 1;
SELECT id, name FROM events WHERE tenant = 1 AND name > 'e5' ORDER BY name;
SELECT * FROM events WHERE tenant = 3 AND id = 10;
SELECT tenant FROM events WHERE name = 'e33';
SELECT name FROM events WHERE payload @> '{"kind": 9}';
-- Partitions
SELECT tableoid::regclass, * FROM readings ORDER BY id;
SELECT id FROM readings WHERE v = 5;
SELECT tableoid::regclass, * FROM names ORDER BY name;
SELECT * FROM names_a;
-- The origin and its branch
SELECT count(*), sum(id), count(DISTINCT body) FROM shared;
SELECT id, md5(body) FROM shared WHERE id IN (1, 2, 3, 100, 200) ORDER BY id;
\c trial
SELECT count(*), sum(id), count(DISTINCT body) FROM shared;
SELECT id, md5(body) FROM shared WHERE id IN (1, 2, 3, 100, 200) ORDER BY id;
SELECT * FROM stock ORDER BY id;
SELECT id FROM documents WHERE body @> '{"size": {"wing": 95}}';
SELECT count(*) FROM events WHERE tenant = 8;
SELECT * FROM dropped;
SELECT * FROM bookings;
