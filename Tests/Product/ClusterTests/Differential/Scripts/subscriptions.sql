-- Subscriptions that never connect, and what they refuse.
CREATE SUBSCRIPTION feed CONNECTION 'dbname=none' PUBLICATION one, "Two" WITH (connect = false, binary, synchronous_commit = local)
CREATE SUBSCRIPTION feed CONNECTION 'dbname=none' PUBLICATION one WITH (connect = false) -- fails
CREATE SUBSCRIPTION other CONNECTION 'nonsense' PUBLICATION one WITH (connect = false) -- fails
CREATE SUBSCRIPTION other CONNECTION '' PUBLICATION one, one WITH (connect = false) -- fails
CREATE SUBSCRIPTION other CONNECTION '' PUBLICATION one WITH (connect = false, enabled) -- fails
CREATE SUBSCRIPTION other CONNECTION '' PUBLICATION one WITH (connect = false, connect = false) -- fails
CREATE SUBSCRIPTION other CONNECTION '' PUBLICATION one WITH (connect = false, colour = red) -- fails
CREATE SUBSCRIPTION other CONNECTION '' PUBLICATION one WITH (connect = maybe) -- fails
CREATE SUBSCRIPTION other CONNECTION '' PUBLICATION one WITH (slot_name = NONE) -- fails
CREATE SUBSCRIPTION other CONNECTION '' PUBLICATION one WITH (connect = false, slot_name = 'A b') -- fails
CREATE SUBSCRIPTION other CONNECTION '' PUBLICATION one WITH (connect = false, synchronous_commit = soon) -- fails
SELECT subname, subenabled, subbinary, substream, subtwophasestate, subdisableonerr, subconninfo, subslotname, subsynccommit, subpublications, subskiplsn FROM pg_subscription
SELECT subname, pid, received_lsn FROM pg_stat_subscription
SELECT subname, apply_error_count, sync_error_count, stats_reset FROM pg_stat_subscription_stats
SELECT count(*) FROM pg_subscription_rel
ALTER SUBSCRIPTION feed REFRESH PUBLICATION -- fails
ALTER SUBSCRIPTION feed ADD PUBLICATION three -- fails
ALTER SUBSCRIPTION feed ADD PUBLICATION one WITH (refresh = false) -- fails
ALTER SUBSCRIPTION feed ADD PUBLICATION three WITH (refresh = false)
ALTER SUBSCRIPTION feed DROP PUBLICATION four WITH (refresh = false) -- fails
ALTER SUBSCRIPTION feed DROP PUBLICATION one, "Two", three WITH (refresh = false) -- fails
ALTER SUBSCRIPTION feed DROP PUBLICATION one WITH (refresh = false)
ALTER SUBSCRIPTION feed SET (binary = false, streaming, disable_on_error, slot_name = later)
ALTER SUBSCRIPTION feed SET (copy_data = false) -- fails
ALTER SUBSCRIPTION feed CONNECTION 'postgresql:///other'
ALTER SUBSCRIPTION feed SKIP (lsn = '0/0') -- fails
ALTER SUBSCRIPTION feed SKIP (lsn = '1/2A')
ALTER SUBSCRIPTION feed RENAME TO "Feed"
ALTER SUBSCRIPTION feed DISABLE -- fails
COMMENT ON SUBSCRIPTION "Feed" IS 'for later'
BEGIN
ALTER SUBSCRIPTION "Feed" SET PUBLICATION five WITH (refresh = false)
DROP SUBSCRIPTION "Feed" -- fails
ROLLBACK
SELECT subname, subbinary, substream, subdisableonerr, subconninfo, subslotname, subpublications, subskiplsn, obj_description(oid, 'pg_subscription') FROM pg_subscription WHERE subdbid = (SELECT oid FROM pg_database WHERE datname = current_database())
CREATE ROLE feed_reader
ALTER SUBSCRIPTION "Feed" OWNER TO feed_reader -- fails
SET ROLE feed_reader
SELECT subname, subslotname FROM pg_subscription
SELECT subconninfo FROM pg_subscription -- fails
SELECT s::text FROM pg_subscription s -- fails
CREATE SUBSCRIPTION other CONNECTION '' PUBLICATION one WITH (connect = false) -- fails
ALTER SUBSCRIPTION "Feed" ENABLE -- fails
DROP SUBSCRIPTION "Feed" -- fails
RESET ROLE
DROP ROLE feed_reader
ALTER SUBSCRIPTION "Feed" SET (slot_name = NONE)
ALTER SUBSCRIPTION "Feed" ENABLE -- fails
DROP SUBSCRIPTION "Feed"
DROP SUBSCRIPTION IF EXISTS "Feed"
DROP SUBSCRIPTION "Feed" -- fails
