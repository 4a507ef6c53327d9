-- changes: a long offset skips keys
SELECT * FROM parcels ORDER BY receiver, id LIMIT 3 OFFSET 400
----
limit (3)::bigint, (400)::bigint
  sort parcels.receiver, parcels.id
    scan parcels
=>
single apply parcels.id
  limit (3)::bigint, (400)::bigint
    sort parcels.receiver, parcels.id
      scan parcels
  scan parcels (parcels.id = ANY (ARRAY[$1]))

-- keeps: a short offset
SELECT * FROM parcels ORDER BY receiver, id LIMIT 3 OFFSET 20
----
limit (3)::bigint, (20)::bigint
  sort parcels.receiver, parcels.id
    scan parcels

-- keeps: the query reads only keys
SELECT id, receiver FROM parcels ORDER BY receiver, id LIMIT 3 OFFSET 400
----
limit (3)::bigint, (400)::bigint
  sort parcels.receiver, parcels.id
    scan parcels

