-- The statements of `tools/bench statements`, one a line, over the tables of shop.py. A line with two dashes names their group.
-- Each has one right set of rows. A statement that does not begin with SELECT runs in a transaction that rolls back.

-- finders
SELECT users.* FROM users WHERE users.id = 77 LIMIT 1
SELECT users.* FROM users WHERE users.email = 'user912@example.org' LIMIT 1
SELECT id FROM users WHERE upper(email::text) = upper('User33@Example.org') LIMIT 21
SELECT 1 AS one FROM users WHERE email = 'user5@example.org' AND id <> 5 LIMIT 1
SELECT 1 AS one FROM orders WHERE user_id = 1 LIMIT 1
SELECT * FROM products WHERE id IN (3, 14, 15, 92, 65, 35, 89, 79) OFFSET 0
SELECT * FROM items WHERE order_id = ANY ('{11,212,3133,4144,15155}'::bigint[])
SELECT * FROM items WHERE (order_id, line) IN ((11, 1), (212, 2), (3133, 1))
SELECT * FROM items WHERE (order_id = 11 AND line = 1) OR (order_id = 9212 AND line = 1)
SELECT * FROM orders WHERE status = 'delivered' AND courier_id = 321
SELECT * FROM orders WHERE org_id = 1 AND status = 'lost'
SELECT * FROM orders WHERE user_id = 1 AND grams = 17
SELECT * FROM orders WHERE user_id = 800 OR courier_id = 800
SELECT id FROM users WHERE country = 'country8' AND city = 'city73'
SELECT id FROM users WHERE manager_id IS NULL
SELECT id FROM orders WHERE status = 'new' AND total > 480
SELECT id FROM orders WHERE (NULL::text IS NULL OR status = NULL) AND (70 IS NULL OR courier_id = 70)
SELECT id FROM orders WHERE placed_at::date = '2025-04-02'
SELECT count(*) FROM orders WHERE user_id = 300
SELECT count(*) FROM (SELECT 1 AS one FROM orders WHERE org_id = 1 LIMIT 1001) subquery_for_count

-- pages
SELECT * FROM orders ORDER BY id DESC LIMIT 25
SELECT * FROM orders ORDER BY id LIMIT 25 OFFSET 5000
SELECT * FROM orders WHERE id > 20000 ORDER BY id LIMIT 100
SELECT * FROM orders ORDER BY placed_at DESC, id DESC LIMIT 25
SELECT * FROM orders WHERE (placed_at, id) < ('2025-06-01', 12400) ORDER BY placed_at DESC, id DESC LIMIT 25
SELECT * FROM orders WHERE placed_at > '2025-06-01' OR (placed_at = '2025-06-01' AND id > 12400) ORDER BY placed_at, id LIMIT 25
SELECT * FROM orders WHERE placed_at <= (SELECT placed_at FROM orders WHERE id = 9000) ORDER BY placed_at DESC, id LIMIT 25 OFFSET 1
SELECT * FROM orders WHERE org_id = 1 ORDER BY id DESC LIMIT 25
SELECT * FROM orders WHERE org_id IN (1, 2, 3) ORDER BY id DESC LIMIT 25
SELECT * FROM orders WHERE org_id = 1 ORDER BY placed_at DESC, id LIMIT 25
SELECT * FROM orders WHERE status = 'delivered' AND user_id = 650 ORDER BY id DESC LIMIT 25
SELECT * FROM orders WHERE status IN ('delivered', 'paid') ORDER BY placed_at, id LIMIT 25
SELECT * FROM orders WHERE status = 'delivered' AND grams > 1997 ORDER BY id LIMIT 25
SELECT * FROM orders WHERE user_id = 1 ORDER BY placed_at DESC, total, id LIMIT 25
SELECT * FROM orders WHERE grams IS NOT NULL ORDER BY grams DESC, id LIMIT 25
SELECT * FROM users ORDER BY score DESC NULLS LAST, email LIMIT 25
SELECT * FROM products WHERE category = 'category1' ORDER BY price DESC, id LIMIT 24 OFFSET 48
SELECT id FROM orders ORDER BY grams FETCH FIRST 5 ROWS WITH TIES
SELECT id, count(*) OVER () FROM orders WHERE user_id = 20 ORDER BY id LIMIT 25
SELECT id FROM orders WHERE id IN (9, 4, 700) ORDER BY array_position(ARRAY[9, 4, 700]::bigint[], id)

-- joins
SELECT o.*, u.* FROM orders o JOIN users u ON u.id = o.user_id WHERE o.id = 4242
SELECT o.id, u.email, c.email FROM orders o JOIN users u ON u.id = o.user_id LEFT JOIN users c ON c.id = o.courier_id ORDER BY o.id DESC LIMIT 50
SELECT p.* FROM products p JOIN items i ON i.product_id = p.id JOIN orders o ON o.id = i.order_id WHERE o.user_id = 500
SELECT g.name, m.email, p.sku FROM orgs g JOIN users u ON u.org_id = g.id JOIN users m ON m.id = u.manager_id JOIN orders o ON o.user_id = u.id JOIN items i ON i.order_id = o.id JOIN products p ON p.id = i.product_id WHERE u.email = 'user400@example.org'
SELECT DISTINCT u.id FROM users u LEFT JOIN orders o ON o.user_id = u.id WHERE o.status = 'lost' ORDER BY u.id LIMIT 20
SELECT DISTINCT d.id FROM (SELECT o.id, i.line FROM orders o LEFT JOIN items i ON i.order_id = o.id) d ORDER BY d.id LIMIT 20
SELECT o.id, i.line FROM (SELECT * FROM orders WHERE org_id = 7 ORDER BY id DESC LIMIT 20) o LEFT JOIN items i ON i.order_id = o.id
SELECT o.id, p.sku FROM orders o LEFT JOIN (items i JOIN products p ON p.id = i.product_id) ON i.order_id = o.id WHERE o.user_id = 500
SELECT o.id FROM orders o LEFT JOIN items i ON i.order_id = o.id WHERE i.order_id IS NULL ORDER BY o.id LIMIT 10
SELECT count(*) FROM orders o LEFT JOIN users u ON u.id = o.courier_id LEFT JOIN orgs g ON g.id = u.org_id WHERE o.status = 'paid'
SELECT o.id FROM orders o JOIN users u ON u.id = o.courier_id ORDER BY u.email, o.id LIMIT 20
SELECT o.id, u.id FROM orders o JOIN users u ON u.id IN (o.user_id, o.courier_id) WHERE o.status = 'new'
SELECT a.id, b.id FROM orders a JOIN orders b ON b.placed_at BETWEEN a.placed_at AND a.placed_at + interval '1 hour' WHERE a.status = 'lost'
SELECT a.id FROM orders a LEFT JOIN orders b ON b.user_id = a.user_id AND b.id > a.id WHERE b.id IS NULL AND a.user_id BETWEEN 600 AND 620
SELECT u.id, o.total FROM users u LEFT JOIN orders o ON o.id = (SELECT id FROM orders WHERE user_id = u.id ORDER BY placed_at DESC, id LIMIT 1) WHERE u.manager_id = 30
SELECT o.id FROM orders o JOIN (SELECT max(id) AS id FROM orders WHERE user_id IN (50, 60, 70) GROUP BY user_id) latest USING (id)
SELECT k.place, u.email FROM unnest(ARRAY[40, 7, 2000]) WITH ORDINALITY k(id, place) LEFT JOIN users u USING (id)
SELECT p.id, v.count * p.price FROM (VALUES ('sku4', 2), ('sku90', 1)) v(sku, count) JOIN products p USING (sku)
SELECT u.id, o.id FROM orders o RIGHT JOIN users u ON u.id = o.courier_id WHERE u.manager_id = 99
SELECT u.id, o.id FROM users u FULL JOIN orders o ON o.courier_id = u.id WHERE u.id = 99

-- subqueries
SELECT id FROM users u WHERE EXISTS (SELECT FROM orders WHERE user_id = u.id AND status = 'lost')
SELECT id FROM users u WHERE EXISTS (SELECT FROM orders WHERE user_id = u.id) ORDER BY id DESC LIMIT 20
SELECT id FROM users u WHERE NOT EXISTS (SELECT FROM orders WHERE user_id = u.id) AND org_id = 9
SELECT id FROM users WHERE id NOT IN (SELECT user_id FROM orders WHERE status = 'new') ORDER BY id LIMIT 20
SELECT id FROM orders WHERE id IN (SELECT o.id FROM orders o JOIN users u ON u.id = o.user_id WHERE u.email = 'user88@example.org' AND o.id IS NOT NULL)
SELECT id FROM orders WHERE user_id IN (SELECT id FROM users WHERE org_id IN (SELECT id FROM orgs WHERE plan = 'paid')) ORDER BY id DESC LIMIT 20
SELECT id FROM orders WHERE user_id = 9 OR user_id IN (SELECT id FROM users WHERE manager_id = 9) ORDER BY id DESC LIMIT 20
SELECT id, (SELECT count(*) FROM items WHERE order_id = o.id) FROM orders o ORDER BY id DESC LIMIT 50
SELECT id, (SELECT count(*) FROM items WHERE order_id = o.id) FROM orders o WHERE org_id = 5 ORDER BY total, id LIMIT 10
SELECT id, EXISTS (SELECT FROM items WHERE order_id = o.id AND product_id = 1) FROM orders o WHERE user_id = 40
SELECT id, (SELECT status FROM orders WHERE user_id = u.id ORDER BY placed_at DESC, id DESC LIMIT 1) FROM users u WHERE org_id = 12
SELECT id FROM users u WHERE org_id = 12 ORDER BY (SELECT max(placed_at) FROM orders WHERE user_id = u.id) DESC NULLS LAST, id LIMIT 10
SELECT id FROM users u WHERE org_id = 12 AND (SELECT count(*) FROM orders WHERE user_id = u.id) > 5
SELECT id FROM products p WHERE id < 40 AND price > (SELECT avg(price) FROM products WHERE category = p.category)
SELECT id FROM orders WHERE (user_id, placed_at) IN (SELECT user_id, max(placed_at) FROM orders WHERE user_id BETWEEN 100 AND 120 GROUP BY 1)
SELECT id, (SELECT min(id) FROM orders WHERE id > o.id), (SELECT max(id) FROM orders WHERE id < o.id) FROM orders o WHERE status = 'lost'
SELECT 1 + (SELECT count(*) FROM users WHERE score > u.score) FROM users u WHERE id = 55
SELECT id FROM users u WHERE org_id = 3 AND EXISTS (SELECT FROM orders o WHERE user_id = u.id AND EXISTS (SELECT FROM items WHERE order_id = o.id AND quantity = 10))

-- nested JSON
SELECT coalesce(jsonb_agg(t ORDER BY id), '[]'), count(t) FROM (SELECT id, email FROM users ORDER BY id LIMIT 50) t
SELECT o.id, row_to_json(u.*) FROM orders o LEFT JOIN LATERAL (SELECT id, email FROM users WHERE id = o.user_id) u ON true ORDER BY o.id LIMIT 50
SELECT o.id, coalesce(x.list, '[]') FROM orders o LEFT JOIN LATERAL (SELECT jsonb_agg(i ORDER BY line) AS list FROM (SELECT line, quantity FROM items WHERE order_id = o.id) i) x ON true WHERE o.status = 'new'
SELECT u.id, x.list FROM (SELECT * FROM users ORDER BY id DESC LIMIT 30) u LEFT JOIN LATERAL (SELECT jsonb_agg(jsonb_build_array(o.id, y.list) ORDER BY o.id) AS list FROM orders o LEFT JOIN LATERAL (SELECT jsonb_agg(product_id ORDER BY line) AS list FROM items WHERE order_id = o.id) y ON true WHERE o.user_id = u.id) x ON true
SELECT row_to_json((SELECT e FROM (SELECT o.id, c.courier) e)) FROM (SELECT * FROM orders WHERE user_id = 30) o LEFT JOIN LATERAL (SELECT row_to_json((SELECT e FROM (SELECT u.email) e)) AS courier FROM (SELECT * FROM users WHERE id = o.courier_id LIMIT 1) u) c ON true
SELECT id, (SELECT jsonb_agg(t ORDER BY id) FROM (SELECT id, total FROM orders WHERE user_id = u.id ORDER BY placed_at DESC, id LIMIT 3) t) FROM users u ORDER BY id LIMIT 40
SELECT id, ARRAY(SELECT sku FROM items JOIN products p ON p.id = product_id WHERE order_id = o.id ORDER BY line) FROM orders o WHERE user_id = 25
SELECT o.id, jsonb_agg(jsonb_build_object('line', line) ORDER BY line) FILTER (WHERE line IS NOT NULL) FROM orders o LEFT JOIN items ON order_id = o.id GROUP BY o.id ORDER BY o.id DESC LIMIT 20
SELECT g.id, o.id FROM orgs g CROSS JOIN LATERAL (SELECT id FROM orders WHERE org_id = g.id ORDER BY id DESC LIMIT 5) o
SELECT u.id, o.placed_at FROM users u LEFT JOIN LATERAL (SELECT placed_at FROM orders WHERE user_id = u.id ORDER BY placed_at DESC LIMIT 1) o ON true WHERE u.org_id = 1
SELECT u.id, s.* FROM users u, LATERAL (SELECT count(*), sum(total) FROM orders WHERE courier_id = u.id) s WHERE u.org_id = 20
SELECT k.ordinality, o.id FROM jsonb_array_elements('[[300],[400],[500]]') WITH ORDINALITY k, LATERAL (SELECT id FROM orders WHERE user_id = (k.value ->> 0)::int) o
SELECT u.id, coalesce(c.count, 0) FROM users u LEFT JOIN (SELECT user_id, count(*) FROM orders GROUP BY 1) c ON c.user_id = u.id WHERE u.id = 90
SELECT jsonb_object_agg(status, count) FROM (SELECT status, count(*) FROM orders WHERE org_id = 6 GROUP BY 1) s

-- windows and first rows
SELECT id, row_number() OVER (ORDER BY id) FROM orders ORDER BY id LIMIT 20
SELECT id, sum(total) OVER (ORDER BY placed_at, id) FROM orders WHERE user_id = 1 ORDER BY placed_at, id LIMIT 20
SELECT id FROM (SELECT id, row_number() OVER (ORDER BY id DESC) AS n FROM orders) t WHERE n BETWEEN 21 AND 40
SELECT id FROM (SELECT id, row_number() OVER (PARTITION BY user_id ORDER BY id DESC) AS n FROM orders WHERE user_id IN (10, 20, 30)) t WHERE n <= 3
SELECT id, n FROM (SELECT id, user_id, rank() OVER (PARTITION BY user_id ORDER BY total) AS n FROM orders) t WHERE user_id = 200
SELECT score, rank() OVER (ORDER BY score DESC NULLS LAST) FROM users ORDER BY score DESC NULLS LAST LIMIT 10
SELECT id, at - lag(at) OVER (ORDER BY at, id) FROM events WHERE user_id = 15
SELECT DISTINCT ON (user_id) user_id, id FROM orders WHERE user_id BETWEEN 100 AND 150 ORDER BY user_id, placed_at DESC, id
SELECT DISTINCT ON (order_id) order_id, product_id FROM items ORDER BY order_id, line LIMIT 20
SELECT DISTINCT courier_id FROM orders ORDER BY courier_id LIMIT 20
SELECT DISTINCT status FROM orders
SELECT min(id), max(id), max(placed_at) FROM orders
SELECT max(placed_at) FROM orders WHERE user_id = 1
SELECT max(id) FROM orders WHERE total > 100

-- dashboards
SELECT count(*) FROM orders
SELECT status, count(*), sum(total) FROM orders GROUP BY 1
SELECT count(*) FILTER (WHERE status = 'new'), count(DISTINCT user_id) FROM orders WHERE org_id = 1
SELECT date_trunc('day', placed_at), sum(total) FROM orders WHERE placed_at >= '2025-12-01' GROUP BY 1
SELECT day, count(o.id) FROM generate_series(timestamp '2025-05-01', '2025-05-30', '1 day') day LEFT JOIN orders o ON placed_at >= day AND placed_at < day + interval '1 day' GROUP BY 1
SELECT day, (SELECT count(*) FROM events WHERE at >= day AND at < day + interval '1 day') FROM generate_series(timestamp '2025-05-01', '2025-05-14', '1 day') day
SELECT p.sku, sum(quantity) FROM items JOIN products p ON p.id = product_id GROUP BY p.id ORDER BY 2 DESC, 1 LIMIT 10
SELECT category, sum(quantity * price) FROM orders o JOIN items ON order_id = o.id JOIN products p ON p.id = product_id WHERE placed_at >= '2025-12-24' GROUP BY 1
SELECT u.id, count(o.id) FROM users u LEFT JOIN orders o ON o.courier_id = u.id GROUP BY u.id ORDER BY u.id LIMIT 25
SELECT order_id FROM items GROUP BY 1 HAVING count(*) > 3 ORDER BY 1 LIMIT 10
SELECT country, city, count(*) FROM users GROUP BY ROLLUP (1, 2)
SELECT percentile_disc(0.95) WITHIN GROUP (ORDER BY total) FROM orders WHERE org_id = 4

-- search
SELECT id FROM orders WHERE labels @> '{label250}'
SELECT id FROM orders WHERE labels && '{boxed,label2}' ORDER BY placed_at DESC, id LIMIT 20
SELECT id FROM orders WHERE labels @> '{boxed}' AND placed_at BETWEEN '2025-03-01' AND '2025-03-02'
SELECT id FROM products WHERE attrs @> '{"stocked": true, "brand": "brand60"}'
SELECT id FROM products WHERE attrs ? 'brand' ORDER BY id LIMIT 20
SELECT attrs ->> 'brand', count(*) FROM products WHERE category = 'category2' GROUP BY 1
SELECT label, count(*) FROM orders, unnest(labels) label WHERE user_id = 12 GROUP BY 1
SELECT id, unnest(labels) FROM orders ORDER BY id LIMIT 20
SELECT id FROM users WHERE email ILIKE '%r123%' OR city ILIKE '%r123%' ORDER BY id LIMIT 20
SELECT id FROM notes WHERE to_tsvector('english', body) @@ plainto_tsquery('english', 'late order') ORDER BY id DESC LIMIT 10

-- views, policies and partitions
SELECT * FROM user_totals WHERE user_id = 44
SELECT u.email, t.spent FROM users u JOIN user_totals t ON t.user_id = u.id WHERE u.manager_id = 44
SELECT * FROM deliveries ORDER BY id DESC LIMIT 20
SELECT * FROM open_orders WHERE user_id = 3
SELECT * FROM notes ORDER BY id DESC LIMIT 20
SELECT * FROM notes WHERE order_id IN (100, 200, 300, 400) ORDER BY id
SELECT o.id, n.body FROM orders o LEFT JOIN notes n ON n.order_id = o.id WHERE o.user_id = 61
SELECT * FROM events WHERE id = 12345
SELECT * FROM events ORDER BY at DESC, id LIMIT 20
SELECT * FROM events WHERE user_id = 1 AND at < '2025-08-01' ORDER BY at DESC, id LIMIT 20
SELECT kind, count(*) FROM events WHERE at >= '2025-02-01' AND at < '2025-02-08' GROUP BY 1
SELECT o.id, e.id FROM orders o JOIN events e ON e.user_id = o.user_id AND e.at BETWEEN o.placed_at - interval '1 day' AND o.placed_at WHERE o.status = 'lost'

-- unions and WITH
SELECT id FROM orders WHERE user_id = 70 UNION SELECT id FROM orders WHERE courier_id = 70
SELECT placed_at FROM orders UNION ALL SELECT at FROM events ORDER BY 1 DESC LIMIT 20
SELECT u.id, f.at FROM users u JOIN (SELECT user_id, placed_at AS at FROM orders UNION ALL SELECT user_id, at FROM events) f ON f.user_id = u.id WHERE u.manager_id = 200
SELECT id FROM users WHERE org_id = 8 EXCEPT SELECT user_id FROM orders WHERE org_id = 8
WITH page AS (SELECT id, total FROM orders WHERE org_id = 9) SELECT (SELECT count(*) FROM page), * FROM page ORDER BY id LIMIT 20
WITH RECURSIVE up AS (SELECT id, manager_id FROM users WHERE id = 4000 UNION ALL SELECT u.id, u.manager_id FROM users u JOIN up ON u.id = up.manager_id) SELECT id FROM up
WITH RECURSIVE team AS (SELECT id FROM users WHERE id = 20 UNION SELECT u.id FROM users u JOIN team ON manager_id = team.id) SELECT count(*) FROM orders WHERE user_id IN (SELECT id FROM team)
WITH RECURSIVE hop AS (SELECT min(org_id) AS id FROM orders UNION ALL SELECT (SELECT min(org_id) FROM orders WHERE org_id > hop.id) FROM hop WHERE id IS NOT NULL) SELECT id FROM hop

-- locks and writes
SELECT * FROM orders WHERE id = 600 FOR UPDATE
SELECT id FROM orders WHERE status = 'new' ORDER BY placed_at, id LIMIT 5 FOR UPDATE SKIP LOCKED
SELECT o.id FROM orders o JOIN users u ON u.id = o.user_id WHERE u.email = 'user700@example.org' FOR NO KEY UPDATE OF o
UPDATE orders SET status = 'paid' WHERE id = (SELECT id FROM orders WHERE status = 'new' ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING id
UPDATE orders SET grams = 0 WHERE status = 'delivered' AND courier_id = 410
UPDATE products p SET price = v.price FROM (VALUES (1, 9.5), (700, 3.25)) v(id, price) WHERE p.id = v.id
UPDATE users u SET score = (SELECT count(*) FROM orders WHERE user_id = u.id) WHERE manager_id = 50 RETURNING id, score
DELETE FROM items USING orders o WHERE order_id = o.id AND o.user_id = 900
DELETE FROM events WHERE (id, at) IN (SELECT id, at FROM events ORDER BY at, id LIMIT 50)
INSERT INTO items SELECT 50, line, product_id, quantity FROM items WHERE order_id = 51 ON CONFLICT (order_id, line) DO UPDATE SET quantity = excluded.quantity
WITH gone AS (DELETE FROM items WHERE order_id = 77 RETURNING *) SELECT sum(quantity * price) FROM gone JOIN products p ON p.id = product_id
MERGE INTO users u USING (SELECT user_id, count(*) FROM orders WHERE status = 'lost' GROUP BY 1) s ON u.id = s.user_id WHEN MATCHED THEN UPDATE SET score = s.count
