CREATE TABLE p (id int, region text, n int, PRIMARY KEY (id, region)) PARTITION BY LIST (region);
----
CREATE TABLE

CREATE TABLE p_eu PARTITION OF p FOR VALUES IN ('eu', 'uk');
----
CREATE TABLE

CREATE TABLE p_us PARTITION OF p FOR VALUES IN ('us');
----
CREATE TABLE

INSERT INTO p VALUES (1, 'eu', 1), (2, 'us', 2);
----
INSERT 0 2

# An update of a partition leaves its rows there.
UPDATE p_eu SET region = 'us' WHERE id = 1;
----
ERROR: 23514: new row for relation "p_eu" violates partition constraint
DETAIL: Failing row contains (1, us, 1).

UPDATE p_eu SET region = 'uk', n = 5 WHERE id = 1 RETURNING *;
----
id:integer|region:text|n:integer
1|uk|5
UPDATE 1

UPDATE p_eu SET region = 'asia';
----
ERROR: 23514: new row for relation "p_eu" violates partition constraint
DETAIL: Failing row contains (1, asia, 5).

UPDATE p SET region = 'us' WHERE id = 1;
----
UPDATE 1

SELECT tableoid::regclass, * FROM p ORDER BY id;
----
tableoid:regclass|id:integer|region:text|n:integer
p_us|1|us|5
p_us|2|us|2
SELECT 2

