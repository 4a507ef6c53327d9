-- Plans that change their way while they run give the same rows on both ways.
CREATE TABLE members (id int PRIMARY KEY, team int, level int NOT NULL)
CREATE TABLE papers (id int PRIMARY KEY, owner int, reader int, code text NOT NULL, kind text NOT NULL)
INSERT INTO members SELECT g, nullif(g % 300, 17), g % 50 FROM generate_series(1, 3000) g
INSERT INTO papers SELECT g, nullif(g % 2900, 5), g * 7 % 3000, CASE WHEN g % 10 = 0 THEN 'none' ELSE g::text END, CASE WHEN g % 10 = 0 THEN 'draft' ELSE 'final' END FROM generate_series(1, 4000) g
ANALYZE members, papers
-- NULL is not distinct from NULL, also where an index finds the rows.
CREATE INDEX ON members (team)
SELECT count(*), sum(id) FROM members WHERE team IS NOT DISTINCT FROM 4
SELECT count(*), sum(id) FROM members WHERE team IS NOT DISTINCT FROM (SELECT team FROM members WHERE id = 17)
SELECT count(*), sum(b.id) FROM members a JOIN members b ON b.team IS NOT DISTINCT FROM a.team WHERE a.id BETWEEN 16 AND 18
DROP INDEX members_team_idx
-- A list of a subquery: short, empty, with a NULL, and far longer than its estimate.
SELECT count(*), sum(id) FROM papers WHERE owner IN (SELECT id FROM members WHERE team = 4) OR reader = 7
SELECT count(*), sum(id) FROM papers WHERE owner IN (SELECT id FROM members WHERE team = 400) OR reader = 7
SELECT count(*), sum(id) FROM papers WHERE owner NOT IN (SELECT id FROM members WHERE team = 400)
SELECT count(*), sum(id) FROM papers WHERE owner NOT IN (SELECT team FROM members WHERE level = 17) OR reader = 7
SELECT count(*), sum(id) FROM papers WHERE (owner IN (SELECT team FROM members WHERE level = 17)) IS NULL
SELECT count(*), sum(id) FROM papers p WHERE NOT EXISTS (SELECT FROM members WHERE level = 17 AND team = p.owner) OR reader = 7
SELECT count(*), sum(id) FROM papers WHERE owner IN (SELECT id FROM members WHERE greatest(id, level) = id AND id > 300) OR reader = 7
SELECT count(*), sum(id) FROM papers WHERE owner NOT IN (SELECT id FROM members WHERE coalesce(team, id) = coalesce(team, id) AND id > 300)
SELECT count(*), sum(id) FROM papers p WHERE EXISTS (SELECT FROM members m WHERE coalesce(team, id) = coalesce(team, id) AND m.id > 300 AND m.id = p.owner) OR reader = 7
SELECT count(*), sum(id) FROM papers WHERE owner IN (SELECT id FROM members WHERE coalesce(team, id) = coalesce(team, id) AND id > 300) OR reader IN (SELECT id FROM members WHERE team = 4)
SELECT id FROM papers WHERE owner IN (SELECT id FROM members WHERE team = 4) OR reader = 7 ORDER BY id DESC LIMIT 3 -- ordered
PREPARE allowed(int) AS SELECT count(*) FROM papers WHERE owner IN (SELECT id FROM members WHERE team <= $1) OR reader = $1
SET plan_cache_mode = force_generic_plan
EXECUTE allowed(1)
EXECUTE allowed(290)
RESET plan_cache_mode
-- A loop that meets more rows than expected builds a hash table. A key that fails counts only for the rows that reach it.
SELECT count(*), sum((SELECT min(p.id) FROM papers p WHERE p.reader + 1 = m.id)) FROM members m WHERE coalesce(team, id) = coalesce(team, id) AND id < 200
SELECT count(*) FROM members m WHERE id < 300 AND (level = 3 OR EXISTS (SELECT FROM papers p WHERE p.kind = 'final' AND p.code::int = m.id * 3))
SELECT sum((SELECT p.id FROM papers p WHERE p.id % 10 > 0 AND p.code::int = m.id ORDER BY p.id LIMIT 1)) FROM members m WHERE id < 300
SELECT sum((SELECT max(p.id) FROM papers p WHERE p.code::int = m.id)) FROM members m WHERE id < 300 -- fails
SELECT sum((SELECT p.id FROM papers p WHERE p.kind = 'final' AND p.reader = 600 / (m.id - 200) ORDER BY p.id LIMIT 1)) FROM members m WHERE id < 300 -- fails
WITH ranked AS (SELECT team, level, rank() OVER (PARTITION BY level ORDER BY id) AS n FROM members WHERE greatest(id, level) = id AND least(id, level) = level) SELECT count(*), sum(b.team), sum(c.team) FROM ranked a, ranked b, ranked c WHERE b.level = a.level AND b.n = a.n + 1 AND c.level = a.level AND c.n = a.n - 1
-- A value among several columns.
CREATE INDEX ON papers (owner)
CREATE INDEX ON papers (reader)
SELECT id FROM papers WHERE 35 IN (owner, reader) ORDER BY id -- ordered
SELECT id, 35 IN (owner, reader, 36), 35 NOT IN (owner, reader) FROM papers WHERE id IN (4, 5, 6, 35, 2905) ORDER BY id -- ordered
SELECT count(*) FROM papers WHERE 35 NOT IN (owner, reader)
SELECT count(*), sum(p.id) FROM members m JOIN papers p ON m.id IN (p.owner, p.reader, 4) WHERE m.team = 4
-- Addresses of rows with several key columns.
CREATE TABLE cells (sheet text, line int, place int, day date, PRIMARY KEY (sheet, line, place, day))
INSERT INTO cells SELECT 's' || g % 3, g % 7, g % 11, date '2025-01-01' + g % 13 FROM generate_series(1, 2000) g
SELECT count(*), sum(line * place) FROM cells WHERE ctid = ANY (ARRAY(SELECT ctid FROM cells WHERE line + place = 9))
SELECT count(*) FROM cells WHERE sheet = 's1' AND ctid = ANY (ARRAY(SELECT ctid FROM cells WHERE line + place = 9))
SELECT count(*) FROM cells WHERE ctid = ANY (ARRAY(SELECT ctid FROM cells WHERE line = 99))
DELETE FROM cells WHERE ctid = ANY (ARRAY(SELECT ctid FROM cells WHERE line = place UNION ALL SELECT NULL))
SELECT count(*), count(*) FILTER (WHERE line = place) FROM cells
-- Loops through inverted indexes: short lists, long lists, several terms for one row, and terms that a row has twice.
CREATE EXTENSION pg_trgm
CREATE TABLE stays (id int PRIMARY KEY, nights int4range, tags int[], guest text)
INSERT INTO stays SELECT g, int4range(g * 3, g * 3 + g % 40), ARRAY[0, 1 + g % 500, 1000 + g % 7], CASE WHEN g % 90 > 0 THEN 'guest ' || left(md5((g % 700)::text), 4 + g % 9) END FROM generate_series(1, 3000) g
CREATE INDEX ON stays USING gist (nights)
CREATE INDEX ON stays USING gin (tags)
CREATE INDEX ON stays USING gist (guest gist_trgm_ops)
ANALYZE stays
SELECT count(*), sum(s.id) FROM members m JOIN stays s ON s.nights @> m.id * 2 WHERE m.level = 3
SELECT count(*), sum(s.id) FROM members m LEFT JOIN stays s ON s.tags @> ARRAY[m.team] WHERE m.level = 0
SELECT count(*), sum(s.id) FROM members m JOIN stays s ON s.tags @> ARRAY[0, m.team, 1000 + m.level] WHERE m.id < 30
SELECT count(*), sum(s.id) FROM members m JOIN stays s ON s.tags && ARRAY[m.team, 1000 + m.level] WHERE m.id < 30
SELECT sum((SELECT count(*) FROM stays s WHERE s.tags @> ARRAY[m.team] OR s.id = m.id OR s.nights @> m.id)) FROM members m WHERE m.id < 60
-- The nearest texts: near ones, far ones, ties, and more than have a distance.
SELECT id, guest <-> 'guest c4ca4238a' FROM stays ORDER BY guest <-> 'guest c4ca4238a', id LIMIT 3 -- ordered
SELECT id FROM stays ORDER BY 'c4ca4238a' <-> guest, id DESC LIMIT 12 -- ordered
SELECT id FROM stays WHERE id % 2 = 0 ORDER BY guest <->> 'c4ca42', id LIMIT 4 OFFSET 1 -- ordered
SELECT id FROM stays ORDER BY 'c4ca4238a' <<<-> guest, id LIMIT 4 -- ordered
SELECT id FROM stays ORDER BY guest <<-> 'the guest c4ca4 has left', id LIMIT 4 -- ordered
SELECT id FROM stays ORDER BY guest <-> 'nothing like it', id LIMIT 3 -- ordered
SELECT id FROM stays ORDER BY guest <-> '', id LIMIT 3 -- ordered
SELECT id FROM stays ORDER BY guest <-> NULL, id LIMIT 3 -- ordered
SELECT id FROM stays WHERE id BETWEEN 88 AND 91 ORDER BY guest <-> 'guest', id LIMIT 9 -- ordered
SELECT s.id FROM stays s JOIN members m ON m.id = s.id WHERE m.level < 25 ORDER BY guest <-> 'guest c4ca4238a', s.id LIMIT 3 -- ordered
-- Above an outer join or a group, the value of a listed subquery is a plain column.
CREATE VIEW marked AS SELECT * FROM (SELECT id, reader, EXISTS (SELECT FROM members m WHERE m.id = p.owner AND m.level = 4) AS is_marked FROM papers p) z WHERE is_marked OR reader < 90
SELECT count(*) FROM members m LEFT JOIN marked v ON v.id = m.id WHERE v.is_marked IS NULL
SELECT count(*) FROM members m LEFT JOIN marked v ON v.id = m.id WHERE NOT coalesce(v.is_marked, true)
SELECT is_marked, count(*) FROM marked GROUP BY is_marked HAVING is_marked OR count(*) > 5
-- A condition that may fail stays behind its guard, also where it reads only the key of a window or of DISTINCT ON.
SELECT count(*) FROM (SELECT code, kind, row_number() OVER (PARTITION BY lower(code) ORDER BY id) FROM papers) z WHERE kind = 'final' AND lower(code)::int > 3
SELECT count(*) FROM (SELECT DISTINCT ON (lower(code)) code, kind FROM papers ORDER BY lower(code), id) z WHERE kind = 'final' AND lower(code)::int > 3
SELECT count(*) FROM (SELECT id, count(*) OVER (PARTITION BY id % 10) AS peers FROM papers) z WHERE peers > 10000 AND 10 / (id % 10) > 3
-- The first row of an order comes before the row whose key fails.
SELECT sum((SELECT id FROM papers WHERE code::int = m.id % 9 + 1 ORDER BY id LIMIT 1)) FROM members m WHERE id < 400
-- The output of a LATERAL query is NULL for a row without a partner, also where it is computed above the join.
SELECT count(*), count(half), sum(half) FROM members m LEFT JOIN LATERAL (SELECT coalesce(owner / 2, m.level) AS half FROM papers WHERE id - 1 = m.id * 2) p ON true
-- Aggregates whose subqueries are written alike are one aggregate.
SELECT DISTINCT count(*) FILTER (WHERE EXISTS (SELECT FROM papers WHERE reader = m.id AND kind = 'draft')) FROM members m WHERE id < 99 GROUP BY level ORDER BY count(*) FILTER (WHERE EXISTS (SELECT FROM papers WHERE reader = m.id AND kind = 'draft'))
-- A date beyond all timestamps equals none of them, and is not NULL.
CREATE TABLE far_days (day date)
INSERT INTO far_days VALUES ('300000-01-01'), ('2020-01-02')
SELECT count(*) FROM members WHERE (date '2020-01-01' + id)::timestamp NOT IN (SELECT day FROM far_days) OR id = 0
SELECT day, day NOT IN (SELECT (date '2020-01-01' + id)::timestamptz FROM members) FROM far_days
-- Each column of a list is compared as its own type.
CREATE EXTENSION citext
CREATE TABLE spellings (plain text, padded char(5), folded citext)
INSERT INTO spellings VALUES ('a', 'k2', 'k2'), ('k2', 'z', 'z')
SELECT plain, 'k2 ' IN (plain, padded), 'K2' IN (folded, 'q' || plain), 'K2' NOT IN (plain, folded, 'b', 'c') FROM spellings
