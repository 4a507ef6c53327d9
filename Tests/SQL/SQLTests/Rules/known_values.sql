-- changes: the elements of an array bound a key
SELECT id FROM parcels WHERE id > ANY (ARRAY[790, 795 + extract(year FROM now())::int * 0])
----
scan parcels (parcels.id > ANY (ARRAY[790, (795 + ((extract('year'::text, now()))::integer * 0))]))
=>
scan parcels (parcels.id > ANY ('{790,795}'::integer[]))

-- keeps: no index depends on the value
SELECT id FROM parcels WHERE receiver = extract(year FROM now())::int * 0 + 1
----
scan parcels (parcels.receiver = (((extract('year'::text, now()))::integer * 0) + 1))

-- keeps: a key finds one row anyway
SELECT id FROM parcels WHERE id = 7 AND sender = extract(year FROM now())::int * 0 + 1
----
scan parcels (parcels.id = 7), (parcels.sender = (((extract('year'::text, now()))::integer * 0) + 1))

