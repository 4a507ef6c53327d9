-- A cursor locks a row when it fetches it, so it passes those that its transaction has changed before.
CREATE TABLE jobs (id int PRIMARY KEY, n int)
INSERT INTO jobs SELECT g, 0 FROM generate_series(1, 40) g
BEGIN
DECLARE c CURSOR FOR SELECT id, n FROM jobs WHERE id > (SELECT min(id) FROM jobs) ORDER BY id FOR UPDATE
DELETE FROM jobs WHERE id = 2
INSERT INTO jobs VALUES (41, 0)
FETCH 2 FROM c -- ordered
UPDATE jobs SET n = 1 WHERE CURRENT OF c
UPDATE jobs SET n = 2 WHERE id IN (5, 30)
MOVE 20 IN c
FETCH ALL FROM c -- ordered
FETCH c
DECLARE paged CURSOR FOR SELECT id FROM jobs ORDER BY -id LIMIT 3 OFFSET 2 FOR SHARE SKIP LOCKED
FETCH paged
FETCH 5 FROM paged -- ordered
DECLARE empty CURSOR FOR SELECT id FROM jobs LIMIT 0 FOR UPDATE
FETCH empty
DECLARE one CURSOR FOR SELECT n FROM jobs WHERE id = 4 FOR UPDATE
FETCH ALL FROM one
DECLARE joined CURSOR FOR SELECT a.id, b.n FROM jobs a JOIN jobs b ON b.id = a.id + 1 ORDER BY a.id FOR UPDATE OF a
FETCH joined
UPDATE jobs SET n = 3 WHERE id = 6
FETCH 3 FROM joined -- ordered
COMMIT
DO $$ DECLARE c CURSOR FOR SELECT id FROM jobs FOR UPDATE; BEGIN FOR r IN c LOOP UPDATE jobs SET n = n + r.id WHERE CURRENT OF c; END LOOP; END $$
SELECT id, n FROM jobs
