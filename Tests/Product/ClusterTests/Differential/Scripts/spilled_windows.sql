-- Windows over partitions that lie in files, and cursors whose rows do.
CREATE TABLE w (id int PRIMARY KEY, p int, o int, pad text)
INSERT INTO w SELECT n, CASE WHEN n < 600 THEN 0 ELSE nullif(n % 40, 3) END, nullif(n / 7 % 50, 9), repeat('x', 300) || n FROM generate_series(1, 700) n
SET work_mem = '64kB'
SELECT id, length(pad), rank() OVER x, dense_rank() OVER x, percent_rank() OVER x, cume_dist() OVER x, count(*) OVER (PARTITION BY p), sum(o) OVER () FROM w WINDOW x AS (PARTITION BY p ORDER BY o DESC)
SELECT id, lag(pad, o * 9) OVER x, lead(id, 500, -1) OVER x, ntile(7) OVER x, ntile(nullif(o, 0)) OVER x, nth_value(pad, 300) OVER x FROM w WINDOW x AS (PARTITION BY p ORDER BY id)
SELECT id, sum(id) OVER x, count(pad) OVER x, first_value(o) OVER x, last_value(o) OVER x FROM w WINDOW x AS (PARTITION BY p ORDER BY o, id ROWS BETWEEN 300 PRECEDING AND 2 FOLLOWING)
SELECT id, sum(id) OVER x, count(pad) OVER x, first_value(o) OVER x, last_value(o) OVER x FROM w WINDOW x AS (PARTITION BY p ORDER BY o, id ROWS BETWEEN 3 FOLLOWING AND UNBOUNDED FOLLOWING)
SELECT id, sum(id) OVER x, count(pad) OVER x, first_value(o) OVER x, last_value(o) OVER x FROM w WINDOW x AS (PARTITION BY p ORDER BY o, id ROWS BETWEEN 9 PRECEDING AND 4 PRECEDING)
SELECT id, sum(id) OVER x, count(pad) OVER x, first_value(o) OVER x, last_value(o) OVER x FROM w WINDOW x AS (PARTITION BY p ORDER BY o RANGE BETWEEN 20 PRECEDING AND 1 FOLLOWING)
SELECT id, sum(id) OVER x, count(pad) OVER x, first_value(o) OVER x, last_value(o) OVER x FROM w WINDOW x AS (PARTITION BY p ORDER BY o DESC RANGE BETWEEN 1 FOLLOWING AND 3 FOLLOWING)
SELECT id, sum(id) OVER x, count(pad) OVER x, first_value(o) OVER x, last_value(o) OVER x FROM w WINDOW x AS (PARTITION BY p ORDER BY o GROUPS BETWEEN 2 PRECEDING AND 1 PRECEDING)
SELECT id, sum(id) OVER x, count(pad) OVER x, first_value(o) OVER x, last_value(o) OVER x FROM w WINDOW x AS (PARTITION BY p ORDER BY o GROUPS BETWEEN 1 PRECEDING AND 1 FOLLOWING EXCLUDE TIES)
SELECT id, sum(id) OVER x, count(pad) OVER x, first_value(o) OVER x, last_value(o) OVER x FROM w WINDOW x AS (PARTITION BY p ORDER BY o NULLS FIRST GROUPS BETWEEN CURRENT ROW AND 1 FOLLOWING EXCLUDE GROUP)
SELECT id FROM (SELECT id, rank() OVER (ORDER BY o) r FROM w) s WHERE r <= 20
SELECT id, sum(id) OVER (PARTITION BY p ORDER BY id) FROM w ORDER BY p DESC, id LIMIT 9 -- ordered
BEGIN
DECLARE back SCROLL CURSOR WITH HOLD FOR SELECT id, pad FROM w ORDER BY id
FETCH 2 FROM back -- ordered
DELETE FROM w WHERE id > 5
FETCH ABSOLUTE 650 FROM back
COMMIT
FETCH BACKWARD 400 FROM back -- ordered
FETCH FIRST FROM back
FETCH ALL FROM back -- ordered
CLOSE back
RESET work_mem
