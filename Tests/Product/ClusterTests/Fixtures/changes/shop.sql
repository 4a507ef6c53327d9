-- A database for apus import.
CREATE EXTENSION citext;
CREATE SCHEMA "Back Office";
CREATE TYPE state AS ENUM ('new', 'paid', 'sent');
CREATE TYPE address AS (street text, number int);
CREATE DOMAIN price AS numeric(10, 2) CHECK (VALUE >= 0);
CREATE TABLE customers (
  id serial PRIMARY KEY, mail citext UNIQUE NOT NULL, home address, tags text[], profile jsonb, photo bytea,
  number bigint GENERATED ALWAYS AS IDENTITY, changed timestamptz DEFAULT now());
ALTER TABLE customers ALTER photo SET STORAGE EXTERNAL;
CREATE TABLE orders (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, customer int REFERENCES customers ON DELETE CASCADE,
  state state DEFAULT 'new', net price, gross numeric GENERATED ALWAYS AS (net * 1.2) STORED, weight float8, wait interval);
CREATE TABLE events (day date, id int, what json, PRIMARY KEY (day, id)) PARTITION BY RANGE (day);
CREATE TABLE events_old PARTITION OF events FOR VALUES FROM (MINVALUE) TO ('2030-01-01');
CREATE TABLE events_new PARTITION OF events DEFAULT;
CREATE TABLE "Back Office"."Tally ""1""" ("Who" text, spot point, n int);
ALTER TABLE "Back Office"."Tally ""1""" REPLICA IDENTITY FULL;
CREATE TABLE codes (code char(4) NOT NULL, note text);
CREATE UNIQUE INDEX codes_code ON codes (code);
ALTER TABLE codes REPLICA IDENTITY USING INDEX codes_code;
CREATE TABLE log (line text);
CREATE TABLE shelves (id int PRIMARY KEY, place int UNIQUE DEFERRABLE);
CREATE TABLE aisles (id int PRIMARY KEY);
CREATE UNLOGGED TABLE carts (id int PRIMARY KEY, aisle int REFERENCES aisles);
CREATE TABLE labels (name text, short text GENERATED ALWAYS AS (lower(name)) STORED PRIMARY KEY);
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN INSERT INTO log VALUES (TG_OP); RETURN NULL; END$$;
CREATE TRIGGER note AFTER INSERT OR DELETE ON orders FOR EACH ROW EXECUTE FUNCTION note();
CREATE VIEW paid AS SELECT * FROM orders WHERE state = 'paid';
CREATE MATERIALIZED VIEW totals AS SELECT count(*) FROM orders;

INSERT INTO customers (mail, home, tags, profile, photo)
  SELECT 'Ü' || g || '@example', ROW('a "b"', g)::address, ARRAY['x y', NULL], jsonb_build_object('n', g), repeat('ab', 3000)::bytea
  FROM generate_series(1, 20) g;
INSERT INTO orders (customer, net, weight, wait) SELECT g % 20 + 1, g, 1.0 / g, '-1 day 2 s' FROM generate_series(1, 50) g;
INSERT INTO events SELECT date '2029-12-20' + g, g, '{"a":  1}' FROM generate_series(1, 20) g;
INSERT INTO "Back Office"."Tally ""1""" VALUES (E'a\tb', '(1,2)', 1), (E'a\tb', '(1,2)', 1), (NULL, NULL, 2);
INSERT INTO codes VALUES ('a', 'first'), ('b', NULL);
INSERT INTO shelves SELECT g, g FROM generate_series(1, 300) g;
INSERT INTO aisles VALUES (1);
INSERT INTO labels VALUES ('a');
