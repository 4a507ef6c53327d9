-- changes: a limit in the order of the window
SELECT id, sum(weight) OVER (ORDER BY id ROWS UNBOUNDED PRECEDING) FROM parcels ORDER BY id LIMIT 3
----
limit (3)::bigint
  sort parcels.id
    window parcels.id, parcels.weight -> v1
      scan parcels
=>
limit (3)::bigint
  sort parcels.id
    window parcels.id, parcels.weight -> v1
      limit (3)::bigint
        sort v2
          compute parcels.id -> v2
            scan parcels

-- changes: a bound on a rank
SELECT * FROM (SELECT id, rank() OVER (ORDER BY weight) n FROM parcels) p WHERE n <= 3
----
filter (v1 <= 3)
  window parcels.weight -> v1
    scan parcels
=>
filter (v1 <= 3)
  window parcels.weight -> v1
    limit CASE WHEN ('0'::bigint < (3)::bigint) THEN (3)::bigint ELSE '0'::bigint END
      sort v2
        compute parcels.weight -> v2
          scan parcels

-- keeps: a window over all rows
SELECT id, count(*) OVER () FROM parcels ORDER BY id LIMIT 3
----
limit (3)::bigint
  sort parcels.id
    window -> v1
      scan parcels

-- keeps: a limit in another order
SELECT id, row_number() OVER (ORDER BY id) FROM parcels ORDER BY weight, id LIMIT 3
----
limit (3)::bigint
  sort parcels.weight, parcels.id
    window parcels.id -> v1
      scan parcels

-- keeps: a rank within partitions
SELECT * FROM (SELECT id, rank() OVER (PARTITION BY sender ORDER BY id) n FROM parcels) p WHERE n <= 1
----
filter (v1 <= 1)
  window parcels.sender, parcels.id -> v1
    scan parcels

