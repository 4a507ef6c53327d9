-- An index on lower from before version 12 knows all letters, and still serves statements.
INSERT INTO by_column VALUES ('é') ON CONFLICT (lower(w)) DO NOTHING;
EXPLAIN (COSTS OFF) SELECT w FROM by_column WHERE lower(w) = 'É' \g | grep -o lower_column
SELECT lower(w) FROM by_column WHERE lower(w) = 'É';
INSERT INTO by_clause VALUES ('É') ON CONFLICT (lower(w COLLATE "C")) DO NOTHING;
EXPLAIN (COSTS OFF) SELECT w FROM by_clause WHERE lower(w COLLATE "C") = 'É' \g | grep -o lower_clause
SELECT w FROM by_clause WHERE lower(w COLLATE "C") = 'É';
SELECT w FROM by_clause WHERE lower(w COLLATE "C") = 'é';
-- An index that calls a function in the default collation changes no answer.
INSERT INTO by_function VALUES ('é') ON CONFLICT (masked(w)) DO NOTHING;
SELECT w FROM by_function WHERE masked(w) = 'é';
SELECT w FROM by_function WHERE masked(w) = 'x';
-- A reference table has no proxy locks until it is declared again.
INSERT INTO orders VALUES (1, 1);
SELECT create_reference_table('prices');
INSERT INTO orders VALUES (2, 1);
INSERT INTO orders VALUES (3, 2);
DELETE FROM prices;
-- A large sorted set has no index of its ranks.
\! printf '%s\n' 'ZRANK ranks 1200' 'ZADD ranks 1300 1300' 'ZRANK ranks 1300' 'ZREVRANK ranks 7' 'ZCOUNT ranks (0 650' 'ZRANGE ranks 777 777' | redis-cli --csv -p $((PGPORT + 1000))
