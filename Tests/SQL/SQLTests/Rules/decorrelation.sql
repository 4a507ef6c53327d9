-- changes: EXISTS becomes a semi join
SELECT id FROM users u WHERE EXISTS (SELECT FROM parcels p WHERE p.receiver = u.id AND p.weight = 3)
----
semi apply u.id
  scan users
  scan parcels (p.receiver = $1), (p.weight = 3)
=>
semi join (p.receiver = u.id)
  scan users
  scan parcels (p.weight = 3)

-- changes: NOT EXISTS becomes an anti join, without its limit
SELECT id FROM users u WHERE NOT EXISTS (SELECT FROM parcels p WHERE p.receiver = u.id LIMIT 1)
----
anti apply u.id
  scan users
  limit (1)::bigint
    scan parcels (p.receiver = $1)
=>
anti join (p.receiver = u.id)
  scan users
  scan parcels

-- changes: a semi join with one partner at most is an inner join
SELECT id FROM parcels WHERE sender IN (SELECT id FROM users WHERE town = 2)
----
semi join (parcels.sender = users.id)
  scan parcels
  scan users (users.town = 2)
=>
inner join (parcels.sender = users.id)
  scan parcels
  scan users (users.town = 2)

-- changes: LATERAL becomes a plain join
SELECT * FROM users u LEFT JOIN LATERAL (SELECT weight FROM parcels p WHERE p.id = u.id) l ON true
----
left apply u.id
  scan users
  compute true -> v1
    scan parcels (p.id = $2)
=>
left join (p.id = u.id)
  scan users
  compute true -> v1
    scan parcels

-- changes: an output that may fail moves above the join
SELECT * FROM users u LEFT JOIN LATERAL (SELECT coalesce(100 / weight, 0) FROM parcels p WHERE p.id - 1 = u.id * 2) l ON true WHERE u.id < 9
----
left apply u.id
  scan users (u.id < 9)
  compute COALESCE((100 / p.weight), 0), true -> v1, v2
    scan parcels ((p.id - 1) = ($2 * 2))
=>
compute CASE WHEN v3 THEN COALESCE((100 / p.weight), 0) ELSE NULL END, CASE WHEN v3 THEN true ELSE NULL END -> v1, v2
  left join ((p.id - 1) = (u.id * 2))
    scan users (u.id < 9)
    compute true -> v3
      scan parcels

-- keeps: the condition of the join reads that output
SELECT * FROM users u LEFT JOIN LATERAL (SELECT coalesce(100 / weight, 0) AS share FROM parcels p WHERE p.id = u.id) l ON share > u.town
----
left apply (v1 > u.town), u.id
  scan users
  compute COALESCE((100 / p.weight), 0), true -> v1, v2
    scan parcels (p.id = $2)

-- keeps: a limit counts the rows of each run
SELECT * FROM users u, LATERAL (SELECT id FROM parcels p WHERE p.receiver = u.id ORDER BY id LIMIT 2) l
----
inner apply u.id
  scan users
  limit (2)::bigint
    sort p.id
      scan parcels (p.receiver = $2)

-- keeps: a condition that may fail must not see the rows that no outer row asks for
SELECT id FROM users u WHERE id < 9 AND 1 IN (SELECT sender FROM parcels p WHERE p.id = u.id AND 100 / p.weight > 20)
----
semi apply u.id
  scan users (u.id < 9)
  scan parcels (p.id = $1), (1 = p.sender), ((100 / p.weight) > 20)

-- keeps: a scalar subquery checks for a second row
SELECT (SELECT name FROM users u WHERE u.id = p.sender) FROM parcels p WHERE id < 9
----
single apply p.sender
  scan parcels (p.id < 9)
  scan users (u.id = $1)

