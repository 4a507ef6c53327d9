CREATE ROLE shell_readers;
CREATE ROLE shell_keeper LOGIN NOINHERIT CREATEDB CONNECTION LIMIT 3 VALID UNTIL '2099-01-01' IN ROLE shell_readers;
CREATE SCHEMA "Odd S";
CREATE TABLE "Odd S"."It's ""odd""" ("A b" int, "select" text);
CREATE TABLE nests (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, height int, place text COLLATE "C" CHECK (place <> ''),
  twice int GENERATED ALWAYS AS (height * 2) STORED, number serial UNIQUE DEFERRABLE);
CREATE INDEX "Nests by height" ON nests (height DESC) WHERE height > 1;
ALTER TABLE nests ENABLE ROW LEVEL SECURITY;
CREATE POLICY high ON nests FOR SELECT TO shell_readers, shell_keeper USING (height > 0);
CREATE POLICY low ON nests AS RESTRICTIVE USING (height < 9) WITH CHECK (true);
GRANT SELECT, UPDATE (place) ON nests TO shell_readers;
CREATE TABLE eggs (id int PRIMARY KEY, nest bigint REFERENCES nests) PARTITION BY RANGE (id);
CREATE TABLE eggs_1 PARTITION OF eggs FOR VALUES FROM (1) TO (10);
CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE TRIGGER kept BEFORE INSERT ON eggs FOR EACH ROW EXECUTE FUNCTION keep();
CREATE FUNCTION add(a int, b text DEFAULT '') RETURNS int LANGUAGE sql IMMUTABLE RETURN a;
CREATE PROCEDURE add(int[]) LANGUAGE sql AS 'SELECT 1';
CREATE VIEW places AS SELECT place FROM nests;
