-- Reports over tables that are large enough for the column cache. The first scans of a table bring it there.
CREATE TABLE orders (id int PRIMARY KEY, client int NOT NULL, status char(3))
CREATE TABLE items (ord bigint, line int, part int, amount int, price numeric(12, 2), rebate numeric(4, 2), weight float8, day date, flag bool, mode varchar(8), note text, PRIMARY KEY (ord, line))
INSERT INTO orders SELECT n, n * 37 % 1000, (ARRAY['a', 'b ', NULL])[n % 3 + 1] FROM generate_series(1, 22000) n
INSERT INTO items SELECT n / 2, n % 2, nullif(n * 31 % 23000, 5), n * 7 % 53, nullif(n * 13 % 9973, 1) / 4.0, n % 11 / 100.0, n % 64 / 2.0, date '2020-01-01' + n / 200, nullif(n % 3, 2) = 1, (ARRAY['air', 'rail', 'ship', NULL])[n % 4 + 1], 'note ' || n FROM generate_series(2, 44000) n
ANALYZE orders
ANALYZE items
SELECT flag, mode, count(*), sum(price * (1 - rebate)), avg(amount), min(day), max(price), count(DISTINCT part) FROM items GROUP BY 1, 2
SELECT count(*), sum(price) FROM items WHERE day >= date '2020-03-01' AND day < date '2020-01-01' + interval '100 days 1 hour' AND rebate BETWEEN 0.015 AND 0.07 AND 24 > amount
SELECT count(*), sum(weight), max(weight) FROM items WHERE weight * 2 > 30 AND amount <> 7 AND day <> date '2020-01-05'
SELECT ord, line, note FROM items WHERE note LIKE '%7%71' AND mode IN ('air', 'rail')
SELECT ord, line, price FROM items ORDER BY price DESC NULLS LAST, ord, line LIMIT 7 -- ordered
SELECT ord, sum(amount) FROM items GROUP BY ord HAVING sum(amount) > 96
SELECT count(*), sum(n) FROM (SELECT part, count(*) n FROM items GROUP BY part) g
SELECT extract(month FROM i.day), o.status, count(*), sum(i.price) FROM orders o JOIN items i ON i.ord = o.id WHERE o.client % 7 = 0 GROUP BY 1, 2
SELECT n, count(*) FROM (SELECT o.id, count(i.ord) n FROM orders o LEFT JOIN items i ON i.part = o.id AND i.note NOT LIKE '%1%2%' GROUP BY 1) c GROUP BY 1
SELECT status, count(*) FROM orders o WHERE client < 500 AND NOT EXISTS (SELECT FROM items i WHERE i.part = o.id AND i.amount > o.client % 50) GROUP BY 1
SELECT count(*) FROM orders WHERE id NOT IN (SELECT part FROM items WHERE part IS NOT NULL AND amount < 40)
-- Single rows change, and then many; a column is added; a transaction sees its own writes.
UPDATE items SET amount = amount + 40, mode = 'air', day = day + 70, note = 'late 771' WHERE ord % 1500 = 0
DELETE FROM items WHERE ord IN (1, 4097, 21999)
INSERT INTO items VALUES (5000, 9, 7, 99, 1e9, 0.05, 'NaN', 'infinity', true, 'rail', '7 71'), (30000, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL)
SELECT flag, mode, count(*), sum(price * (1 - rebate)), avg(amount), min(day), max(price), count(DISTINCT part) FROM items GROUP BY 1, 2
SELECT count(*), sum(price) FROM items WHERE day >= date '2020-03-01' AND day < date '2020-01-01' + interval '100 days 1 hour' AND rebate BETWEEN 0.015 AND 0.07 AND 24 > amount
SELECT count(*), sum(weight), max(weight) FROM items WHERE weight * 2 > 30 AND amount <> 7 AND day <> date '2020-01-05'
SELECT ord, line, note FROM items WHERE note LIKE '%7%71' AND mode IN ('air', 'rail')
SELECT ord, line, price FROM items ORDER BY price DESC NULLS LAST, ord, line LIMIT 7 -- ordered
SELECT ord, sum(amount) FROM items GROUP BY ord HAVING sum(amount) > 96
SELECT count(*), sum(n) FROM (SELECT part, count(*) n FROM items GROUP BY part) g
SELECT extract(month FROM i.day), o.status, count(*), sum(i.price) FROM orders o JOIN items i ON i.ord = o.id WHERE o.client % 7 = 0 GROUP BY 1, 2
SELECT n, count(*) FROM (SELECT o.id, count(i.ord) n FROM orders o LEFT JOIN items i ON i.part = o.id AND i.note NOT LIKE '%1%2%' GROUP BY 1) c GROUP BY 1
SELECT status, count(*) FROM orders o WHERE client < 500 AND NOT EXISTS (SELECT FROM items i WHERE i.part = o.id AND i.amount > o.client % 50) GROUP BY 1
SELECT count(*) FROM orders WHERE id NOT IN (SELECT part FROM items WHERE part IS NOT NULL AND amount < 40)
UPDATE items SET price = price + 1 WHERE ord BETWEEN 9000 AND 9500
ALTER TABLE items ADD COLUMN tax int DEFAULT 3
SELECT tax, sum(price) FROM items GROUP BY 1
SELECT tax, sum(price) FROM items GROUP BY 1
BEGIN
UPDATE items SET tax = 4 WHERE ord = 77
SELECT tax, sum(price) FROM items GROUP BY 1
ROLLBACK
SELECT tax, sum(price) FROM items GROUP BY 1
-- Long values are computed for one row after the other.
SELECT id, length(long) FROM (SELECT id, repeat(status, 100000) long FROM orders WHERE id < 1500 ORDER BY client, id LIMIT 1) o
-- Frames whose start moves
SELECT ord, line, sum(price) OVER w, avg(amount) OVER w, count(flag) FILTER (WHERE amount > 9) OVER w, min(price) OVER w, stddev(amount) OVER w, sum(weight) OVER w FROM items WHERE ord < 150 WINDOW w AS (PARTITION BY mode ORDER BY ord, line ROWS BETWEEN 9 PRECEDING AND 2 FOLLOWING)
SELECT n, sum(v) OVER w, max(v) OVER w, string_agg(v::text, ',') OVER w FROM (SELECT n * n / 40 * 100 + n, round(n % 3, n % 7) FROM generate_series(1, 90) n) t (n, v) WINDOW w AS (ORDER BY n RANGE BETWEEN 1200 PRECEDING AND 900 PRECEDING)
SELECT sum(rest) FROM (SELECT sum(n % 97) OVER (ORDER BY n ROWS BETWEEN 1 FOLLOWING AND UNBOUNDED FOLLOWING) AS rest FROM generate_series(1, 40000) n) t
-- Lateral queries that read no table
SELECT id, r.*, s.*, t.* FROM orders, jsonb_to_record(to_jsonb(orders)) r (client int, status text) LEFT JOIN LATERAL (SELECT 100 - 30 * x AS y, 'there' FROM (SELECT r.client % 3 AS x) i WHERE x <> 0) s ON y > 50, jsonb_to_recordset(jsonb_build_array(r, '{}'::jsonb)) t (client int) WHERE id < 30
SELECT min(length(body)), count(DISTINCT body), count(*), count(*) FILTER (WHERE body LIKE '2%') FROM (SELECT repeat(id || ' ', 300) AS body FROM orders WHERE id < 4 OFFSET 0) t, string_to_table(body, ' ')
-- Joins of dates with timestamps
SET TimeZone = 'America/Sao_Paulo'
SELECT g, count(ord) FROM generate_series(date '2019-12-30', '2020-01-09', '12 hours') g LEFT JOIN items ON day = g GROUP BY g
SELECT d, t, z FROM unnest('{2018-11-04,infinity,-infinity,400000-01-01,294276-12-31,NULL}'::date[]) d FULL JOIN unnest('{2018-11-04,infinity,294276-12-31,294276-12-31 23:00}'::timestamp[]) t ON d = t FULL JOIN unnest('{2018-11-04 01:00,infinity,294276-12-31}'::timestamptz[]) z ON z = t
RESET TimeZone
-- Byte strings, which the cache keeps end to end
CREATE TABLE blobs AS SELECT n, nullif(repeat(chr(97 + n % 5), n % 7), 'aa')::bytea AS b FROM generate_series(1, 3000) n
SELECT count(b), sum(length(b)), sum(n) FROM blobs
SELECT count(DISTINCT b), sum(n) FROM blobs WHERE b IS NULL OR b IN ('', 'ccc')
SELECT CASE WHEN n % 2 = 0 THEN b END, count(*) FROM blobs GROUP BY 1
SELECT n, b FROM blobs WHERE b <> 'e' ORDER BY n % 100, b DESC, n LIMIT 9 -- ordered
SELECT x.b, count(y.n) FROM blobs x LEFT JOIN blobs y ON x.b = y.b AND y.n < 40 GROUP BY 1
-- Parts of texts
SELECT n, m, substr(t, n), substr(t, n, m), left(t, n), right(t, n) FROM unnest('{"",abc,añ日😀b}'::text[]) t, generate_series(-6, 7) n, unnest('{0,2,2147483647}'::int[]) m
