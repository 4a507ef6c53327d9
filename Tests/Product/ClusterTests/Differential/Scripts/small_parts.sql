-- The collation of a domain.
CREATE DOMAIN code AS text COLLATE "C"
CREATE DOMAIN short_code AS code
CREATE TABLE codes (a code UNIQUE, b short_code, c code COLLATE "POSIX")
SELECT typname, typcollation FROM pg_type WHERE oid IN ('code'::regtype, 'short_code'::regtype)
SELECT attname, attcollation FROM pg_attribute WHERE attrelid = 'codes'::regclass AND attnum > 0 AND NOT attisdropped
SELECT indcollation::text FROM pg_index WHERE indrelid = 'codes'::regclass
PREPARE with_domain AS SELECT $1::code, $2::int
SELECT parameter_types::text FROM pg_prepared_statements WHERE name = 'with_domain'
DEALLOCATE with_domain
-- INCLUDE in a primary key.
CREATE TABLE first (a int, b int, c text, PRIMARY KEY (a) INCLUDE (c, b))
CREATE TABLE second (a int, b int, c text)
ALTER TABLE second ADD PRIMARY KEY (b) INCLUDE (c)
CREATE TABLE third (a int, b int, PRIMARY KEY (a) INCLUDE (b) DEFERRABLE)
CREATE TABLE fourth (a int, PRIMARY KEY (a) INCLUDE (b)) -- fails
ALTER TABLE second ALTER c TYPE varchar(9)
SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid IN ('first'::regclass, 'second'::regclass, 'third'::regclass)
SELECT indnatts, indnkeyatts, indkey::text FROM pg_index WHERE indrelid = 'first'::regclass
ALTER TABLE first DROP b
SELECT count(*) FROM pg_constraint WHERE conrelid = 'first'::regclass
-- tid
SELECT '(1,2)'::tid, '(4294967295,65535)'::tid > '(7,9)', '{"(0,1)"}'::tid[], max(t) FROM (VALUES ('(3,4)'::tid), ('(3,5)')) v (t)
SELECT '(1,65536)'::tid -- fails
SELECT '1,2'::tid -- fails
SELECT min(age(xmin)) FROM second
-- setseed
INSERT INTO second SELECT n, n FROM generate_series(1, 5) n
SELECT setseed(0.25), random()
SELECT random(), random()
SELECT b FROM second ORDER BY random() -- ordered
SELECT setseed(-1)
SELECT b, random() FROM second
SELECT b FROM second WHERE random() < 0.5
SELECT floor(random() * 3), count(*) FROM generate_series(1, 9) GROUP BY floor(random() * 3)
CREATE SEQUENCE numbers
SELECT count(*) FROM generate_series(1, 3) GROUP BY nextval('numbers')
SELECT setseed(1.5) -- fails
-- The key of a renamed table keeps its name.
CREATE TABLE jobs (id int PRIMARY KEY)
ALTER TABLE jobs RENAME TO old_jobs
CREATE TABLE jobs (id int PRIMARY KEY)
CREATE TABLE IF NOT EXISTS jobs (id int PRIMARY KEY)
SELECT conrelid::regclass, conname FROM pg_constraint WHERE conrelid IN ('jobs'::regclass, 'old_jobs'::regclass)
