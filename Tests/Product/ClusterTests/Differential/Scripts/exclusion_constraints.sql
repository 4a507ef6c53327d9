CREATE TABLE bookings (id int PRIMARY KEY, room int, during tsrange, canceled bool DEFAULT false, EXCLUDE USING gist (int4range(room, room, '[]') WITH =, during WITH &&) WHERE (NOT canceled))
SELECT conname, contype, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'bookings'::regclass
INSERT INTO bookings VALUES (1, 1, '[2024-01-01, 2024-01-05)'), (2, 1, '[2024-01-05, 2024-01-06)'), (3, 2, '[2024-01-01,)'), (4, 1, 'empty'), (5, 1, 'empty'), (6, 1, NULL)
INSERT INTO bookings VALUES (7, 1, '[2024-01-04, 2024-01-05)') -- fails
INSERT INTO bookings VALUES (7, 2, '[2031-01-04, 2031-01-05)') -- fails
INSERT INTO bookings VALUES (7, 3, '[2024-01-01, 2024-01-03)'), (8, 3, '(, 2024-01-02)') -- fails
INSERT INTO bookings VALUES (7, 1, '[2024-01-04, 2024-01-05)', true)
UPDATE bookings SET canceled = false WHERE id = 7 -- fails
UPDATE bookings SET during = '[2024-01-02, 2024-01-04)' WHERE id = 1
UPDATE bookings SET canceled = false, id = 8 WHERE id = 7
INSERT INTO bookings VALUES (9, 1, '[2024-01-01, 2024-01-03)'), (10, 4, '[2024-01-01,)'), (11, 4, '[2025-01-01,)'), (1, 5, NULL), (12, 5, '(,)') ON CONFLICT DO NOTHING RETURNING id
INSERT INTO bookings VALUES (13, 5, '(,)') ON CONFLICT ON CONSTRAINT bookings_int4range_during_excl DO NOTHING
INSERT INTO bookings VALUES (13, 5, '(,)') ON CONFLICT ON CONSTRAINT bookings_int4range_during_excl DO UPDATE SET room = 6 -- fails
INSERT INTO bookings VALUES (13, 5, '(,)') ON CONFLICT (id) DO NOTHING -- fails
INSERT INTO bookings VALUES (12, 5, '(,)'), (1, 5, '(,)') ON CONFLICT ON CONSTRAINT bookings_int4range_during_excl DO NOTHING
INSERT INTO bookings VALUES (12, 77, '(,)') ON CONFLICT ON CONSTRAINT bookings_int4range_during_excl DO NOTHING -- fails
SELECT id FROM bookings WHERE during @> '2024-01-03'::timestamp AND NOT canceled
DROP INDEX bookings_int4range_during_excl -- fails
ALTER TABLE bookings ADD CONSTRAINT alone EXCLUDE USING gist (during WITH &&) -- fails
ALTER TABLE bookings ADD EXCLUDE USING gist (during WITH @>) -- fails
ALTER TABLE bookings DROP CONSTRAINT bookings_int4range_during_excl
INSERT INTO bookings VALUES (13, 5, '(,)')
-- Deferred, and added to rows that are there.
CREATE TABLE shifts (name text, hours int4range)
INSERT INTO shifts VALUES ('early', '[6,14)'), ('late', '[14,22)')
ALTER TABLE shifts ADD CONSTRAINT apart EXCLUDE USING gist (hours WITH &&) DEFERRABLE INITIALLY DEFERRED, ADD EXCLUDE (name WITH =)
SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'shifts'::regclass
BEGIN
UPDATE shifts SET hours = '[6,15)' WHERE name = 'early'
UPDATE shifts SET hours = '[15,22)' WHERE name = 'late'
COMMIT
BEGIN
INSERT INTO shifts VALUES ('night', '[21,30)')
COMMIT -- fails
INSERT INTO shifts VALUES ('late', '[40,41)') -- fails
SELECT * FROM shifts
