-- 'now' is the start of the transaction, also where a statement has the text or the shape of an earlier one.
CREATE TABLE moments (id int PRIMARY KEY, at timestamptz, local timestamp, clock time, span tstzrange)
INSERT INTO moments VALUES (1, 'now', 'now', 'now', '[now,)') RETURNING at = now(), local = localtimestamp, clock = localtime, lower(span) = now()
INSERT INTO moments VALUES (2, 'now', 'now', 'now', '[now,)') RETURNING at = now(), local = localtimestamp, clock = localtime, lower(span) = now()
INSERT INTO moments VALUES (3, 'now', 'now', 'now', '[now,)') RETURNING at = now(), local = localtimestamp, clock = localtime, lower(span) = now()
INSERT INTO moments VALUES (4, 'now', 'now', 'now', '[now,)') RETURNING at = now(), local = localtimestamp, clock = localtime, lower(span) = now()
UPDATE moments SET at = 'now' WHERE id = 1 RETURNING at = now()
UPDATE moments SET at = 'now' WHERE id = 2 RETURNING at = now()
UPDATE moments SET at = 'now' WHERE id = 3 RETURNING at = now()
SELECT lower('{[now,)}'::tstzmultirange) = now()
SELECT lower('{[now,)}'::tstzmultirange) = now()
SELECT lower('{[now,)}'::tstzmultirange) = now(), ('{now}'::timestamptz[])[1] = now(), 'now'::text::timestamptz = now(), 'now'::timetz = current_time, ('(1,now,,,)'::moments).at = now()
SELECT lower('{[now,)}'::tstzmultirange) = now(), ('{now}'::timestamptz[])[1] = now(), 'now'::text::timestamptz = now(), 'now'::timetz = current_time, ('(1,now,,,)'::moments).at = now()
SELECT 'today'::date = current_date, 'tomorrow'::date - 'yesterday'::date
BEGIN
SELECT pg_sleep(0.01)
UPDATE moments SET at = 'now' WHERE id = 1 RETURNING at = now(), at < statement_timestamp()
CREATE ROLE short_lived VALID UNTIL 'now'
SELECT rolvaliduntil = now() FROM pg_roles WHERE rolname = 'short_lived'
ROLLBACK
