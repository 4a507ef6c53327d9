# What schema files and migrations say of roles works for the built-in superuser.
CREATE TABLE owned (id int PRIMARY KEY, body text);
----
CREATE TABLE

GRANT SELECT, INSERT ON owned TO apus; GRANT ALL ON ALL TABLES IN SCHEMA public TO PUBLIC; GRANT USAGE ON SCHEMA public TO CURRENT_USER; GRANT ALL ON DATABASE apus TO apus;
----
GRANT
GRANT
GRANT
GRANT

ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT SELECT ON TABLES TO apus;
----
ALTER DEFAULT PRIVILEGES

GRANT SELECT ON owned TO somebody;
----
ERROR: 42704: role "somebody" does not exist

GRANT SELECT ON nothing TO apus;
----
ERROR: 42P01: relation "nothing" does not exist
POSITION: 17

REVOKE ALL ON SCHEMA public FROM PUBLIC;
----
REVOKE

CREATE ROLE somebody LOGIN;
----
CREATE ROLE

CREATE USER somebody PASSWORD 'x';
----
ERROR: 42710: role "somebody" already exists

DROP ROLE IF EXISTS somebody;
----
DROP ROLE

DROP ROLE somebody;
----
ERROR: 42704: role "somebody" does not exist

DROP ROLE apus;
----
ERROR: 55006: current user cannot be dropped

SET ROLE apus; SET ROLE NONE; RESET ROLE; SHOW role; SET SESSION AUTHORIZATION DEFAULT; SET SESSION AUTHORIZATION apus;
----
SET
SET
RESET
role:text
none
SHOW
SET
SET

SET ROLE somebody;
----
ERROR: 22023: role "somebody" does not exist

ALTER ROLE apus SET search_path = public;
----
ALTER ROLE

# Upkeep by hand has nothing to do.
REINDEX TABLE owned;
----
REINDEX

REINDEX INDEX CONCURRENTLY owned_pkey;
----
REINDEX

REINDEX INDEX owned;
----
ERROR: 42809: "owned" is not an index

REINDEX TABLE nothing;
----
ERROR: 42P01: relation "nothing" does not exist
POSITION: 15

CHECKPOINT; COMMENT ON EXTENSION plpgsql IS 'PL/pgSQL procedural language';
----
CHECKPOINT
NOTICE: 00000: the comment on extension "plpgsql" stays as it is
COMMENT

# How PostgreSQL is to use its pages, as dumps say it.
ALTER TABLE ONLY owned ALTER COLUMN body SET STATISTICS 100; ALTER TABLE ONLY owned ALTER COLUMN body SET STORAGE EXTERNAL; ALTER TABLE owned SET (fillfactor = 70, autovacuum_enabled = false), SET LOGGED; ALTER TABLE owned CLUSTER ON owned_pkey;
----
ALTER TABLE
ALTER TABLE
ALTER TABLE
ALTER TABLE

ALTER TABLE owned SET (parallel_workers = 4);
----
ALTER TABLE

ALTER TABLE owned ENABLE ROW LEVEL SECURITY;
----
ALTER TABLE

# A conflict on a constraint reads the key, also through a view. PostgreSQL finds no constraints there.
CREATE ROLE blind_owner; CREATE TABLE keyed (a int PRIMARY KEY, b text); CREATE VIEW of_keyed AS SELECT * FROM keyed; REVOKE ALL ON keyed FROM PUBLIC; GRANT INSERT, UPDATE ON keyed TO blind_owner; ALTER VIEW of_keyed OWNER TO blind_owner;
----
CREATE ROLE
CREATE TABLE
CREATE VIEW
REVOKE
GRANT
ALTER VIEW

INSERT INTO of_keyed VALUES (1) ON CONFLICT ON CONSTRAINT keyed_pkey DO UPDATE SET b = 'y';
----
ERROR: 42501: permission denied for table keyed
