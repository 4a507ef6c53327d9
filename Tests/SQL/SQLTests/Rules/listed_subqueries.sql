-- changes: IN under OR
SELECT id FROM parcels WHERE receiver IN (SELECT id FROM users WHERE town = 2) OR weight = 7
----
filter (v1 OR (parcels.weight = 7))
  quantified join (parcels.receiver = users.id) -> v1
    scan parcels
    scan users (users.town = 2)
=>
initPlan CASE WHEN (cardinality(v2) <= 2000) THEN v2 ELSE NULL END
  array join users.id -> v2
    values
    limit '2001'::bigint
      scan users (users.town = 2)
  filter CASE WHEN ($1 IS NULL) THEN true ELSE ((parcels.receiver = ANY ($1)) OR (parcels.weight = 7)) END, (($1 IS NOT NULL) OR (v1 OR (parcels.weight = 7)))
    compute CASE WHEN ($1 IS NULL) THEN v3 ELSE (parcels.receiver = ANY ($1)) END -> v1
      quantified join (parcels.receiver = users.id) -> v3
        scan parcels
        scan users (users.town = 2), ($1 IS NULL)

-- changes: NOT IN, whose list has a NULL
SELECT id FROM parcels WHERE receiver NOT IN (SELECT town FROM users WHERE id < 12)
----
filter (NOT v1)
  quantified join (parcels.receiver = users.town) -> v1
    scan parcels
    scan users (users.id < 12)
=>
initPlan CASE WHEN (cardinality(v2) <= 2000) THEN v2 ELSE NULL END
  array join users.town -> v2
    values
    limit '2001'::bigint
      scan users (users.id < 12)
  filter CASE WHEN ($1 IS NULL) THEN true ELSE (NOT (parcels.receiver = ANY ($1))) END, (($1 IS NOT NULL) OR (NOT v1))
    compute CASE WHEN ($1 IS NULL) THEN v3 ELSE (parcels.receiver = ANY ($1)) END -> v1
      quantified join (parcels.receiver = users.town) -> v3
        scan parcels
        scan users (users.id < 12), ($1 IS NULL)

-- changes: EXISTS under OR is never NULL
SELECT id FROM parcels p WHERE weight = 8 AND sender = 1 OR NOT EXISTS (SELECT FROM users u WHERE u.town = p.receiver)
----
filter (((p.weight = 8) AND (p.sender = 1)) OR (NOT v1))
  exists apply p.receiver, (((p.weight = 8) AND (p.sender = 1)) IS NOT TRUE) -> v1
    scan parcels
    scan users (u.town = $1)
=>
initPlan CASE WHEN (cardinality(v2) <= 2000) THEN v2 ELSE NULL END
  array join u.town -> v2
    values
    limit '2001'::bigint
      scan users
  filter CASE WHEN ($2 IS NULL) THEN true ELSE (((p.weight = 8) AND (p.sender = 1)) OR ((p.receiver = ANY ($2)) IS NOT TRUE)) END, (($2 IS NOT NULL) OR (((p.weight = 8) AND (p.sender = 1)) OR (NOT v1)))
    compute CASE WHEN ($2 IS NULL) THEN v3 ELSE ((p.receiver = ANY ($2)) IS TRUE) END -> v1
      exists apply p.receiver, (((p.weight = 8) AND (p.sender = 1)) IS NOT TRUE) -> v3
        scan parcels
        scan users (u.town = $1), ($2 IS NULL)

-- changes: two subqueries of one condition
SELECT id FROM parcels WHERE receiver IN (SELECT id FROM users WHERE town = 2) OR weight IN (SELECT id FROM users WHERE town = 3)
----
filter (v1 OR v2)
  quantified join (v1 IS NOT TRUE), (parcels.weight = users.id) -> v2
    quantified join (parcels.receiver = users.id) -> v1
      scan parcels
      scan users (users.town = 2)
    scan users (users.town = 3)
=>
initPlan CASE WHEN (cardinality(v3) <= 2000) THEN v3 ELSE NULL END, CASE WHEN (cardinality(v4) <= 2000) THEN v4 ELSE NULL END
  array join users.id -> v3
    values
    limit '2001'::bigint
      scan users (users.town = 2)
  array join users.id -> v4
    values
    limit '2001'::bigint
      scan users (users.town = 3)
  filter CASE WHEN (($1 IS NULL) OR ($2 IS NULL)) THEN true ELSE ((parcels.receiver = ANY ($1)) OR (parcels.weight = ANY ($2))) END, ((NOT (($1 IS NULL) OR ($2 IS NULL))) OR (v1 OR v2))
    compute CASE WHEN ($2 IS NULL) THEN v6 ELSE (parcels.weight = ANY ($2)) END -> v2
      quantified join (v1 IS NOT TRUE), (parcels.weight = users.id) -> v6
        compute CASE WHEN ($1 IS NULL) THEN v5 ELSE (parcels.receiver = ANY ($1)) END -> v1
          quantified join (parcels.receiver = users.id) -> v5
            scan parcels
            scan users (users.town = 2), ($1 IS NULL)
        scan users (users.town = 3), ($2 IS NULL)

-- changes: only the filter right above the subquery tests its list
SELECT u.id FROM users u LEFT JOIN (SELECT * FROM (SELECT id, weight, receiver IN (SELECT id FROM users WHERE town = 2) AS is_near FROM parcels) p WHERE is_near OR weight = 7) p USING (id) WHERE is_near IS NULL
----
filter (v1 IS NULL)
  left join (u.id = parcels.id)
    scan users
    compute true -> v2
      filter (v1 OR (parcels.weight = 7))
        quantified join (parcels.receiver = users.id) -> v1
          scan parcels
          scan users (users.town = 2)
=>
initPlan CASE WHEN (cardinality(v3) <= 2000) THEN v3 ELSE NULL END
  array join users.id -> v3
    values
    limit '2001'::bigint
      scan users (users.town = 2)
  filter (v1 IS NULL)
    left join (u.id = parcels.id)
      scan users
      compute true -> v2
        filter CASE WHEN ($1 IS NULL) THEN true ELSE ((parcels.receiver = ANY ($1)) OR (parcels.weight = 7)) END, (($1 IS NOT NULL) OR (v1 OR (parcels.weight = 7)))
          compute CASE WHEN ($1 IS NULL) THEN v4 ELSE (parcels.receiver = ANY ($1)) END -> v1
            quantified join (parcels.receiver = users.id) -> v4
              scan parcels
              scan users (users.town = 2), ($1 IS NULL)

-- keeps: a long subquery
SELECT id FROM parcels WHERE id IN (SELECT weight FROM parcels) OR sender = 1
----
filter (v1 OR (parcels.sender = 1))
  quantified join (parcels.id = parcels.weight) -> v1
    scan parcels
    scan parcels

-- keeps: few outer rows
SELECT id FROM users WHERE id IN (SELECT town FROM users WHERE id = 4) OR name = 'u7'
----
filter (v1 OR (users.name = 'u7'::text))
  quantified join (users.id = users.town) -> v1
    scan users
    scan users (users.id = 4)

-- keeps: a subquery that may fail runs only if a row asks
SELECT id FROM parcels WHERE id > 0 OR receiver IN (SELECT 1 / (town - 2) FROM users)
----
filter ((parcels.id > 0) OR v2)
  quantified join ((parcels.id > 0) IS NOT TRUE), (parcels.receiver = v1) -> v2
    scan parcels
    compute (1 / (users.town - 2)) -> v1
      scan users

-- keeps: a subquery that reads more of the outer row
SELECT id FROM parcels p WHERE weight = 7 OR EXISTS (SELECT FROM users u WHERE u.id = p.receiver AND u.town < p.sender)
----
filter ((p.weight = 7) OR v1)
  exists apply p.receiver, p.sender, ((p.weight = 7) IS NOT TRUE) -> v1
    scan parcels
    scan users (u.id = $1), (u.town < $2)

