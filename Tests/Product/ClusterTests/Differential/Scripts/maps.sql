SELECT 'POINT(1 2)'::geometry -- fails
SELECT st_x('POINT(1 2)') -- fails
SELECT 'a'::text = 'a'::bytea -- fails
CREATE TABLE words (v varchar(long)) -- fails
CREATE TABLE spots (k int PRIMARY KEY, p point, b box, bs box[])
CREATE INDEX ON spots USING gist (p)
CREATE INDEX ON spots USING spgist (b)
INSERT INTO spots SELECT n, point(n, -n), box(point(n, 0), point(0, n)), ARRAY[box '(1,2),(3,4)', '5,6,7,8'] FROM generate_series(1, 50) n
SELECT * FROM spots WHERE p <@ box '((2,-2),(4,-4))'
SELECT k FROM spots ORDER BY p <-> '(7.2,-7)' LIMIT 3
SELECT k FROM spots ORDER BY b -- fails
CREATE TABLE lots (b box, EXCLUDE USING gist (b WITH &&))
INSERT INTO lots VALUES ('0,0,1,1'), ('2,2,3,3')
INSERT INTO lots VALUES ('0.5,0.5,1.5,1.5') -- fails
DROP TABLE spots, lots
SELECT p, p @> point(1, 1), point(2, 0) <@ p, p @> point(3, 3), npoints(p), box(p), point(p) FROM (VALUES ('((0,0),(2,0),(2,2),(0,2))'::polygon), ('(0,0),(5,0),(0,1)'), ('1,1'), ('(0,0,4,4,4,0)'), (polygon(box '0,0,4,4'))) v (p)
SELECT '(1,2),(3)'::polygon -- fails
CREATE EXTENSION postgis
SELECT extversion, extrelocatable, extconfig::regclass[] FROM pg_extension WHERE extname = 'postgis'
SELECT postgis_lib_version(), postgis_version()
SELECT srid, auth_name, auth_srid, left(srtext, 20) FROM spatial_ref_sys WHERE srid IN (4326, 3857, 102003)
SELECT srtext, proj4text FROM spatial_ref_sys WHERE srid = 4326
CREATE TABLE places (k int PRIMARY KEY, at geometry(Point, 4326), area geometry(multipolygonz), g geography, p geography('point'), more geometry[])
CREATE TABLE other (g geometry(Circle)) -- fails
CREATE TABLE checked (g geometry CHECK (st_srid(g) = 3857) CHECK (geometrytype(g) = 'POINT') CHECK (st_ndims(g) = 3))
SELECT attname, format_type(atttypid, atttypmod), atttypmod FROM pg_attribute WHERE attrelid = 'places'::regclass AND attnum > 1
CREATE VIEW mercator AS SELECT k, st_transform(at, 3857)::geometry(point, 3857) AS at FROM places
SELECT pg_get_viewdef('mercator')
SELECT f_table_name, f_geometry_column, coord_dimension, srid, type FROM geometry_columns WHERE f_table_schema = current_schema
SELECT f_table_name, f_geography_column, coord_dimension, srid, type FROM geography_columns WHERE f_table_schema = current_schema
SELECT find_srid(current_schema::text, 'places', 'at')
SELECT find_srid('', 'places', 'none') -- fails
CREATE INDEX near ON places USING gist (at)
CREATE INDEX deep ON places USING gist (area gist_geometry_ops_nd)
CREATE INDEX round ON places USING gist ((at::geography))
CREATE UNIQUE INDEX once ON places (p)
SELECT pg_get_indexdef(indexrelid) FROM pg_index WHERE indrelid = 'places'::regclass AND NOT indisprimary
INSERT INTO places (k, at, p) SELECT n, st_point(n, n / 2.0), st_point(n, 0) FROM generate_series(1, 40) n
INSERT INTO places (k, p) VALUES (41, 'POINT(1 0)') -- fails
INSERT INTO places (k, at) VALUES (41, 'SRID=3857;POINT(1 0)') -- fails
INSERT INTO places (k, at) VALUES (41, 'LINESTRING(1 0,2 2)') -- fails
INSERT INTO places (k, at) VALUES (41, 'POINT(1 0 3)') -- fails
INSERT INTO places (k, g) VALUES (41, 'SRID=3857;POINT(1 0)') -- fails
INSERT INTO places (k, g) VALUES (41, 'LINESTRING(0 1,0 0,180 0)') -- fails
INSERT INTO places (k, at, more) VALUES (41, '{"type":"Point","coordinates":[1,2]}', '{POINT(1 2):NULL:"LINESTRING(0 0,1 1)"}') RETURNING *
SELECT k FROM places WHERE st_dwithin(at::geography, 'POINT(5 2.5)', 130000)
SELECT k FROM places ORDER BY at <-> 'SRID=4326;POINT(7.1 3)' LIMIT 3
SELECT a.k, b.k FROM places a JOIN places b ON st_dwithin(a.at, b.at, 1.2) WHERE a.k = 9
SELECT a.k, b.k FROM places a, LATERAL (SELECT k FROM places WHERE k <> a.k ORDER BY at <-> a.at, k LIMIT 1) b WHERE a.k < 4
SELECT st_intersects(at, 'POINT(1 1)') FROM places -- fails
SELECT k % 2, st_extent(at), st_astext(st_makeline(at ORDER BY k DESC)), st_npoints(st_union(at)) FROM places GROUP BY 1
SELECT st_astext(st_collect(at) OVER (ORDER BY k ROWS 1 PRECEDING)) FROM places WHERE k < 4
SELECT st_astext(st_union(array_agg(at))), st_astext(st_collect(DISTINCT st_point(k / 3, 0))) FROM places WHERE k < 3
SELECT st_extent(st_point(n, -n)), st_3dextent(st_pointz(n, 1, n)), st_extent(NULL::geometry) FROM generate_series(1, 1000) n
SELECT (st_dump('MULTIPOINT(1 2,3 4)'::geometry)).*
SELECT (st_dumppoints('POLYGON((0 0,1 0,1 1,0 0))'::geometry)).path
SELECT to_json(at), at::jsonb, row_to_json(p) FROM (SELECT at FROM places WHERE k = 1) p
SELECT st_asgeojson(p.*), st_asgeojson(p.*, 'p', 1, true) FROM (SELECT k, at, p, 'a"b' AS note, NULL::int AS none FROM places WHERE k = 1) p
SELECT st_distance('POINT(0 0)', 'POINT(3 4)'), st_distance('POINT(0 0)'::geography, 'POINT(0 1)', use_spheroid => false)
SELECT st_astext(st_transform('POINT(1 2)', '+proj=longlat +datum=WGS84', 'EPSG:3857'), 3)
SELECT st_astext(st_transform('SRID=9000;LINESTRING(151.2 -33.87,151.21 -33.87)', 7844), 5), st_astext(st_transform('SRID=9000;LINESTRING(13.4 52.5,13.41 52.5)', 4258), 5)
SELECT st_area(st_memunion(st_makeenvelope(n, 0, n + 2, 1))) FROM generate_series(1, 100) n
SELECT round(st_distance('LINESTRING(80 -60,80 60)'::geography, 'POINT(170 0)'::geography, false))
SELECT st_srid('{"type":"Point","coordinates":[1,2]}'::geometry), st_relatematch('0FFFFF212', 'T********'), st_hasarc('POINT(1 2)')
SELECT st_geomfromtext('POINT(1)') -- fails
SELECT 'POLYGON((0 0,1 0,1 1,0 1))'::geometry -- fails
SELECT '0101000000'::geometry -- fails
SELECT count(DISTINCT at), count(*) FILTER (WHERE at IN ('SRID=4326;POINT(1 2)', 'POINT(2 1)')) FROM places
CREATE TABLE fields (g geometry, CONSTRAINT apart EXCLUDE USING gist (g WITH &&))
INSERT INTO fields VALUES ('POINT(1 1)'), ('LINESTRING(0 0,2 2)') -- fails
BEGIN
SET LOCAL search_path = ''
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'apart'
ROLLBACK
CREATE TABLE roads (k int)
SELECT replace(addgeometrycolumn('roads', 'way', 4326, 'LINESTRING', 3), current_schema, '')
INSERT INTO roads VALUES (1, 'LINESTRING(0 0 1,1 1 2)')
SELECT replace(updategeometrysrid('roads', 'way', 4258), current_schema, '')
SELECT st_asewkt(way), pg_typeof(way) FROM roads
SELECT replace(dropgeometrycolumn('roads', 'way'), current_schema, '')
DROP TABLE spatial_ref_sys -- fails
DROP FUNCTION find_srid -- fails
DROP FUNCTION find_srid CASCADE -- fails
DROP VIEW geometry_columns CASCADE -- fails
DROP TABLE spatial_ref_sys CASCADE -- fails
DROP EXTENSION postgis -- fails
DROP EXTENSION postgis CASCADE
SELECT attname FROM pg_attribute WHERE attrelid = 'places'::regclass AND attnum > 0 AND NOT attisdropped
SELECT to_regclass('spatial_ref_sys'), to_regclass('geometry_columns'), to_regproc('find_srid'), to_regclass('mercator')
CREATE EXTENSION earthdistance -- fails
CREATE EXTENSION earthdistance CASCADE
CREATE TABLE towns (name text, lat float8, lon float8, place earth GENERATED ALWAYS AS (ll_to_earth(lat, lon)) STORED)
CREATE INDEX ON towns USING gist (ll_to_earth(lat, lon))
INSERT INTO towns VALUES ('Berlin', 52.52, 13.4), ('Potsdam', 52.39, 13.06), ('Paris', 48.86, 2.35)
SELECT name FROM towns WHERE earth_box(ll_to_earth(52.5, 13.3), 30000) @> ll_to_earth(lat, lon)
SELECT name, round(earth_distance(place, ll_to_earth(50, 8))) FROM towns
CREATE INDEX ON towns (ll_to_earth(lat, lon))
CREATE TABLE cubes (c cube PRIMARY KEY, n int UNIQUE)
INSERT INTO cubes VALUES ('(3,2),(1,4)', 1), ('(0,-0)', 2), ('(1,2),(3,5)', 3)
INSERT INTO cubes VALUES ('(1,2),(3,4)', 4) -- fails
SELECT c FROM cubes WHERE n = 1
SELECT * FROM cubes WHERE c >= '(1,4),(3,2)' ORDER BY c -- ordered
SELECT c FROM cubes ORDER BY c -- ordered
SELECT '(1, 2, 3)'::earth -- fails
SELECT '1,2'::cube, '[(1),(2)]'::cube, '()'::cube, cube(ARRAY[1, 2], ARRAY[0, 5]), cube(1)
SELECT '(1),(2,3)'::cube -- fails
SELECT count(DISTINCT c) FROM (VALUES ('(1,2),(3,4)'::cube), ('(3,2),(1,4)'), ('(1,2)')) v (c)
ALTER FUNCTION ll_to_earth SET search_path FROM CURRENT
CREATE FUNCTION latitude(cube) RETURNS int LANGUAGE sql RETURN 1
DROP FUNCTION latitude(cube)
DROP FUNCTION latitude(earth) -- fails
DROP EXTENSION cube -- fails
DROP EXTENSION cube CASCADE
SELECT count(*) FROM pg_extension WHERE extname IN ('cube', 'earthdistance')
