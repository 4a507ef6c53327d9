-- Objects whose dumps depend on the catalogs of release 18.
CREATE SCHEMA app;
CREATE DOMAIN positive AS int NOT NULL CHECK (VALUE > 0);
CREATE TABLE parents (
  id int GENERATED ALWAYS AS IDENTITY (CACHE 1) PRIMARY KEY, name text NOT NULL UNIQUE, rank int CONSTRAINT has_rank NOT NULL DEFAULT 1,
  size positive, key uuid NOT NULL DEFAULT uuidv7(), twice int GENERATED ALWAYS AS (2 * rank) STORED, CHECK (rank > 0));
COMMENT ON CONSTRAINT has_rank ON parents IS 'needed';
CREATE TABLE app.children (
  id bigint PRIMARY KEY, first int NOT NULL REFERENCES parents ON DELETE CASCADE DEFERRABLE, stay tsrange,
  EXCLUDE USING gist (stay WITH &&));
ALTER TABLE app.children RENAME first TO parent;
CREATE TABLE without_key (x int NOT NULL);
CREATE TABLE events (k int NOT NULL, day date, note text, PRIMARY KEY (k, day)) PARTITION BY RANGE (day);
CREATE TABLE events_2020 PARTITION OF events (note NOT NULL) FOR VALUES FROM ('2020-01-01') TO ('2021-01-01');
CREATE TABLE other_events PARTITION OF events DEFAULT;
CREATE VIEW ranks AS SELECT id, array_sort(ARRAY[twice, rank]) FROM parents;
CREATE STATISTICS pairs ON name, rank FROM parents;
INSERT INTO parents (name, size) VALUES ('a', 1), ('b', 2);
INSERT INTO app.children VALUES (1, 1, NULL);
INSERT INTO events VALUES (1, '2020-05-05', 'x'), (2, '2030-01-01', NULL);
CREATE TABLE rates (item int4range, valid daterange, PRIMARY KEY (item, valid WITHOUT OVERLAPS));
CREATE TABLE rents (
  item int4range, valid daterange, PRIMARY KEY (item, valid WITHOUT OVERLAPS), EXCLUDE USING gist (item WITH =, valid WITH -|-)
) PARTITION BY LIST (item);
CREATE TABLE all_rents PARTITION OF rents DEFAULT;
CREATE TABLE offers (
  item int4range, valid daterange, price int CHECK (price > 0) NOT ENFORCED, parent int REFERENCES parents NOT ENFORCED,
  note text NOT NULL NO INHERIT, FOREIGN KEY (item, PERIOD valid) REFERENCES rates);
INSERT INTO rates VALUES ('[1,2)', '(,)');
INSERT INTO offers VALUES ('[1,2)', '[2020-01-01,)', -1, 77, 'x'), (NULL, NULL, NULL, NULL, 'y');
ALTER TABLE offers ADD CONSTRAINT priced NOT NULL price NOT VALID;
