-- The last moments of the second run. This session, on node 1, is still in its transaction when the nodes are killed.
CREATE TEMPORARY TABLE of_the_session (id int);
INSERT INTO of_the_session VALUES (1);
BEGIN;
CREATE TABLE never_committed (id int PRIMARY KEY);
ALTER TABLE emptied ADD never_committed int;
INSERT INTO large SELECT g, repeat('y', 20000) FROM generate_series(101, 140) g;
INSERT INTO large SELECT g, repeat('y', 20000) FROM generate_series(141, 180) g;

-- Node 3 prepares a commit and does not decide it.
\! psql -X -q -p $((PGPORT + 2)) -v VERBOSITY=sqlstate -c 'BEGIN' -c 'UPDATE accounts SET balance = balance - 50 WHERE id = 30' -c 'UPDATE accounts SET balance = balance + 50 WHERE id = 130' -c 'COMMIT'
-- Node 2 decides a commit, acknowledges it, and does not resolve it.
\! psql -X -q -p $((PGPORT + 1)) -v VERBOSITY=sqlstate -c 'BEGIN' -c 'UPDATE accounts SET balance = balance - 7 WHERE id = 20' -c 'UPDATE accounts SET balance = balance + 7 WHERE id = 120' -c 'COMMIT'
\! kill -KILL $NODE_PROCESSES
