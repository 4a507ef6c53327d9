-- An error about a row of a partition has the names of that partition and of its constraints.
CREATE FUNCTION failure(statement text) RETURNS text[] LANGUAGE plpgsql AS $$ DECLARE s text; t text; c text; d text; BEGIN EXECUTE statement; SET CONSTRAINTS ALL IMMEDIATE; RETURN NULL; EXCEPTION WHEN OTHERS THEN GET STACKED DIAGNOSTICS s = SCHEMA_NAME, t = TABLE_NAME, c = CONSTRAINT_NAME, d = PG_EXCEPTION_DETAIL; RETURN ARRAY[SQLSTATE, SQLERRM, t, c, d]; END $$
CREATE TABLE shops (id int PRIMARY KEY)
INSERT INTO shops VALUES (1), (2), (3)
CREATE TABLE sales (id int, zone text, code text NOT NULL, amount int CHECK (amount > 0), shop int REFERENCES shops, later int REFERENCES shops DEFERRABLE INITIALLY DEFERRED, PRIMARY KEY (id, zone), UNIQUE (code, zone)) PARTITION BY LIST (zone)
CREATE TABLE north PARTITION OF sales FOR VALUES IN ('n')
CREATE TABLE south PARTITION OF sales FOR VALUES IN ('s', 'sw') PARTITION BY LIST (zone)
CREATE TABLE south_west PARTITION OF south FOR VALUES IN ('sw')
ALTER TABLE north ADD CONSTRAINT small CHECK (amount < 100)
ALTER TABLE south_west ADD CONSTRAINT small CHECK (amount < 10)
CREATE UNIQUE INDEX one_amount ON north (amount)
ALTER TABLE north ALTER shop SET NOT NULL
INSERT INTO sales VALUES (1, 'n', 'a', 1, 1, 1), (2, 'n', 'b', 2, 1, 1), (1, 'sw', 'a', 1, 2, 1)
SELECT failure($$INSERT INTO sales VALUES (1, 'n', 'c', 3, 1, 1)$$)
SELECT failure($$INSERT INTO south VALUES (1, 'sw', 'c', 3, 1, 1)$$)
SELECT failure($$INSERT INTO north VALUES (3, 'n', 'a', 3, 1, 1)$$)
SELECT failure($$INSERT INTO sales VALUES (3, 'n', 'c', 2, 1, 1)$$)
SELECT failure($$INSERT INTO sales VALUES (3, 'sw', NULL, 3, 1, 1)$$)
SELECT failure($$INSERT INTO sales VALUES (3, 'n', 'c', 3, NULL, 1)$$)
SELECT failure($$INSERT INTO sales VALUES (3, 'n', 'c', 0, 1, 1)$$)
SELECT failure($$INSERT INTO sales VALUES (3, 'n', 'c', 100, 1, 1)$$)
SELECT failure($$INSERT INTO sales VALUES (3, 'sw', 'c', 10, 1, 1)$$)
SELECT failure($$INSERT INTO sales VALUES (3, 'sw', 'c', 3, 9, 1)$$)
SELECT failure($$INSERT INTO sales VALUES (3, 'sw', 'c', 3, 1, 9)$$)
SELECT failure($$UPDATE sales SET amount = 200 WHERE id = 2$$)
SELECT failure($$UPDATE sales SET code = 'a' WHERE id = 2$$)
SELECT failure($$UPDATE sales SET zone = 'sw' WHERE id = 1$$)
SELECT failure($$DELETE FROM shops WHERE id = 2$$)
INSERT INTO sales VALUES (1, 'n', 'z', 50, 1, 1) ON CONFLICT DO NOTHING
INSERT INTO sales VALUES (9, 'n', 'a', 50, 1, 1) ON CONFLICT (code, zone) DO UPDATE SET amount = 51 RETURNING *
-- A deferred foreign key judges many keys at a time.
CREATE TABLE authors (id int PRIMARY KEY)
CREATE TABLE books (id int PRIMARY KEY, author int REFERENCES authors DEFERRABLE INITIALLY DEFERRED)
INSERT INTO authors SELECT generate_series(1, 60000)
INSERT INTO books VALUES (1, 59999)
SELECT failure($$DELETE FROM authors$$)
SELECT failure($$DELETE FROM authors WHERE id < 100; INSERT INTO books VALUES (2, 70000)$$)
DELETE FROM authors WHERE id <> 59999
SELECT * FROM authors
