-- The second run of the cluster. It ends with SIGKILL, so all of this is in the log only.

INSERT INTO every_type SELECT 11, b, i2, i8, f4, f8, n, n2, t, vc, c, qc, nm, by, u, d, tm, tz, ts, tstz, iv, j, jb, o, rt, ip,
  net, mac, mac8, r4, r8, rn, rd, rts, rtz, ai, at, an, am, m, dom, mail FROM every_type WHERE id = 1;
UPDATE altered SET new_name = 'changed' WHERE id = 1;
DELETE FROM loaded WHERE id > 140;
INSERT INTO shop.customers (id, name, born) VALUES (1000, 'Barbara', 1939);
INSERT INTO users VALUES (100, 'eu', 'logged'), (101, 'us', 'logged');

CREATE TYPE colour AS ENUM ('red', 'green');
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
CREATE SEQUENCE logged_numbers CACHE 1;
CREATE TABLESPACE logged_space WITH (survive = 'zone');
CREATE TABLE logged (id positive PRIMARY KEY, c colour DEFAULT 'green', n int DEFAULT nextval('logged_numbers')) TABLESPACE logged_space;
INSERT INTO logged (id) SELECT generate_series(1, 50);
CREATE INDEX ON logged (c, n);
ALTER TABLE logged ADD note text DEFAULT 'added';
CREATE FUNCTION logged_count() RETURNS bigint LANGUAGE sql STABLE AS 'SELECT count(*) FROM logged';
CREATE VIEW v_logged AS SELECT *, logged_count() FROM logged WHERE id < 3;
ANALYZE logged;
ALTER TABLE split_later SPLIT AT VALUES ((100));
UPDATE split_later SET v = -1 WHERE id IN (99, 100);
CREATE TABLE dropped_late (id int PRIMARY KEY);
INSERT INTO dropped_late VALUES (1);
DROP TABLE dropped_late;

BEGIN;
UPDATE accounts SET balance = balance - 1 WHERE id = 10;
UPDATE accounts SET balance = balance + 1 WHERE id = 110;
COMMIT;
-- More than transaction_mib: it goes to the store as intents before it commits.
CREATE TABLE large (id int PRIMARY KEY, body text);
BEGIN;
INSERT INTO large SELECT g, repeat('x', 20000) FROM generate_series(1, 40) g;
INSERT INTO large SELECT g, repeat('x', 20000) FROM generate_series(41, 80) g;
COMMIT;
