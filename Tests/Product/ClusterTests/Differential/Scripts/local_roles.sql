-- How long a role lasts that SET, SET LOCAL or set_config has chosen, and which schemas it sees meanwhile.
DROP ROLE IF EXISTS lr_first, lr_second
CREATE ROLE lr_first
CREATE ROLE lr_second
GRANT lr_second TO lr_first
CREATE SCHEMA AUTHORIZATION lr_first
CREATE SCHEMA AUTHORIZATION lr_second
SET search_path = "$user"
PREPARE who AS SELECT session_user LIKE 'lr%', CASE WHEN current_user LIKE 'lr%' THEN current_user END, current_setting('role'), current_setting('is_superuser'), current_schema
BEGIN
SELECT set_config('role', 'lr_first', true), set_config('lr.tenant', '1', true)
EXECUTE who
COMMIT
EXECUTE who
SHOW lr.tenant
-- A later SET outlasts SET LOCAL, and an earlier one comes back.
BEGIN
SET LOCAL ROLE lr_first
SET ROLE lr_second
COMMIT
EXECUTE who
BEGIN
SET ROLE lr_first
SET LOCAL ROLE NONE
EXECUTE who
COMMIT
EXECUTE who
RESET ALL
SET search_path = "$user"
EXECUTE who
-- Rollbacks
BEGIN
SET ROLE lr_second
SAVEPOINT s
SET ROLE NONE
SET LOCAL ROLE lr_first
ROLLBACK TO s
EXECUTE who
COMMIT
EXECUTE who
BEGIN
SET LOCAL ROLE lr_first
SAVEPOINT s
SET ROLE lr_first
ROLLBACK TO s
COMMIT
EXECUTE who
BEGIN
RESET ROLE
SELECT 1 / 0 -- fails
ROLLBACK
EXECUTE who
RESET ROLE
-- The session's own role
BEGIN
SET LOCAL SESSION AUTHORIZATION lr_first
EXECUTE who
SET LOCAL ROLE lr_second
EXECUTE who
RESET ROLE
EXECUTE who
ROLLBACK
EXECUTE who
BEGIN
SET LOCAL ROLE lr_second
SET SESSION AUTHORIZATION lr_first
COMMIT
EXECUTE who
RESET SESSION AUTHORIZATION
EXECUTE who
DEALLOCATE who
RESET search_path
DROP OWNED BY lr_first, lr_second CASCADE
DROP ROLE lr_first, lr_second
