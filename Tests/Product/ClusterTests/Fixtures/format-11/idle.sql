-- What the one node of `idle.tar.xz` ran before it was killed. The tablets of `idle` log nothing after the GRANT.
CREATE ROLE reader;
CREATE TABLE idle (id int PRIMARY KEY) SPLIT INTO 2 TABLETS;
CREATE TABLE busy (id int PRIMARY KEY);
INSERT INTO idle SELECT generate_series(1, 10);
SELECT pg_sleep(5);
GRANT SELECT ON idle TO reader;
INSERT INTO busy SELECT generate_series(1, 10);
