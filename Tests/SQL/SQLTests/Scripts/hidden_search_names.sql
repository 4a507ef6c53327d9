# The bare name of a built-in configuration is refused in texts, while the search path leads to a user's namesake.
CREATE TEXT SEARCH CONFIGURATION english (COPY = simple); CREATE TYPE setup AS (config regconfig); CREATE VIEW stemmed AS SELECT to_tsvector('english', 'cats') AS one, to_tsvector(('{english}'::regconfig[])[1], 'dogs') AS listed;
----
CREATE TEXT SEARCH CONFIGURATION
CREATE TYPE
CREATE VIEW

SELECT to_tsvector(('(english)'::setup).config, 'cats');
----
to_tsvector:tsvector
'cat':1
SELECT 1

SET search_path = public, pg_catalog;
----
SET

SELECT '(english)'::setup;
----
ERROR: 0A000: the name "english" here, while the search path hides the built-in text search object, is not supported
POSITION: 8
HINT: Write the name with its schema.

SELECT * FROM json_populate_record(NULL::setup, '{"config": "English"}');
----
ERROR: 0A000: the name "english" here, while the search path hides the built-in text search object, is not supported
HINT: Write the name with its schema.

SELECT jsonb_populate_record(NULL::setup, jsonb_build_object('config', name)) FROM unnest('{english}'::text[]) name;
----
ERROR: 0A000: the name "english" here, while the search path hides the built-in text search object, is not supported
HINT: Write the name with its schema.

SELECT '{german,english}'::regconfig[];
----
ERROR: 0A000: the name "english" here, while the search path hides the built-in text search object, is not supported
POSITION: 8
HINT: Write the name with its schema.

SELECT '(german)'::setup, '(pg_catalog.english)'::setup, '(public.english)'::setup;
----
setup:record|setup:record|setup:record
(german)|(pg_catalog.english)|(public.english)
SELECT 1

# A view keeps what its names stood for.
SELECT * FROM stemmed;
----
one:tsvector|listed:tsvector
'cat':1|'dog':1
SELECT 1

