-- This session, on node 1, is still in its transaction when the nodes are killed.
BEGIN;
CREATE TABLE never_committed (id int PRIMARY KEY);
DELETE FROM tenants WHERE id = 1;

-- Node 2 acknowledges a commit, and does not resolve it. Node 3 only prepares one, which binds it all the same.
\if :is_apus
  \setenv STEP 1
\endif
\! psql -X -q -p $((PGPORT + ${STEP:-0})) -c 'BEGIN' -c 'UPDATE accounts SET balance = balance - 7 WHERE id = 20' -c 'UPDATE accounts SET balance = balance + 7 WHERE id = 120' -c 'COMMIT'
\! psql -X -q -p $((PGPORT + 2 * ${STEP:-0})) -c 'BEGIN' -c 'UPDATE accounts SET balance = balance - 50 WHERE id = 30' -c 'UPDATE accounts SET balance = balance + 50 WHERE id = 130' -c 'COMMIT'
\if :is_apus
  \! kill -KILL $NODE_PROCESSES
\endif
