-- NOT ENFORCED.
CREATE TABLE makers (id int PRIMARY KEY)
CREATE TABLE parts (n int CHECK (n > 0) NOT ENFORCED CHECK (n < 9) ENFORCED, maker int CONSTRAINT made REFERENCES makers ON DELETE CASCADE NOT ENFORCED, CONSTRAINT even CHECK (n % 2 = 0) NO INHERIT NOT ENFORCED)
INSERT INTO makers VALUES (1), (2)
INSERT INTO parts VALUES (-1, 1), (2, 2), (3, 3)
INSERT INTO parts VALUES (10, 1) -- fails
DELETE FROM makers WHERE id = 2
SELECT * FROM parts WHERE n < 0 OR maker > 1
SELECT conname, conenforced, convalidated, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'parts'::regclass
SELECT constraint_name, enforced FROM information_schema.table_constraints WHERE table_name = 'parts'
ALTER TABLE parts VALIDATE CONSTRAINT even -- fails
ALTER TABLE parts ALTER CONSTRAINT even ENFORCED -- fails
ALTER TABLE parts ALTER CONSTRAINT made ENFORCED -- fails
DELETE FROM parts WHERE maker > 1
ALTER TABLE parts ALTER CONSTRAINT made DEFERRABLE
ALTER TABLE parts ALTER CONSTRAINT made ENFORCED
SELECT conenforced, convalidated, pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'made'
INSERT INTO parts VALUES (1, 5) -- fails
DELETE FROM makers
SELECT * FROM parts
ALTER TABLE parts ALTER CONSTRAINT made NOT ENFORCED NOT DEFERRABLE
INSERT INTO parts VALUES (1, 5)
ALTER TABLE parts ADD FOREIGN KEY (n) REFERENCES makers NOT ENFORCED, ADD CHECK (n > 5) NOT ENFORCED
CREATE TABLE copied (LIKE parts INCLUDING ALL)
CREATE TABLE heir () INHERITS (parts)
INSERT INTO heir VALUES (-1, 7)
SELECT conrelid::regclass, conname, conenforced, convalidated FROM pg_constraint WHERE conrelid IN ('copied'::regclass, 'heir'::regclass, 'parts'::regclass)
-- NOT NULL that is NOT VALID or NO INHERIT.
CREATE TABLE notes (a int, b int NOT NULL NO INHERIT, c int, NOT NULL c NO INHERIT)
CREATE TABLE subnotes () INHERITS (notes)
INSERT INTO notes VALUES (NULL, 1, 1)
INSERT INTO notes VALUES (1, NULL, 1) -- fails
INSERT INTO subnotes VALUES (1, NULL, NULL)
ALTER TABLE notes ADD CONSTRAINT has_a NOT NULL a NOT VALID
INSERT INTO notes VALUES (NULL, 2, 2) -- fails
INSERT INTO subnotes VALUES (NULL, 2, 2) -- fails
SELECT count(*) FROM notes WHERE a IS NULL
SELECT conrelid::regclass, conname, contype, conkey, convalidated, connoinherit, conislocal, coninhcount, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid IN ('notes'::regclass, 'subnotes'::regclass)
SELECT attname, attnotnull FROM pg_attribute WHERE attrelid = 'subnotes'::regclass AND attnum > 0
SELECT column_name, is_nullable FROM information_schema.columns WHERE table_name = 'notes'
ALTER TABLE notes VALIDATE CONSTRAINT has_a -- fails
ALTER TABLE notes ALTER a SET NOT NULL -- fails
UPDATE notes SET a = 0 WHERE a IS NULL
ALTER TABLE notes VALIDATE CONSTRAINT has_a
ALTER TABLE notes ALTER a SET NOT NULL, ALTER b DROP NOT NULL, DROP CONSTRAINT notes_c_not_null
INSERT INTO notes VALUES (1, NULL, NULL)
SELECT conrelid::regclass, conname, convalidated FROM pg_constraint WHERE conrelid IN ('notes'::regclass, 'subnotes'::regclass)
-- Partitioned tables.
CREATE TABLE sales (maker int, day int) PARTITION BY LIST (day)
CREATE TABLE first_sales PARTITION OF sales DEFAULT
INSERT INTO sales VALUES (7, NULL)
ALTER TABLE sales ADD CONSTRAINT sold FOREIGN KEY (maker) REFERENCES makers NOT VALID, ADD CONSTRAINT dated NOT NULL day NOT VALID
INSERT INTO sales VALUES (7, 1) -- fails
INSERT INTO first_sales VALUES (NULL, NULL) -- fails
ALTER TABLE sales VALIDATE CONSTRAINT sold -- fails
SELECT conrelid::regclass, conname, contype, convalidated FROM pg_constraint WHERE conname IN ('sold', 'dated')
ALTER TABLE first_sales ALTER day DROP NOT NULL -- fails
ALTER TABLE first_sales ADD NOT NULL maker NOT VALID
ALTER TABLE first_sales ALTER maker DROP NOT NULL
INSERT INTO sales VALUES (NULL, 1)
ALTER TABLE sales DETACH PARTITION first_sales
SELECT conname, convalidated FROM pg_constraint WHERE conrelid = 'first_sales'::regclass
-- A child keeps what its parent demands, and a validated NOT NULL is like any other.
ALTER TABLE notes ADD CONSTRAINT has_b NOT NULL b NOT VALID
ALTER TABLE subnotes ALTER b DROP NOT NULL -- fails
ALTER TABLE first_sales VALIDATE CONSTRAINT dated -- fails
DELETE FROM first_sales
ALTER TABLE first_sales VALIDATE CONSTRAINT dated
ALTER TABLE first_sales ALTER day ADD GENERATED ALWAYS AS IDENTITY
CREATE TABLE shops (id int PRIMARY KEY)
ALTER TABLE notes ADD FOREIGN KEY (a) REFERENCES shops NOT ENFORCED
TRUNCATE shops
