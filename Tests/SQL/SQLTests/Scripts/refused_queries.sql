# Queries that PostgreSQL answers and Apus refuses.
SELECT (SELECT sum((SELECT o.x))) FROM generate_series(1, 3) o(x)
----
ERROR: 0A000: a subquery in an aggregate of an outer query is not supported
POSITION: 16
HINT: Call the aggregate in the query whose columns it reads.

SELECT DISTINCT ON (x) x, generate_series(1, 2) FROM generate_series(1, 3) o(x) ORDER BY x
----
ERROR: 0A000: DISTINCT ON with a set-returning function outside of ORDER BY is not supported
POSITION: 21
HINT: Put DISTINCT ON into a subquery, and call the function in the query around it.

