-- Row i has the tag n where n divides i, so the lists of terms have all lengths.
CREATE TABLE tagged (shelf text, id int, tags int[], words tsvector, PRIMARY KEY (shelf, id))
INSERT INTO tagged SELECT 's' || i % 3, i, ARRAY(SELECT n FROM unnest('{1,2,3,5,7,11,13,101,499}'::int[]) n WHERE i % n = 0), ('a' || i % 2 || ' b' || i % 7 || ' c' || i % 23 || ' c' || i % 29)::tsvector FROM generate_series(1, 13000) i
CREATE INDEX ON tagged USING gin (tags)
CREATE INDEX ON tagged USING gin (words)
SELECT count(*), sum(id) FROM tagged WHERE tags @> '{1,2,3}'
SELECT count(*), sum(id) FROM tagged WHERE tags @> '{1,2,3,5,7}'
SELECT shelf, id FROM tagged WHERE tags @> '{2,7,11,13}'
SELECT shelf, id FROM tagged WHERE tags @> '{1,5,101}'
SELECT shelf, id FROM tagged WHERE tags @> '{1,2,499}'
SELECT count(*), sum(id) FROM tagged WHERE tags @> '{1,2,4}'
SELECT count(*), sum(id) FROM tagged WHERE tags && '{2,3,499}'
SELECT count(*), sum(id) FROM tagged WHERE tags && '{11,13}' AND tags @> '{5,7}'
SELECT count(*), sum(id) FROM tagged WHERE tags @> '{7,13}' OR tags @> '{5,101}' OR id = 1 AND shelf = 's1'
SELECT count(*), sum(id) FROM tagged WHERE words @@ 'b3 & c2:*'
SELECT count(*), sum(id) FROM tagged WHERE words @@ 'a1 & (b1 & c1 | b2 & c2) & !c3'
SELECT count(*), sum(id) FROM tagged WHERE words @@ '(c1 | c2) & (c3 | c4) & a0'
PREPARE search (int, int) AS SELECT count(*), sum(id) FROM tagged WHERE tags @> ARRAY[$1, $2]
EXECUTE search (499, 2)
EXECUTE search (3, 499)
EXECUTE search (2, 3)
EXECUTE search (4, 1)
EXECUTE search (NULL, 499)
EXECUTE search (499, 499)
BEGIN
UPDATE tagged SET tags = tags || 499 WHERE tags @> '{11,101}'
DELETE FROM tagged WHERE tags @> '{2,5,13}'
EXECUTE search (499, 11)
SELECT count(*), sum(id) FROM tagged WHERE tags @> '{2,3,5}'
ROLLBACK
DEALLOCATE search
-- The gateway computes what a leader searches for, wherever the search stands.
PREPARE worded (text, int) AS SELECT count(*) FILTER (WHERE tags && ARRAY[$2, 13]), bool_or(words @@ to_tsquery('simple', $1)) FROM tagged WHERE shelf = 's1' AND id < 200 AND (tags @> ARRAY[$2] OR words @@ to_tsquery('simple', $1))
EXECUTE worded ('b3 & a1', 5)
EXECUTE worded ('nothing', 499)
EXECUTE worded ('b3 &', 5) -- fails
DEALLOCATE worded
