-- The first run of the cluster, up to the full backup. It has what cluster version 11 added; format-9 has the older definitions.
-- PostgreSQL runs these scripts too, without the parts under `\if :is_apus`.

CREATE EXTENSION btree_gist;
CREATE EXTENSION citext;
CREATE EXTENSION hstore;
CREATE EXTENSION ltree;
CREATE EXTENSION pg_trgm;

-- jsonb in rows and in keys
CREATE TABLE documents (id int PRIMARY KEY, body jsonb, bodies jsonb[], label text GENERATED ALWAYS AS (body ->> 'name') STORED);
INSERT INTO documents (id, body) VALUES
  (1, '{"name": "swift", "tags": ["air", "fast"], "size": {"wing": 42.50, "mass": 4e1}, "lands": false}'),
  (2, '{"name": "owl", "tags": ["night"], "size": {"wing": 95}, "note": null}'),
  (3, '[1, "two", [3, {"four": 4}], {}, []]'), (4, '"é 鳥 \"quoted\" \\ \n"'), (5, '-12345678901234567890.000100'),
  (6, 'true'), (7, 'null'), (8, NULL), (9, '{"": 0, "b": 1, "aa": 2, "B": 3}');
INSERT INTO documents (id, body, bodies)
  SELECT 10, jsonb_object_agg('key' || g, jsonb_build_array(g, 'v' || g)), ARRAY['{"a": 1}', '[2]', NULL]::jsonb[]
  FROM generate_series(1, 200) g;
INSERT INTO documents (id, body) SELECT g, jsonb_build_object('name', 'bird ' || g, 'ring', g % 7) FROM generate_series(100, 199) g;
CREATE INDEX documents_gin ON documents USING gin (body);
CREATE INDEX documents_size ON documents ((body -> 'size') DESC);
CREATE TABLE paths (id int PRIMARY KEY, body jsonb CHECK (body <> '{"forbidden": 1}') DEFAULT '{"new": [true]}');
CREATE INDEX paths_gin ON paths USING gin (body jsonb_path_ops);
INSERT INTO paths SELECT id, body FROM documents WHERE id <> 10;
CREATE TABLE json_keys (key jsonb PRIMARY KEY, other jsonb UNIQUE, n int);
INSERT INTO json_keys VALUES
  ('null', '1', 1), ('"a"', '2.0', 2), ('"b"', '"2"', 3), ('-1', '[]', 4), ('1.50', '{}', 5), ('10', NULL, 6), ('false', 'false', 7),
  ('true', '[null]', 8), ('[2]', '{"a": {"b": 1}}', 9), ('[1, 2]', NULL, 10), ('{}', NULL, 11), ('{"b": 1}', NULL, 12),
  ('{"a": 1, "b": [2]}', NULL, 13);
CREATE TABLE json_references (id int PRIMARY KEY, key jsonb REFERENCES json_keys ON UPDATE CASCADE ON DELETE CASCADE);
INSERT INTO json_references VALUES (1, '1.5'), (2, '{"b": [2], "a": 1}');
CREATE TABLE json_hashed (key jsonb PRIMARY KEY, n int);
INSERT INTO json_hashed SELECT jsonb_build_object('n', g, 'list', jsonb_build_array(g, 'x')), g FROM generate_series(1, 20) g;

-- Other inverted indexes, and an exclusion constraint
CREATE TABLE articles (
  id int PRIMARY KEY, tags text[], body text, pairs hstore, path ltree, span int4range, a int, b int,
  words tsvector GENERATED ALWAYS AS (to_tsvector('english', body)) STORED);
INSERT INTO articles VALUES
  (1, '{air,sleep}', 'Swifts sleep in the air', 'kind=>swift, legs=>short', 'birds.apodidae.apus', '[1,10)', 1, 2),
  (2, '{night}', 'Owls are hunting at night', 'kind=>owl', 'birds.strigidae', '[8,300)', 1, 3), (3, '{}', '', '', '', 'empty', 2, 2);
INSERT INTO articles SELECT g, ARRAY['t' || g % 5], 'filler ' || g, hstore('n', g::text), 'other', int4range(g * 10, g * 10 + 5), g, g
  FROM generate_series(100, 199) g;
CREATE INDEX ON articles USING gin (tags);
CREATE INDEX ON articles USING gin (words);
CREATE INDEX ON articles USING gin (body gin_trgm_ops);
CREATE INDEX ON articles USING gin (pairs);
CREATE INDEX ON articles USING gist (path);
CREATE INDEX ON articles USING gist (span);
CREATE INDEX ON articles USING brin (a, b);
CREATE TABLE bookings (room int, during int4range, EXCLUDE USING gist (room WITH =, during WITH &&));
INSERT INTO bookings VALUES (1, '[1,5)'), (1, '[5,9)'), (2, '[1,9)');

-- Types
CREATE TYPE address AS (street text, number int, extra jsonb);
CREATE TYPE hours AS RANGE (subtype = time);
CREATE TYPE mood AS ENUM ('sad', 'glad');
CREATE CAST (varchar AS mood) WITH INOUT AS IMPLICIT;
CREATE OPERATOR *** (FUNCTION = repeat, LEFTARG = text, RIGHTARG = int);
CREATE TABLE people (
  mail citext PRIMARY KEY, home address, homes address[], open hours, bits bit(4), more varbit, cash money, free int4multirange,
  pause interval minute, query tsquery, route jsonpath, mood mood);
INSERT INTO people VALUES
  ('Ann@example.org', ROW('Ring', 1, '{"floor": 2}'), ARRAY[ROW('Way', NULL, NULL)::address], '[08:00,17:00)', '1010', '110', 12.5,
   '{[1,3),[7,9)}', '90 minutes', 'swift & !owl', '$.a[*] ? (@ > 1)', 'glad');
INSERT INTO people (mail) VALUES ('bob@example.org');

-- Foreign keys with every action
CREATE TABLE parents (id int PRIMARY KEY, code text UNIQUE);
INSERT INTO parents SELECT g, 'p' || g FROM generate_series(0, 9) g;
CREATE TABLE children (
  id int PRIMARY KEY, cascading int REFERENCES parents ON DELETE CASCADE ON UPDATE CASCADE,
  nulling int REFERENCES parents ON DELETE SET NULL ON UPDATE SET NULL,
  defaulting int DEFAULT 0 REFERENCES parents ON DELETE SET DEFAULT ON UPDATE SET DEFAULT,
  restricting int REFERENCES parents ON DELETE RESTRICT ON UPDATE RESTRICT,
  deferring text REFERENCES parents (code) DEFERRABLE INITIALLY DEFERRED);
CREATE INDEX ON children (cascading);
INSERT INTO children VALUES (1, 1, NULL, NULL, NULL, NULL), (2, 2, 3, 4, 5, 'p6'), (3, NULL, 7, 7, NULL, NULL);
CREATE TABLE grandchildren (id int PRIMARY KEY, child int NOT NULL REFERENCES children ON DELETE CASCADE);
INSERT INTO grandchildren VALUES (1, 1), (2, 2);

-- Triggers. Each writes a row to `fired`, which the scripts read in sorted order.
CREATE TABLE fired (name text, what text);
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO fired VALUES (TG_NAME, concat_ws(' ', TG_WHEN, TG_LEVEL, TG_OP, TG_TABLE_NAME, TG_ARGV[0], OLD::text, NEW::text));
  RETURN coalesce(NEW, OLD);
END $$;
CREATE FUNCTION note_sums() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO fired SELECT TG_NAME, (SELECT sum(amount) FROM earlier) || ' to ' || (SELECT sum(amount) FROM later);
  RETURN NULL;
END $$;
CREATE FUNCTION count_change() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.changes := OLD.changes + 1; RETURN NEW; END $$;
CREATE FUNCTION skip_row() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NULL; END $$;
CREATE FUNCTION limit_stock() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  IF (SELECT sum(amount) FROM stock) > 1000 THEN RAISE EXCEPTION 'too much' USING ERRCODE = 'P0100'; END IF;
  RETURN NULL;
END $$;
CREATE TABLE stock (id int PRIMARY KEY, amount int, changes int DEFAULT 0);
CREATE TRIGGER before_row BEFORE INSERT OR DELETE ON stock FOR EACH ROW EXECUTE FUNCTION note('argument');
CREATE TRIGGER counting BEFORE UPDATE ON stock FOR EACH ROW EXECUTE FUNCTION count_change();
CREATE TRIGGER a_skipping BEFORE INSERT ON stock FOR EACH ROW WHEN (NEW.amount < 0) EXECUTE FUNCTION skip_row();
CREATE TRIGGER after_row AFTER INSERT OR DELETE ON stock FOR EACH ROW EXECUTE FUNCTION note();
CREATE TRIGGER of_amount AFTER UPDATE OF amount ON stock FOR EACH ROW WHEN (OLD.amount <> NEW.amount) EXECUTE FUNCTION note();
CREATE TRIGGER before_statement BEFORE UPDATE OR TRUNCATE ON stock EXECUTE FUNCTION note();
CREATE TRIGGER after_statement AFTER DELETE OR TRUNCATE ON stock EXECUTE FUNCTION note();
CREATE TRIGGER transition AFTER UPDATE ON stock REFERENCING OLD TABLE earlier NEW TABLE later EXECUTE FUNCTION note_sums();
CREATE CONSTRAINT TRIGGER limited AFTER INSERT OR UPDATE ON stock DEFERRABLE INITIALLY DEFERRED
  FOR EACH ROW EXECUTE FUNCTION limit_stock();
CREATE TRIGGER disabled AFTER INSERT ON stock FOR EACH ROW EXECUTE FUNCTION note();
ALTER TABLE stock DISABLE TRIGGER disabled;
CREATE TRIGGER of_cascade AFTER DELETE ON grandchildren FOR EACH ROW EXECUTE FUNCTION note();
INSERT INTO stock VALUES (1, 10), (2, 20), (3, -1);
UPDATE stock SET amount = 11 WHERE id = 1;
CREATE VIEW dozens AS SELECT id, amount / 12 AS dozens FROM stock;
CREATE FUNCTION write_dozens() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  CASE TG_OP
    WHEN 'INSERT' THEN INSERT INTO stock VALUES (NEW.id, NEW.dozens * 12);
    WHEN 'UPDATE' THEN UPDATE stock SET amount = NEW.dozens * 12 WHERE id = OLD.id;
    ELSE DELETE FROM stock WHERE id = OLD.id; RETURN OLD;
  END CASE;
  RETURN NEW;
END $$;
CREATE TRIGGER instead INSTEAD OF INSERT OR UPDATE OR DELETE ON dozens FOR EACH ROW EXECUTE FUNCTION write_dozens();
CREATE TABLE posts (id int PRIMARY KEY, body text, words tsvector);
CREATE TRIGGER built_in BEFORE INSERT OR UPDATE ON posts
  FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger(words, 'pg_catalog.english', body);
INSERT INTO posts VALUES (1, 'flying swifts');

-- Routines
CREATE FUNCTION magnitude(n int) RETURNS text LANGUAGE plpgsql IMMUTABLE AS $$
BEGIN
  IF n < 10 THEN RETURN 'small'; END IF;
  RETURN 'large';
END $$;
CREATE TABLE measured (n int PRIMARY KEY, size text GENERATED ALWAYS AS (magnitude(n)) STORED);
CREATE INDEX ON measured (magnitude(n * 2));
INSERT INTO measured VALUES (1), (7), (70);
CREATE FUNCTION quotients(n int) RETURNS SETOF int LANGUAGE plpgsql AS $$
BEGIN
  FOR divisor IN 0..2 LOOP
    BEGIN
      RETURN NEXT n / divisor;
    EXCEPTION WHEN division_by_zero THEN RETURN NEXT -1;
    END;
  END LOOP;
END $$;
CREATE PROCEDURE measure(INOUT n int) LANGUAGE plpgsql AS $$ BEGIN INSERT INTO measured VALUES (n); COMMIT; n := n + 1; END $$;
CREATE AGGREGATE product(numeric) (SFUNC = numeric_mul, STYPE = numeric, INITCOND = '1');

-- Roles and policies
CREATE ROLE staff;
CREATE ROLE clerk LOGIN PASSWORD 'pencil' CONNECTION LIMIT 5 IN ROLE staff;
CREATE ROLE keeper;
GRANT staff TO keeper WITH ADMIN OPTION;
CREATE TABLE secrets (tenant int, id int, body text, is_hidden bool DEFAULT false, PRIMARY KEY (tenant, id));
INSERT INTO secrets VALUES (1, 1, 'ours', false), (1, 2, 'hidden', true), (2, 1, 'theirs', false), (0, 1, 'common', false);
ALTER TABLE secrets OWNER TO keeper;
GRANT SELECT, INSERT, DELETE, UPDATE (body, tenant) ON secrets TO staff;
ALTER TABLE secrets ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
CREATE POLICY own ON secrets TO staff USING (tenant = current_setting('app.tenant')::int);
CREATE POLICY common ON secrets FOR SELECT USING (tenant IN (SELECT 0));
CREATE POLICY visible ON secrets AS RESTRICTIVE FOR SELECT TO clerk USING (NOT is_hidden);
CREATE POLICY short ON secrets AS RESTRICTIVE FOR INSERT WITH CHECK (length(body) < 10);
CREATE VIEW invoked WITH (security_invoker) AS SELECT body FROM secrets;
GRANT SELECT ON invoked TO PUBLIC;
CREATE FUNCTION count_secrets() RETURNS bigint LANGUAGE sql SECURITY DEFINER SET search_path = public AS 'SELECT count(*) FROM secrets';
ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO keeper;

-- Distributed tables
CREATE TABLE countries (code text PRIMARY KEY);
CREATE TABLE tenants (id int PRIMARY KEY, country text REFERENCES countries ON UPDATE CASCADE);
CREATE TABLE events (
  id bigserial, tenant int REFERENCES tenants ON DELETE CASCADE, name text UNIQUE, payload jsonb, PRIMARY KEY (id, tenant));
CREATE INDEX ON events (tenant, name);
CREATE INDEX ON events USING gin (payload);
CREATE TABLE accounts (id int PRIMARY KEY, balance int NOT NULL, history jsonb DEFAULT '[]');
INSERT INTO countries VALUES ('de'), ('jp');
INSERT INTO tenants SELECT g, (ARRAY['de', 'jp'])[g % 2 + 1] FROM generate_series(1, 8) g;
\if :is_apus
  CREATE EXTENSION citus;
  SELECT create_reference_table('countries');
  SELECT create_distributed_table('tenants', 'id', shard_count => 2);
  SELECT create_distributed_table('events', 'tenant', colocate_with => 'tenants');
  SELECT create_distributed_table('json_hashed', 'key', shard_count => 2);
  ALTER TABLE accounts SPLIT AT VALUES ((100));
\endif
INSERT INTO events (tenant, name, payload) SELECT g % 8 + 1, 'e' || g, jsonb_build_object('kind', g % 3) FROM generate_series(1, 64) g;
INSERT INTO accounts SELECT g, 100 FROM generate_series(10, 200, 10) g;
CREATE INDEX ON accounts (balance);

-- Partitions
CREATE TABLE readings (id int, day date, v int, PRIMARY KEY (id, day)) PARTITION BY RANGE (day);
CREATE TABLE readings_old PARTITION OF readings FOR VALUES FROM (MINVALUE) TO ('2024-01-01');
CREATE TABLE readings_2024 PARTITION OF readings (CHECK (v < 1000)) FOR VALUES FROM ('2024-01-01') TO ('2025-01-01') PARTITION BY HASH (id);
CREATE TABLE readings_2024_0 PARTITION OF readings_2024 FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE readings_2024_1 PARTITION OF readings_2024 FOR VALUES WITH (MODULUS 2, REMAINDER 1);
CREATE TABLE readings_rest PARTITION OF readings DEFAULT;
CREATE INDEX ON readings (v);
CREATE UNIQUE INDEX ON readings_old (v);
INSERT INTO readings SELECT g, date '2023-09-01' + g * 60, g FROM generate_series(1, 10) g;
CREATE TRIGGER of_partitions AFTER INSERT OR DELETE ON readings FOR EACH ROW EXECUTE FUNCTION note();
CREATE TABLE remarks (id int PRIMARY KEY, reading int, day date, FOREIGN KEY (reading, day) REFERENCES readings ON DELETE SET NULL (reading));
INSERT INTO remarks SELECT id, id, day FROM readings WHERE id IN (1, 4);
CREATE TABLE names (name text) PARTITION BY LIST (lower(left(name, 1)));
CREATE TABLE names_a PARTITION OF names FOR VALUES IN ('a');
CREATE TABLE names_b PARTITION OF names FOR VALUES IN ('b', NULL);
CREATE TABLE names_c (name text);
INSERT INTO names VALUES ('Apus'), ('bubo'), (NULL);
INSERT INTO names_c VALUES ('Corvus');

-- A branch shares the files of a table of over 2 MiB. The store cannot compress one such value, but the archive can compress their repetition.
CREATE TABLE shared (id int PRIMARY KEY, body bytea);
INSERT INTO shared SELECT g, (SELECT string_agg(sha256(n::text::bytea), '' ORDER BY n) FROM generate_series(1, 750) n)
  FROM generate_series(1, 100) g;

CREATE TABLE emptied (id int PRIMARY KEY);
CREATE TABLE dropped (id int PRIMARY KEY);
INSERT INTO emptied VALUES (1);
INSERT INTO dropped VALUES (1);
ANALYZE documents, articles, events;
\if :is_apus
  CREATE TABLE merged (id int PRIMARY KEY) SPLIT AT VALUES ((10));
  INSERT INTO merged SELECT generate_series(1, 20);
  SELECT apus_set_balance(false);
\endif
