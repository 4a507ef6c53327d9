CREATE TYPE mood AS ENUM ('sad', 'glad');
ALTER TYPE mood ADD VALUE 'calm' BEFORE 'glad';
ALTER TYPE mood RENAME VALUE 'sad' TO 'low';
CREATE DOMAIN positive AS int NOT NULL DEFAULT 1 CHECK (VALUE > 0);
CREATE TABLE t (m mood PRIMARY KEY, ms mood[], p positive, r tstzrange, rs int4range[], i inet, z timetz, n name, o oid, c regclass);
INSERT INTO t VALUES ('calm', '{glad,low}', DEFAULT, '[2024-01-01,2024-02-01)', '{"[1,3]",empty}', '10.1.2.3/8', '10:00+02', 'n', 7, 't') RETURNING *;
INSERT INTO t (m, p) VALUES ('low', 0); -- fails
SELECT m < 'glad', enum_range(m), 'low' = ANY (ms), upper(r), rs[1] * '[2,9)', i << '10.0.0.0/7', z AT TIME ZONE 'UTC' FROM t;
CREATE INDEX ON t (i, z, n, o);
CREATE INDEX ON t (ms);
CREATE INDEX ON t (r);
SELECT ARRAY[true], ARRAY['\x01'::bytea], ARRAY['1 day'::interval], ARRAY['{}'::json], ARRAY['1:00+01'::timetz], ARRAY['::1'::inet], ARRAY['int'::regtype], ARRAY[ROW(1, 'a')], ARRAY['a'::char(2)];
SELECT ('[0:1][1:2]={{1,2},{3,4}}'::int[])[1:][:1], array_dims(ARRAY[[1], [2]] || ARRAY[3]), array_fill(1, ARRAY[2]), array_positions(ARRAY[1, 1], 1);
SELECT array_agg(ARRAY[g, g]), array_append(ARRAY[1], 2.5), array_cat(ARRAY[1::int2], ARRAY[2::int8]) FROM generate_series(1, 2) g;
SELECT 'now'::regproc, 'abs(int)'::regprocedure, 'pg_catalog'::regnamespace, 'apus'::regrole, to_regclass('none'), to_regtype('int[]');
SELECT numrange(1, 2) -|- numrange(2, 3), daterange('2024-01-01', '2024-01-05', '(]'), range_merge(int8range(1, 2), int8range(5, 6));
SELECT network('10.1.2.3/16'), '10.0.0.1'::inet + 5, '10.1/16'::cidr;
SELECT md5('a'), sha256('a'), format_type(1700, 655366);
SELECT array_length('{1}', 1); -- fails
SELECT domain_name, data_type, domain_default, numeric_precision FROM information_schema.domains WHERE domain_schema = current_schema;
SELECT domain_name, table_name, column_name FROM information_schema.column_domain_usage WHERE table_schema = current_schema;
SELECT collection_type_identifier, data_type, udt_name FROM information_schema.element_types WHERE object_schema = current_schema;
CREATE DOMAIN counted AS int
SELECT pg_typeof(coalesce(4::counted, 7::counted)), pg_typeof(coalesce(4::counted, 7)), pg_typeof(greatest(4::counted, 7::counted)), pg_typeof(nullif(4::counted, 7::counted))
SELECT pg_typeof(CASE WHEN true THEN 4::counted ELSE 7::counted END), pg_typeof(CASE WHEN true THEN 4::counted END), pg_typeof(ARRAY[4::counted]), pg_typeof((ARRAY[4::counted])[1])
SELECT abbrev(set_masklen(a::cidr, n)) FROM unnest(ARRAY['2001:db8::1', '::ffff:1.2.3.4', '::1.2.3.4', '1:0:0:2:0:3:0:4', '::1', '1:0:2:0:3:0:0:4', '::']) a, generate_series(0, 128, 4) n
SELECT variance(9e131071 + x) FROM generate_series(1, 5) x
