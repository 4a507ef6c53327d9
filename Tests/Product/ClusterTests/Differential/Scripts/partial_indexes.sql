-- A partial index serves every condition that implies its predicate, and no other.
CREATE TABLE jobs (id int PRIMARY KEY, state varchar(12), tries smallint, cost numeric, at int, done bool, owner int)
INSERT INTO jobs SELECT n, (ARRAY['ready', 'retry', 'running'])[n % 400], CASE WHEN n % 300 < 8 THEN n % 300 END, CASE n % 500 WHEN 0 THEN 1.0 WHEN 1 THEN 1.00 WHEN 2 THEN 250 ELSE 0 END, 5000 - n, n % 700 <> 0, n % 50 FROM generate_series(1, 5000) n
UPDATE jobs SET state = 'finished' WHERE state IS NULL
CREATE INDEX waiting ON jobs (at) WHERE state IN ('ready', 'retry')
CREATE INDEX running ON jobs (owner) WHERE state = 'running'
CREATE INDEX tried ON jobs (at) WHERE tries > 3
CREATE INDEX exact ON jobs (at) WHERE scale(cost) = 1
CREATE INDEX costly ON jobs (at) WHERE cost >= 100 OR NOT done
ANALYZE jobs
SELECT count(*), min(at), max(at), sum(owner) FROM jobs WHERE state = 'ready'
SELECT id FROM jobs WHERE state = 'ready' ORDER BY at LIMIT 5 -- ordered
SELECT count(*), min(at), max(at), sum(owner) FROM jobs WHERE state = 'running'
SELECT id FROM jobs WHERE state = 'running' ORDER BY at LIMIT 5 -- ordered
SELECT count(*), min(at), max(at), sum(owner) FROM jobs WHERE state IN ('ready', 'retry')
SELECT id FROM jobs WHERE state IN ('ready', 'retry') ORDER BY at LIMIT 5 -- ordered
SELECT count(*), min(at), max(at), sum(owner) FROM jobs WHERE state IN ('ready', 'running')
SELECT id FROM jobs WHERE state IN ('ready', 'running') ORDER BY at LIMIT 5 -- ordered
SELECT count(*), min(at), max(at), sum(owner) FROM jobs WHERE state = 'ready' OR state = 'retry' AND owner = 2
SELECT id FROM jobs WHERE state = 'ready' OR state = 'retry' AND owner = 2 ORDER BY at LIMIT 5 -- ordered
SELECT count(*), min(at), max(at), sum(owner) FROM jobs WHERE state = 'ready' OR owner = 7
SELECT id FROM jobs WHERE state = 'ready' OR owner = 7 ORDER BY at LIMIT 5 -- ordered
SELECT count(*), min(at), max(at), sum(owner) FROM jobs WHERE state = 'running' AND owner = 3
SELECT id FROM jobs WHERE state = 'running' AND owner = 3 ORDER BY at LIMIT 5 -- ordered
SELECT count(*), min(at), max(at), sum(owner) FROM jobs WHERE state <> 'finished'
SELECT id FROM jobs WHERE state <> 'finished' ORDER BY at LIMIT 5 -- ordered
SELECT count(*), min(at), max(at), sum(owner) FROM jobs WHERE tries = 5
SELECT id FROM jobs WHERE tries = 5 ORDER BY at LIMIT 5 -- ordered
SELECT count(*), min(at), max(at), sum(owner) FROM jobs WHERE tries = 3
SELECT id FROM jobs WHERE tries = 3 ORDER BY at LIMIT 5 -- ordered
SELECT count(*), min(at), max(at), sum(owner) FROM jobs WHERE tries = 100000
SELECT id FROM jobs WHERE tries = 100000 ORDER BY at LIMIT 5 -- ordered
SELECT count(*), min(at), max(at), sum(owner) FROM jobs WHERE 4 <= tries
SELECT id FROM jobs WHERE 4 <= tries ORDER BY at LIMIT 5 -- ordered
SELECT count(*), min(at), max(at), sum(owner) FROM jobs WHERE tries >= 3
SELECT id FROM jobs WHERE tries >= 3 ORDER BY at LIMIT 5 -- ordered
SELECT count(*), min(at), max(at), sum(owner) FROM jobs WHERE tries > 2
SELECT id FROM jobs WHERE tries > 2 ORDER BY at LIMIT 5 -- ordered
SELECT count(*), min(at), max(at), sum(owner) FROM jobs WHERE tries < 6
SELECT id FROM jobs WHERE tries < 6 ORDER BY at LIMIT 5 -- ordered
SELECT count(*), min(at), max(at), sum(owner) FROM jobs WHERE tries IN (4, 7, NULL)
SELECT id FROM jobs WHERE tries IN (4, 7, NULL) ORDER BY at LIMIT 5 -- ordered
SELECT count(*), min(at), max(at), sum(owner) FROM jobs WHERE tries BETWEEN 5 AND 6
SELECT id FROM jobs WHERE tries BETWEEN 5 AND 6 ORDER BY at LIMIT 5 -- ordered
SELECT count(*), min(at), max(at), sum(owner) FROM jobs WHERE cost = 1.0
SELECT id FROM jobs WHERE cost = 1.0 ORDER BY at LIMIT 5 -- ordered
SELECT count(*), min(at), max(at), sum(owner) FROM jobs WHERE cost > 200
SELECT id FROM jobs WHERE cost > 200 ORDER BY at LIMIT 5 -- ordered
SELECT count(*), min(at), max(at), sum(owner) FROM jobs WHERE cost > 0.5
SELECT id FROM jobs WHERE cost > 0.5 ORDER BY at LIMIT 5 -- ordered
SELECT count(*), min(at), max(at), sum(owner) FROM jobs WHERE NOT done
SELECT id FROM jobs WHERE NOT done ORDER BY at LIMIT 5 -- ordered
SELECT count(*), min(at), max(at), sum(owner) FROM jobs WHERE cost = 250 OR NOT done
SELECT id FROM jobs WHERE cost = 250 OR NOT done ORDER BY at LIMIT 5 -- ordered
SELECT count(*), min(at), max(at), sum(owner) FROM jobs WHERE done = false
SELECT id FROM jobs WHERE done = false ORDER BY at LIMIT 5 -- ordered
SELECT max(at) FROM jobs WHERE state IN ('ready', 'retry')
SELECT count(*) FROM jobs WHERE state = 'running'
PREPARE next(text) AS SELECT id FROM jobs WHERE state = $1 ORDER BY at LIMIT 2 FOR UPDATE SKIP LOCKED
EXECUTE next('ready')
EXECUTE next('running')
EXECUTE next('finished')
EXECUTE next(NULL)
UPDATE jobs SET state = 'running' WHERE state = 'retry' RETURNING id
DELETE FROM jobs WHERE tries = 7 RETURNING id
CREATE UNIQUE INDEX once ON jobs (at) WHERE tries > 0
INSERT INTO jobs (id, at, tries) VALUES (9000, 4999, 1) ON CONFLICT (at) WHERE tries > 5 DO NOTHING
INSERT INTO jobs (id, at, tries) VALUES (9000, 4999, 1) ON CONFLICT (at) WHERE tries > -1 DO NOTHING -- fails
-- Constants that are equal may compute other results.
CREATE TABLE dues (id int PRIMARY KEY, at timestamp)
INSERT INTO dues VALUES (1, '2020-02-01')
CREATE INDEX ON dues (id) WHERE at + interval '1 month' = '2020-03-01'
SELECT count(*) FROM dues WHERE at + interval '30 days' = '2020-03-01'
UPDATE dues SET id = 2 WHERE at + interval '30 days' = '2020-03-02' RETURNING id
