-- changes: a value of a global key
SELECT id FROM accounts WHERE email = 'ann'
----
scan accounts (accounts.email = 'ann'::text)
=>
scan accounts (accounts.email = 'ann'::text), (accounts.apus_partition = '1'::smallint), (accounts.region = 'eu'::text)

-- keeps: the query names its partition
SELECT id FROM accounts WHERE email = 'bob' AND region = 'us'
----
scan accounts (accounts.email = 'bob'::text), (accounts.region = 'us'::text)

-- keeps: a range of a global key
SELECT id FROM accounts WHERE email > 'a'
----
scan accounts (accounts.email > 'a'::text)

