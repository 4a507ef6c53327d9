-- Foreign keys with PERIOD.
CREATE TABLE rates (item int4range, valid daterange, price int, PRIMARY KEY (item, valid WITHOUT OVERLAPS))
CREATE TABLE offers (id int PRIMARY KEY, item int4range, valid daterange, FOREIGN KEY (item, PERIOD valid) REFERENCES rates)
INSERT INTO rates VALUES ('[1,2)', '[2020-01-01,2020-02-01)', 1), ('[1,2)', '[2020-02-01,2020-03-01)', 2), ('[1,2)', '[2020-04-01,)', 3), ('[2,3)', '(,)', 4)
INSERT INTO offers VALUES (1, '[1,2)', '[2020-01-15,2020-02-15)'), (2, '[1,2)', '[2021-01-01,)'), (3, '[2,3)', '(,)'), (4, NULL, '(,)'), (5, '[9,10)', NULL)
INSERT INTO offers VALUES (6, '[1,2)', '[2020-02-15,2020-04-15)') -- fails
INSERT INTO offers VALUES (6, '[3,4)', '[2020-01-15,2020-01-16)') -- fails
INSERT INTO offers VALUES (6, '[1,2)', 'empty') -- fails
UPDATE offers SET valid = '[2019-12-31,2020-02-15)' WHERE id = 1 -- fails
UPDATE offers SET id = 7, valid = '[2020-01-01,2020-03-01)' WHERE id = 1
DELETE FROM rates WHERE price = 2 -- fails
UPDATE rates SET valid = '[2020-02-02,2020-03-01)' WHERE price = 2 -- fails
UPDATE rates SET item = '[5,6)' WHERE price = 4 -- fails
UPDATE rates SET valid = '[2021-01-01,)' WHERE price = 3
UPDATE rates SET valid = '[2020-02-01,2020-06-01)' WHERE price = 2
WITH cut AS (UPDATE rates SET valid = '[2020-01-01,2020-01-10)' WHERE price = 1 RETURNING item) INSERT INTO rates SELECT item, '[2020-01-10,2020-02-01)', 5 FROM cut
TRUNCATE rates -- fails
ALTER TABLE offers ALTER CONSTRAINT offers_item_valid_fkey DEFERRABLE INITIALLY DEFERRED
DO $$BEGIN DELETE FROM rates WHERE price = 4; INSERT INTO rates VALUES ('[2,3)', '(,2000-01-01)', 6), ('[2,3)', '[2000-01-01,)', 7); END$$
DO $$BEGIN DELETE FROM rates WHERE price = 7; INSERT INTO rates VALUES ('[2,3)', '[2000-01-02,)', 8); END$$ -- fails
DO $$BEGIN INSERT INTO offers VALUES (8, '[7,8)', '(,)'); DELETE FROM offers WHERE id = 8; END$$
DO $$BEGIN INSERT INTO offers VALUES (8, '[7,8)', '(,)'); UPDATE offers SET id = 9 WHERE id = 8; END$$ -- fails
SELECT * FROM rates
SELECT * FROM offers
SELECT conname, contype, conperiod, confkey, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'offers'::regclass
ALTER TABLE offers DROP CONSTRAINT offers_item_valid_fkey
INSERT INTO offers VALUES (10, '[1,2)', '[2020-05-01,2020-07-01)')
ALTER TABLE offers ADD FOREIGN KEY (item, PERIOD valid) REFERENCES periods.rates (item, PERIOD valid) -- fails
DO $$BEGIN ALTER TABLE offers ADD FOREIGN KEY (item, PERIOD valid) REFERENCES rates; END$$ -- fails
ALTER TABLE offers ADD CONSTRAINT rated FOREIGN KEY (item, PERIOD valid) REFERENCES rates NOT VALID
DELETE FROM offers WHERE id = 10
ALTER TABLE offers VALIDATE CONSTRAINT rated
ALTER TABLE offers ADD FOREIGN KEY (item, valid) REFERENCES rates -- fails
ALTER TABLE offers ADD FOREIGN KEY (item, PERIOD valid) REFERENCES rates (item, valid) -- fails
ALTER TABLE offers ADD FOREIGN KEY (item, PERIOD valid) REFERENCES rates ON DELETE CASCADE -- fails
ALTER TABLE offers ADD FOREIGN KEY (item, PERIOD valid) REFERENCES rates MATCH FULL -- fails
ALTER TABLE rates DROP CONSTRAINT rates_pkey -- fails
-- Multiranges, partitions, and a key of another type.
CREATE EXTENSION btree_gist
CREATE TABLE shifts (who int8, at int4multirange, PRIMARY KEY (who, at WITHOUT OVERLAPS)) PARTITION BY LIST (who)
CREATE TABLE shifts_1 PARTITION OF shifts FOR VALUES IN (1)
CREATE TABLE shifts_2 (at int4multirange NOT NULL, who int8 NOT NULL, PRIMARY KEY (who, at WITHOUT OVERLAPS))
ALTER TABLE shifts ATTACH PARTITION shifts_2 FOR VALUES IN (2, 3)
INSERT INTO shifts VALUES (1, '{[1,3),[7,9)}'), (1, '{[3,7)}'), (2, '{[1,9)}'), (3, '{[1,9)}')
INSERT INTO shifts VALUES (1, '{[-5,0),[8,20)}') -- fails
INSERT INTO shifts VALUES (1, '{}') -- fails
UPDATE shifts SET who = 1 WHERE who = 2 -- fails
INSERT INTO shifts VALUES (2, '{[8,10)}'), (2, '{[9,10)}') ON CONFLICT DO NOTHING
SELECT who, at FROM shifts WHERE at && int4range(2, 4)
CREATE TABLE tasks (who int, at int4multirange, FOREIGN KEY (who, PERIOD at) REFERENCES shifts)
INSERT INTO tasks VALUES (1, '{[2,4),[6,8)}'), (3, '{[1,2)}')
INSERT INTO tasks VALUES (1, '{[2,4),[6,10)}') -- fails
INSERT INTO tasks VALUES (4, '{[2,4)}') -- fails
UPDATE shifts SET at = '{[3,4),[6,7)}' WHERE at = '{[3,7)}' AND who = 1
DELETE FROM shifts WHERE who = 3 -- fails
ALTER TABLE shifts DETACH PARTITION shifts_2 -- fails
DELETE FROM tasks WHERE who = 3
ALTER TABLE shifts DETACH PARTITION shifts_2
INSERT INTO shifts_2 (who, at) VALUES (2, '{[2,3)}') -- fails
ALTER TABLE shifts_1 ADD CONSTRAINT apart EXCLUDE USING gist (at WITH &&)
ALTER TABLE shifts ADD EXCLUDE USING gist (at WITH &&) -- fails
ALTER TABLE shifts ADD EXCLUDE USING gist (who WITH =, at WITH &&)
SELECT conrelid::regclass, conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid::regclass::text LIKE 'shifts%' AND contype <> 'n'
-- No partition escapes a constraint of its table.
CREATE TABLE shifts_5 (who int8 NOT NULL, at int4multirange NOT NULL)
INSERT INTO shifts_5 VALUES (5, '{[1,5)}'), (5, '{[4,6)}')
ALTER TABLE shifts ATTACH PARTITION shifts_5 FOR VALUES IN (5) -- fails
CREATE TABLE halls (id int, at int4range, floor int, PRIMARY KEY (id, at WITHOUT OVERLAPS)) PARTITION BY LIST (id)
CREATE TABLE halls_1 PARTITION OF halls FOR VALUES IN (1) PARTITION BY LIST (floor) -- fails
