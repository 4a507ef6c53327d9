-- changes: a value that may imply the predicate of an index
SELECT id FROM parcels WHERE sender = extract(year FROM now())::int * 0 + 1 AND weight = 7
----
scan parcels (parcels.sender = (((extract('year'::text, now()))::integer * 0) + 1)), (parcels.weight = 7)
=>
scan parcels (parcels.sender = (((extract('year'::text, now()))::integer * 0) + 1)), (parcels.weight = 7)

-- keeps: no index depends on the value
SELECT id FROM parcels WHERE receiver = extract(year FROM now())::int * 0 + 1
----
scan parcels (parcels.receiver = (((extract('year'::text, now()))::integer * 0) + 1))

-- keeps: a key finds one row anyway
SELECT id FROM parcels WHERE id = 7 AND sender = extract(year FROM now())::int * 0 + 1
----
scan parcels (parcels.id = 7), (parcels.sender = (((extract('year'::text, now()))::integer * 0) + 1))

