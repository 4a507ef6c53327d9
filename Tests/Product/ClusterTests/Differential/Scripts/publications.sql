-- Publications, and what they refuse.
DROP SCHEMA IF EXISTS press CASCADE
CREATE SCHEMA press
CREATE TABLE press.books (id int PRIMARY KEY, title text, pages int, double int GENERATED ALWAYS AS (pages * 2) STORED)
CREATE TABLE press.notes (body text)
CREATE TABLE press.sales (year int, id int, PRIMARY KEY (year, id)) PARTITION BY LIST (year)
CREATE TABLE press.recent PARTITION OF press.sales FOR VALUES IN (2030)
CREATE VIEW press.titles AS SELECT title FROM press.books
CREATE PUBLICATION shelf FOR TABLE press.books (id, title) WHERE (id > 5), press.notes, press.sales
CREATE PUBLICATION shelf -- fails
CREATE PUBLICATION other FOR TABLE press.titles -- fails
CREATE PUBLICATION other FOR TABLE press.missing -- fails
CREATE PUBLICATION other FOR TABLE press.books (nothing) -- fails
CREATE PUBLICATION other FOR TABLE press.books (id, id) -- fails
CREATE PUBLICATION other FOR TABLE press.books (double) -- fails
CREATE PUBLICATION other FOR TABLE press.books WHERE (random() > 0.5) -- fails
CREATE PUBLICATION other FOR TABLE press.books WHERE (id) -- fails
CREATE PUBLICATION other FOR TABLE press.sales WHERE (id > 1) -- fails
CREATE PUBLICATION other FOR TABLES IN SCHEMA missing -- fails
CREATE PUBLICATION other WITH (publish = 'select') -- fails
CREATE PUBLICATION other WITH (colour = 'red') -- fails
CREATE PUBLICATION other FOR TABLES IN SCHEMA press WITH (publish = 'insert', publish_via_partition_root = true)
SELECT pubname, puballtables, pubinsert, pubupdate, pubdelete, pubtruncate, pubviaroot FROM pg_publication
SELECT prrelid::regclass, pg_get_expr(prqual, prrelid), prattrs FROM pg_publication_rel
SELECT pnnspid::regnamespace FROM pg_publication_namespace
SELECT * FROM pg_publication_tables
SELECT relid::regclass FROM pg_get_publication_tables('shelf')
INSERT INTO press.notes VALUES ('a')
UPDATE press.notes SET body = 'b' -- fails
DELETE FROM press.notes -- fails
ALTER TABLE press.notes REPLICA IDENTITY FULL
UPDATE press.notes SET body = 'b'
ALTER TABLE press.books DROP COLUMN title -- fails
ALTER TABLE press.books RENAME title TO name
ALTER PUBLICATION shelf ADD TABLE press.books -- fails
ALTER PUBLICATION shelf DROP TABLE press.recent -- fails
ALTER PUBLICATION shelf DROP TABLE press.sales
SELECT * FROM pg_publication_tables
ALTER PUBLICATION shelf SET TABLE press.books WHERE (pages > 5)
UPDATE press.books SET pages = 1 -- fails
ALTER PUBLICATION shelf SET TABLE press.books (pages)
DELETE FROM press.books -- fails
ALTER PUBLICATION shelf SET (publish = 'insert')
DELETE FROM press.books
ALTER PUBLICATION shelf RENAME TO other -- fails
ALTER PUBLICATION shelf RENAME TO window_display
DROP TABLE press.books CASCADE
SELECT * FROM pg_publication_tables
DROP SCHEMA press CASCADE
SELECT count(*) FROM pg_publication_namespace
DROP PUBLICATION shelf -- fails
DROP PUBLICATION IF EXISTS shelf, window_display, other
SELECT count(*) FROM pg_publication
CREATE TABLE stamped (id int PRIMARY KEY, at pg_lsn DEFAULT pg_current_wal_lsn() CHECK (pg_current_wal_lsn() IS NOT NULL))
INSERT INTO stamped (id) VALUES (1) RETURNING at > '0/0'
DROP TABLE stamped
