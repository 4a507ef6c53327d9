-- What the one node of `objects.tar.xz` ran. It had the program of commit 4f1dc627, with APUS_PRETEND_VERSION=11 and then 12.
-- That program has also given the answers in `objects-use.out`, after a finalize to version 14.
SELECT :version = 11 AS is_first \gset
\if :is_first
  CREATE TABLE by_column (w text COLLATE "C");
  CREATE UNIQUE INDEX lower_column ON by_column (lower(w));
  INSERT INTO by_column VALUES ('É');
  CREATE TABLE by_clause (w text);
  CREATE UNIQUE INDEX lower_clause ON by_clause (lower(w COLLATE "C"));
  INSERT INTO by_clause VALUES ('É');
  CREATE FUNCTION masked(a text) RETURNS text LANGUAGE sql IMMUTABLE AS $$ SELECT regexp_replace(a, '\w', 'x') $$;
  CREATE TABLE by_function (w text COLLATE "C");
  CREATE UNIQUE INDEX ON by_function (masked(w));
  INSERT INTO by_function VALUES ('é');
\else
  CREATE TABLE prices (id int PRIMARY KEY, price int);
  SELECT create_reference_table('prices');
  INSERT INTO prices VALUES (1, 10);
  CREATE TABLE orders (id int PRIMARY KEY, price int REFERENCES prices);
  \! redis-cli -p $((PGPORT + 1000)) ZADD ranks $(seq 0 1299 | sed 's/.*/& &/')
\endif
