-- IS NULL and IS NOT NULL of a row look at its fields, and not inside of them.
CREATE TYPE spot AS (road text, level int)
CREATE TYPE route AS (start spot, stop spot)
CREATE TABLE shops (id int PRIMARY KEY, site spot)
CREATE TABLE orders (id int PRIMARY KEY, shop int)
INSERT INTO shops VALUES (1, ('High', NULL)), (2, (NULL, NULL)), (3, ('Low', 4)), (4, NULL)
INSERT INTO orders VALUES (10, 1), (20, 2), (30, 3), (40, 4), (50, 9)
SELECT o.id, s IS NULL, s IS NOT NULL, s.* IS NULL, s.* IS NOT NULL FROM orders o LEFT JOIN shops s ON s.id = o.shop
SELECT o.id FROM orders o LEFT JOIN shops s ON s.id = o.shop WHERE s IS NOT NULL
SELECT o.id FROM orders o LEFT JOIN (SELECT id AS shop, site FROM shops) s USING (shop) WHERE NOT s IS NOT NULL
SELECT id, site IS NULL, site IS NOT NULL, ROW(site) IS NULL, ROW(site) IS NOT NULL, (id, site) IS NOT NULL FROM shops
SELECT id, ROW(s.*) IS NOT NULL, ROW(s.*, 1) IS NOT NULL, ROW(s) IS NOT NULL, ROW(s) IS NULL FROM shops s
SELECT id, ROW(s.*) IS DISTINCT FROM ROW(4, NULL::spot) FROM shops s
SELECT s IS NULL, s IS NOT NULL FROM (SELECT site FROM shops) s
SELECT ROW(ROW(NULL, NULL)) IS NULL, ROW(ROW(1, NULL)) IS NOT NULL, ROW(NULL, NULL) IS NULL, ROW() IS NULL, ROW() IS NOT NULL
SELECT id, (site, site)::route IS NULL, (site, site)::route IS NOT NULL, ARRAY[site] IS NULL, site IS DISTINCT FROM NULL FROM shops
SELECT mode() WITHIN GROUP (ORDER BY site), percentile_disc(0) WITHIN GROUP (ORDER BY site) FROM shops WHERE id <> 3
-- A row that is computed only once, and one whose fields only its value tells.
SELECT id, (CASE WHEN random() < 2 THEN site END) IS NULL, (CASE WHEN random() < 2 THEN site END) IS NOT NULL FROM shops
CREATE FUNCTION pair(a text, b text) RETURNS record LANGUAGE plpgsql AS $$ BEGIN RETURN ROW(a, b); END $$
SELECT a, b, pair(a, b) IS NULL, pair(a, b) IS NOT NULL FROM unnest(ARRAY[NULL, '', ',', '",,"', 'x', '()', '\']) a, unnest(ARRAY[NULL, '', E'\n', 'y']) b
-- Variables and stored expressions.
CREATE FUNCTION tests(n int) RETURNS text LANGUAGE plpgsql AS $$ DECLARE s shops; r record; BEGIN SELECT * INTO s FROM shops WHERE id = n; SELECT s.site INTO r; RETURN concat(s IS NOT NULL, r IS NULL, ROW(s.*) IS NOT NULL, ROW(s.site) IS NULL); END $$
SELECT n, tests(n) FROM generate_series(1, 5) n
CREATE VIEW whole AS SELECT id FROM shops s WHERE s IS NOT NULL
TABLE whole
CREATE TABLE checked (site spot CHECK (ROW(site) IS NOT NULL))
INSERT INTO checked VALUES (ROW(NULL, NULL))
INSERT INTO checked VALUES (NULL) -- fails
CREATE TABLE copied (LIKE checked INCLUDING ALL)
INSERT INTO copied VALUES (ROW(NULL, NULL))
