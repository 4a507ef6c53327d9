-- changes: behind the limit of its reader
SELECT * FROM (SELECT name, (SELECT count(*) FROM parcels WHERE receiver = u.id) FROM users u) v ORDER BY name LIMIT 2
----
limit (2)::bigint
  sort u.name
    single apply u.id
      scan users
      group -> v1
        scan parcels (parcels.receiver = $1)
=>
single apply u.id
  limit (2)::bigint
    sort u.name
      scan users
  group -> v1
    scan parcels (parcels.receiver = $1)

-- keeps: the order reads its value
SELECT * FROM (SELECT name, (SELECT count(*) FROM parcels WHERE receiver = u.id) n FROM users u) v ORDER BY n, name LIMIT 2
----
limit (2)::bigint
  sort v1, u.name
    single apply u.id
      scan users
      group -> v1
        scan parcels (parcels.receiver = $1)

-- keeps: the limit leaves most rows
SELECT * FROM (SELECT name, (SELECT count(*) FROM parcels WHERE receiver = u.id) FROM users u) v ORDER BY name LIMIT 40
----
limit (40)::bigint
  sort u.name
    single apply u.id
      scan users
      group -> v1
        scan parcels (parcels.receiver = $1)

