-- Rows that interrupted transactions had locked are free.
UPDATE accounts SET balance = balance + 1 WHERE id % 100 IN (20, 30);
SELECT * FROM accounts WHERE id % 100 IN (20, 30) ORDER BY id;
INSERT INTO large VALUES (101, 'z') RETURNING id;
CREATE TABLE never_committed (id int PRIMARY KEY);
ALTER TABLE emptied ADD never_committed text;
-- Sequences go on behind what they have given, and defaults and generated columns work.
SELECT nextval('tickets') > 110, nextval('unused'), nextval('logged_numbers') > 50, nextval('countdown') BETWEEN 1 AND 3;
INSERT INTO shop.customers (name, born) VALUES ('Alan', 1912) RETURNING id > 3, mood, tags, seen > now() - interval '1 hour';
INSERT INTO shop.orders (customer, price, amount) VALUES (3, 2.5, 4) RETURNING id > 12, ticket > 110, total, details;
INSERT INTO with_functions (id) VALUES (2) RETURNING n;
INSERT INTO every_type (id) VALUES (4) RETURNING dom;
INSERT INTO "Odd ""Name""" VALUES (2) RETURNING *;
-- Every kind of constraint holds.
INSERT INTO keyed VALUES ('a', 1.50, '2020-01-01 00:00+00', 'sad', '{1}', 9);
INSERT INTO by_hash VALUES (7, 27, 'again');
INSERT INTO loaded VALUES (77);
INSERT INTO placed VALUES (2, 'in zone b');
INSERT INTO shop.customers (name, born) VALUES ('ADA', 1900);
INSERT INTO shop.customers (name, born) VALUES ('Old', 1700);
INSERT INTO shop.customers (name, mail) VALUES ('Plain', 'no address');
INSERT INTO shop.customers (name) VALUES (NULL);
INSERT INTO shop.orders (id, customer, price) VALUES (1, 1, 1);
INSERT INTO shop.orders (customer, price) VALUES (999, 1);
INSERT INTO shop.notes VALUES (10, 10, NULL, NULL);
INSERT INTO shop.notes VALUES (10, 0, NULL, 10);
INSERT INTO with_functions VALUES (3, -1);
INSERT INTO logged VALUES (0);
UPDATE every_type SET dom = 10 WHERE id = 1;
DELETE FROM users WHERE id = 8;
INSERT INTO readings VALUES ('2023-06-06', 0);
BEGIN;
INSERT INTO shop.notes VALUES (10, 2, 2, 10);
UPDATE shop.notes SET position = 3 WHERE id = 2;
COMMIT;
DELETE FROM shop.notes WHERE id = 2;
SELECT * FROM shop.notes ORDER BY id;
DELETE FROM shop.customers WHERE id = 1;
SELECT customer, total FROM shop.orders ORDER BY 1;
-- Indexes follow their rows.
UPDATE every_type SET t = 'new', i2 = 1, d = '2000-01-01', ip = '10.0.0.1' WHERE id = 1;
DELETE FROM every_type WHERE id = 2;
SELECT (SELECT count(*) FROM every_type WHERE t = 'it''s é 鳥'), (SELECT id FROM every_type WHERE t = 'new'), (SELECT count(*) FROM every_type WHERE d = 'infinity');
-- The loaded tables
INSERT INTO loaded VALUES (0), (500);
SELECT count(*), min(id), max(id) FROM loaded;
INSERT INTO loaded_keyless VALUES (151);
ALTER TABLE loaded_keyless ADD PRIMARY KEY (id);
SELECT * FROM loaded_keyless WHERE id IN (1, 151) ORDER BY id;
-- Partitions
INSERT INTO users VALUES (200, 'us', 'new'), (201, 'br', 'new') RETURNING tableoid::regclass;
UPDATE users SET region = 'eu' WHERE id = 2;
SELECT count(*) FROM users_eu;
CREATE TABLE readings_again PARTITION OF readings FOR VALUES FROM ('2023-01-01') TO ('2024-01-01');
INSERT INTO readings VALUES ('2023-06-06', 5);
DROP TABLE readings_old;
SELECT sum(v) FROM readings;
-- Functions that write
SELECT add_keyless(7);
SELECT forget_keyless(2);
SELECT * FROM keyless ORDER BY a;
-- Views know what they depend on.
DROP TABLE persons;
ALTER TABLE persons DROP born;
DROP FUNCTION is_glad;
DROP TYPE colour;
DROP TABLESPACE single;
ALTER TABLE persons DROP extra;
ALTER TABLE persons RENAME born TO year;
INSERT INTO persons VALUES (5, 'e', 4, 1999);
SELECT * FROM v_star ORDER BY 1;
SELECT * FROM v_recursive ORDER BY 1;
REFRESH MATERIALIZED VIEW CONCURRENTLY m_filled;
REFRESH MATERIALIZED VIEW m_empty;
SELECT (SELECT sum(n) FROM m_filled), (SELECT count(*) FROM m_empty);
CREATE OR REPLACE VIEW v_sets AS SELECT 7 AS id;
SELECT * FROM v_sets;
SET client_min_messages = warning;
DROP VIEW v_star CASCADE;
SELECT * FROM v_named;
-- Definitions change.
ALTER TYPE mood ADD VALUE 'calm' AFTER 'fine';
SELECT enum_range(NULL::mood);
DROP VIEW v_using;
ALTER TABLE altered ALTER added TYPE text;
CREATE UNIQUE INDEX ON altered (new_name);
SELECT * FROM altered WHERE new_name = 'two';
ALTER TABLE by_hash SET TABLESPACE spread;
ALTER TABLE split_later SPLIT AT VALUES ((250));
ANALYZE split_later;
SELECT count(*), sum(v) FROM split_later;
TRUNCATE merged;
DROP TABLE placed;
CREATE TABLE dropped (id serial PRIMARY KEY);
INSERT INTO dropped DEFAULT VALUES RETURNING id;
-- A view keeps the columns that its tables had.
INSERT INTO moved VALUES (7);
INSERT INTO accounts VALUES (7, 70);
ALTER TABLE moved ADD balance int DEFAULT 1;
ALTER TABLE accounts RENAME id TO number;
SELECT * FROM v_natural WHERE id = 7;
