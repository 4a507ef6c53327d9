-- The last moments of the second run. This session, on node 1, is still in its transaction when the nodes are killed.
CREATE TEMPORARY TABLE of_the_session (id int);
INSERT INTO of_the_session VALUES (1);
BEGIN;
CREATE TABLE never_committed (id int PRIMARY KEY);
CREATE TRIGGER never_committed BEFORE INSERT ON emptied FOR EACH ROW EXECUTE FUNCTION skip_row();
DELETE FROM parents WHERE id = 1;
INSERT INTO documents (id, body) VALUES (12, '{"tags": ["air"]}');
INSERT INTO large SELECT g, to_jsonb(repeat('y', 20000)) FROM generate_series(101, 140) g;
INSERT INTO large SELECT g, to_jsonb(repeat('y', 20000)) FROM generate_series(141, 180) g;

\if :is_apus
  -- Node 3 prepares a commit and does not decide it.
  \! psql -X -q -p $((PGPORT + 2)) -v VERBOSITY=sqlstate -c 'BEGIN' -c "UPDATE accounts SET balance = balance - 50, history = history || '-50' WHERE id = 30" -c "UPDATE accounts SET balance = balance + 50, history = history || '50' WHERE id = 130" -c 'COMMIT'
  \setenv DECIDING 1
\endif
-- Node 2 decides a commit, acknowledges it, and does not resolve it.
\! psql -X -q -p $((PGPORT + ${DECIDING:-0})) -v VERBOSITY=sqlstate -c 'BEGIN' -c "UPDATE accounts SET balance = balance - 7, history = history || '-7' WHERE id = 20" -c "UPDATE accounts SET balance = balance + 7, history = history || '7' WHERE id = 120" -c 'COMMIT'
\if :is_apus
  \! kill -KILL $NODE_PROCESSES
\endif
