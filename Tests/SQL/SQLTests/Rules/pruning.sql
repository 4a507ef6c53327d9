-- changes: a left join with one partner at most, which nothing reads
SELECT p.id FROM parcels p LEFT JOIN users u ON u.id = p.sender WHERE p.id < 9
----
left join (u.id = p.sender)
  scan parcels (p.id < 9)
  scan users
=>
scan parcels (p.id < 9)

-- changes: an aggregate and a subquery that nothing reads
SELECT sender FROM (SELECT sender, sum(weight), (SELECT name FROM users WHERE id = sender) FROM parcels GROUP BY 1) s
----
single apply parcels.sender
  group parcels.sender, parcels.weight -> v1
    scan parcels
  scan users (users.id = $1)
=>
group parcels.sender
  scan parcels

-- keeps: a left join that may repeat rows
SELECT u.id FROM users u LEFT JOIN parcels p ON p.receiver = u.id WHERE u.id < 3
----
left join (p.receiver = u.id)
  scan users (u.id < 3)
  scan parcels

-- keeps: an inner join drops rows
SELECT p.id FROM parcels p JOIN users u ON u.id = p.weight WHERE p.id < 60
----
inner join (u.id = p.weight)
  scan parcels (p.id < 60)
  scan users

-- keeps: a volatile value has effects
SELECT id FROM (SELECT id, random() FROM users) u
----
compute random() -> v1
  scan users

