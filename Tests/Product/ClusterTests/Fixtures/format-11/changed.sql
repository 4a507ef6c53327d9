-- Between the full backup and the first increment. An orderly stop follows, so this is in the stores too.

CREATE DATABASE trial TEMPLATE apus;
UPDATE shared SET body = 'origin' WHERE id = 1;
DELETE FROM shared WHERE id = 2;
UPDATE documents SET body = jsonb_set(body, '{size,wing}', '96') WHERE id = 2;
DELETE FROM documents WHERE id = 199;
TRUNCATE emptied;
INSERT INTO emptied VALUES (2);
DROP TABLE dropped;
ALTER TABLE names ATTACH PARTITION names_c FOR VALUES IN ('c');
ALTER TABLE names DETACH PARTITION names_a;

\c trial
UPDATE shared SET body = 'branch' WHERE id = 3;
DELETE FROM shared WHERE id > 98;
DROP TABLE bookings;
