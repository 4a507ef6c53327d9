-- changes: to both sides of a join, by an equality
SELECT * FROM users u JOIN parcels p ON p.receiver = u.id WHERE u.id = 3
----
filter (u.id = 3)
  filter (p.receiver = u.id)
    inner join
      scan users
      scan parcels
=>
inner join (p.receiver = u.id)
  scan users (u.id = 3)
  scan parcels (p.receiver = 3)

-- changes: a condition that rejects NULLs makes an inner join
SELECT * FROM users u LEFT JOIN parcels p ON p.receiver = u.id WHERE p.weight = 3
----
filter (p.weight = 3)
  left join (p.receiver = u.id)
    scan users
    scan parcels
=>
inner join (p.receiver = u.id)
  scan users
  scan parcels (p.weight = 3)

-- changes: one that takes only the rows without a partner makes an anti join
SELECT u.id FROM users u LEFT JOIN parcels p ON p.receiver = u.id WHERE p.id IS NULL
----
filter (p.id IS NULL)
  left join (p.receiver = u.id)
    scan users
    scan parcels
=>
compute NULL::integer, NULL::integer, NULL::integer, NULL::integer, NULL::text -> p.id, p.sender, p.receiver, p.weight, p.code
  anti join (p.receiver = u.id)
    scan users
    scan parcels

-- changes: through groups, by an expression
SELECT * FROM (SELECT weight / 10 AS band, count(*) FROM parcels GROUP BY 1) b WHERE band = 2
----
filter (v1 = 2)
  group (parcels.weight / 10) -> v1, v2
    scan parcels
=>
group (parcels.weight / 10) -> v1, v2
  scan parcels ((parcels.weight / 10) = 2)

-- changes: through a window, by an expression
SELECT * FROM (SELECT id, weight / 10 AS band, rank() OVER (PARTITION BY weight / 10 ORDER BY id) FROM parcels) b WHERE band = 2
----
filter ((parcels.weight / 10) = 2)
  window (parcels.weight / 10), parcels.id -> v1
    scan parcels
=>
window (parcels.weight / 10), parcels.id -> v1
  scan parcels ((parcels.weight / 10) = 2)

-- changes: through DISTINCT ON, by an expression
SELECT * FROM (SELECT DISTINCT ON (weight / 10) id, weight FROM parcels ORDER BY weight / 10, id) b WHERE weight / 10 = 2
----
filter ((parcels.weight / 10) = 2)
  unique v1
    sort v1, parcels.id
      compute (parcels.weight / 10) -> v1
        scan parcels
=>
unique v1
  sort v1, parcels.id
    compute (parcels.weight / 10) -> v1
      scan parcels ((parcels.weight / 10) = 2)

-- changes: a condition that may fail passes a barrier only behind its test
SELECT id FROM heavy WHERE code::int < 200
----
filter ((parcels.code)::integer < 200)
  barrier
    filter (parcels.weight > 90)
      scan parcels
=>
barrier
  scan parcels (parcels.weight > 90), CASE WHEN (parcels.weight > 90) THEN ((parcels.code)::integer < 200) ELSE false END

-- keeps: a window sees the rows that another expression of its column rejects
SELECT * FROM (SELECT id, weight, rank() OVER (PARTITION BY weight / 10 ORDER BY id) FROM parcels) b WHERE weight / 20 = 2 AND id < weight
----
filter ((parcels.weight / 20) = 2), (parcels.id < parcels.weight)
  window (parcels.weight / 10), parcels.id -> v1
    scan parcels

-- keeps: so does DISTINCT ON
SELECT * FROM (SELECT DISTINCT ON (weight / 10) id, weight FROM parcels ORDER BY weight / 10, id) b WHERE weight = 21
----
filter (parcels.weight = 21)
  unique v1
    sort v1, parcels.id
      compute (parcels.weight / 10) -> v1
        scan parcels

-- keeps: equal numbers may have different texts
SELECT * FROM (SELECT id, weight * 0.1 AS share, count(*) OVER (PARTITION BY weight * 0.1) FROM parcels) b WHERE share::text = '1.0'
----
filter ((((parcels.weight)::numeric * 0.1))::text = '1.0'::text)
  window ((parcels.weight)::numeric * 0.1) -> v1
    scan parcels

-- keeps: a limit counts all rows
SELECT * FROM (SELECT * FROM parcels ORDER BY id LIMIT 5) p WHERE sender = 2
----
filter (parcels.sender = 2)
  limit (5)::bigint
    sort parcels.id
      scan parcels

-- keeps: a condition that NULLs may pass stays above an outer join
SELECT u.id FROM users u LEFT JOIN parcels p ON p.id = u.id * 20 WHERE coalesce(p.weight, 0) = 0
----
filter (COALESCE(p.weight, 0) = 0)
  left join (p.id = (u.id * 20))
    scan users
    scan parcels

