-- A long cascade without an index reaches another partition of the referring table.
CREATE TABLE p (id int PRIMARY KEY, r text, prev int REFERENCES p ON DELETE CASCADE, UNIQUE (r, id))
CREATE TABLE c (k int, r text, a int, b int REFERENCES p, PRIMARY KEY (k, r), FOREIGN KEY (r, a) REFERENCES p (r, id) ON DELETE CASCADE) PARTITION BY LIST (r)
CREATE TABLE ce PARTITION OF c FOR VALUES IN ('eu')
CREATE TABLE cu PARTITION OF c FOR VALUES IN ('us')
INSERT INTO p SELECT i, CASE WHEN i < 20 THEN 'eu' ELSE 'us' END, nullif(i - 1, 0) FROM generate_series(1, 30) i
INSERT INTO c VALUES (1, 'us', 22, 28)
DELETE FROM p WHERE id = 1
SELECT count(*) FROM c
