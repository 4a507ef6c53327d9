-- Changes that leave the counting alone, and changes that are rolled back, leave no gap.
CREATE TABLE s (id serial, v int)
INSERT INTO s (v) VALUES (1) RETURNING id
ALTER SEQUENCE s_id_seq RENAME TO counter
COMMENT ON SEQUENCE counter IS 'counts'
ALTER SEQUENCE counter START 7 OWNED BY NONE
ALTER SEQUENCE counter OWNED BY s.id
INSERT INTO s (v) VALUES (2) RETURNING id
BEGIN
TRUNCATE s RESTART IDENTITY
INSERT INTO s (v) VALUES (3) RETURNING id
ROLLBACK
INSERT INTO s (v) VALUES (4) RETURNING id
ALTER SEQUENCE counter MAXVALUE 1000
SELECT nextval('counter')
-- A transaction counts with its own options, and a rollback restores the position.
BEGIN
ALTER SEQUENCE counter INCREMENT -1
SELECT nextval('counter'), nextval('counter')
ROLLBACK
SELECT nextval('counter')
BEGIN
ALTER SEQUENCE counter RESTART 50
SELECT nextval('counter'), nextval('counter')
SAVEPOINT first
ALTER SEQUENCE counter RESTART 50
SELECT nextval('counter')
ROLLBACK TO first
SELECT nextval('counter')
COMMIT
SELECT nextval('counter')
SELECT last_value, is_called FROM counter
DISCARD SEQUENCES
SELECT lastval() -- fails
CREATE SEQUENCE restarted RESTART 5
SELECT nextval('restarted')
DROP SEQUENCE restarted
SELECT lastval() -- fails
CREATE SEQUENCE named SEQUENCE NAME other -- fails
CREATE TABLE i (id int NOT NULL, t text DEFAULT nextval('counter'))
ALTER TABLE i ALTER id ADD GENERATED ALWAYS AS IDENTITY (SEQUENCE NAME chosen START 3)
INSERT INTO i DEFAULT VALUES RETURNING *
SELECT currval('chosen')
ALTER TABLE s DROP id -- fails
ALTER TABLE s DROP id CASCADE
INSERT INTO i DEFAULT VALUES RETURNING *
CREATE SEQUENCE round MAXVALUE 3 CYCLE
SELECT nextval('round'), nextval('round')
ALTER SEQUENCE round MAXVALUE 10
SELECT nextval('round')
-- A rollback undoes setval only together with a restart.
CREATE SEQUENCE lasting
SELECT nextval('lasting')
BEGIN
ALTER SEQUENCE lasting RENAME TO renamed_once
SELECT setval('renamed_once', 500)
SELECT nextval('renamed_once')
ROLLBACK
SELECT nextval('lasting') > 501
BEGIN
ALTER SEQUENCE lasting RESTART 7
SELECT setval('lasting', 9000)
ROLLBACK
SELECT nextval('lasting') BETWEEN 502 AND 8999
BEGIN
ALTER SEQUENCE lasting RESTART 7
SAVEPOINT s
SELECT setval('lasting', 9000)
ROLLBACK TO s
COMMIT
SELECT nextval('lasting')
BEGIN
ALTER SEQUENCE lasting RENAME TO renamed_twice
SELECT setval('renamed_twice', 20)
COMMIT
SELECT nextval('renamed_twice')
-- A default looks a name of type text up for each row.
CREATE SEQUENCE by_name
CREATE TABLE drawn (late bigint DEFAULT nextval('by_name'::text), dumped bigint DEFAULT nextval(('by_name'::text)::regclass) + 0, bound bigint DEFAULT nextval('by_name'))
ALTER SEQUENCE by_name RENAME TO by_other_name
CREATE SEQUENCE by_name START 500
INSERT INTO drawn DEFAULT VALUES RETURNING *
