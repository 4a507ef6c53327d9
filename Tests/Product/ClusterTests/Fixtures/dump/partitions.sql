\ir tables.sql

CREATE TABLE sales (
  id bigserial, zone text NOT NULL, day date NOT NULL, town int REFERENCES towns, amount numeric CHECK (amount >= 0),
  twice numeric GENERATED ALWAYS AS (amount * 2) STORED, PRIMARY KEY (id, zone, day)
) PARTITION BY LIST (zone);
CREATE TABLE sales_north PARTITION OF sales FOR VALUES IN ('n') PARTITION BY RANGE (day);
CREATE TABLE archive.north_old PARTITION OF sales_north FOR VALUES FROM (MINVALUE) TO ('2020-01-01');
CREATE TABLE north_new PARTITION OF sales_north FOR VALUES FROM ('2020-01-01') TO (MAXVALUE);
CREATE TABLE a_rest PARTITION OF sales (amount NOT NULL, CONSTRAINT small CHECK (amount < 1000)) DEFAULT;
CREATE TABLE west (
  amount numeric CONSTRAINT sales_amount_check CHECK (amount >= 0), town int, day date NOT NULL, zone text NOT NULL,
  id bigint NOT NULL, twice numeric GENERATED ALWAYS AS (amount * 2) STORED
);
ALTER TABLE sales ATTACH PARTITION west FOR VALUES IN ('w');
CREATE INDEX sales_day ON sales (day DESC);
CREATE INDEX a_rest_day_again ON a_rest (day DESC);
CREATE UNIQUE INDEX ON west (amount);
CREATE INDEX ON sales_north (town);
ALTER TABLE north_new ADD CONSTRAINT in_town FOREIGN KEY (town) REFERENCES towns ON DELETE SET NULL;
COMMENT ON INDEX west_pkey IS 'In the west';
COMMENT ON COLUMN west.day IS 'Of the sale';
CREATE VIEW a_western AS SELECT * FROM west;
INSERT INTO sales (zone, day, town, amount)
  SELECT (ARRAY['n', 'w', 'x'])[n % 3 + 1], date '2019-12-20' + n, n % 2 + 1, n FROM generate_series(1, 24) n;
CREATE TABLE refunds (
  id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, sale bigint, zone text, day date,
  FOREIGN KEY (sale, zone, day) REFERENCES sales
);
INSERT INTO refunds (sale, zone, day) SELECT id, zone, day FROM sales WHERE id < 4;

CREATE TABLE spread (k text UNIQUE) PARTITION BY HASH (k);
CREATE TABLE spread_0 PARTITION OF spread FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE spread_1 PARTITION OF spread FOR VALUES WITH (MODULUS 2, REMAINDER 1);
INSERT INTO spread SELECT 'k' || n FROM generate_series(1, 12) n;

CREATE TABLE readings (at timestamp, sensor text, value numeric) PARTITION BY RANGE ((at::date));
CREATE TABLE readings_new PARTITION OF readings FOR VALUES FROM ('2020-01-01') TO (MAXVALUE) PARTITION BY LIST (lower(sensor));
CREATE TABLE readings_a PARTITION OF readings_new FOR VALUES IN ('a');
CREATE TABLE readings_rest PARTITION OF readings DEFAULT;
INSERT INTO readings VALUES ('2021-01-01', 'A', 1), ('2019-01-01', 'b', 2);
CREATE TRIGGER quiet BEFORE UPDATE OF value ON readings_a FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
ALTER TABLE readings_rest ENABLE ROW LEVEL SECURITY;
CREATE POLICY small ON readings_rest USING (sensor IS NOT NULL);
CREATE TABLE remarks (amount numeric REFERENCES west (amount));
