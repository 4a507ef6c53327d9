-- The options of COPY that PostgreSQL 16 to 18 add. psql prints the same for both servers.
\set VERBOSITY terse
CREATE DOMAIN small AS int CHECK (VALUE < 10);
CREATE TEMP TABLE loaded (id int PRIMARY KEY, size small DEFAULT 7, note text DEFAULT 'none', made date);
COPY loaded FROM stdin (FORMAT csv, DEFAULT '?', HEADER MATCH);
id,size,note,made
1,?,?,
2,2,"?",2020-01-02
3,,?,
\.
COPY loaded FROM stdin (ON_ERROR ignore, LOG_VERBOSITY verbose);
4	x	a	\N
5	5	b	2020-02-30
6	11	c	\N
7	7	d	2020-02-29
\.
COPY loaded FROM stdin (ON_ERROR ignore, LOG_VERBOSITY silent);
x	1	a	\N
\.
COPY loaded FROM stdin (ON_ERROR ignore, REJECT_LIMIT 1);
8	8	a	\N
x	1	a	\N
y	1	a	\N
\.
COPY loaded FROM stdin (ON_ERROR ignore);
9	9	a	\N
1	1	a	\N
\.
COPY loaded FROM stdin (ON_ERROR ignore);
10	1
\.
COPY loaded FROM stdin (FORMAT csv, FORCE_NULL *);
11,"","",""
\.
COPY loaded (id, note) FROM stdin (FORMAT csv, FORCE_NOT_NULL *);
12,
\.
COPY loaded (id, note) FROM stdin (DEFAULT 'note', HEADER MATCH);
id	note
13	note
\.
\copy loaded (note) FROM PROGRAM 'echo "\."' CSV
COPY (SELECT * FROM loaded ORDER BY id) TO stdout;
COPY loaded TO stdout (ON_ERROR ignore);
COPY loaded TO stdout (DEFAULT '?');
DROP DOMAIN small CASCADE;
