-- A restore has no search path, and creates objects in an order that ignores the bodies of functions.
CREATE EXTENSION citext;
CREATE TABLE users (id int PRIMARY KEY, email citext);
CREATE TABLE banned (email citext);
INSERT INTO users VALUES (1, 'A@b'), (2, 'c@d');
INSERT INTO banned VALUES ('a@B');
CREATE FUNCTION is_known(int) RETURNS boolean LANGUAGE sql STABLE AS 'SELECT EXISTS (SELECT FROM users WHERE id = $1)';
CREATE VIEW z_barred AS SELECT id FROM users WHERE email IN (SELECT email FROM banned);
CREATE FUNCTION barred() RETURNS SETOF citext LANGUAGE sql STABLE AS 'SELECT email FROM public.z_barred JOIN public.users USING (id)';
CREATE VIEW a_report AS SELECT replace(email, 'a', 'x') AS shown, is_known(1) FROM barred() email;
ALTER TABLE users ADD nickname varchar(9) DEFAULT NULL, ADD credit numeric(5, 2) DEFAULT NULL;
ALTER TABLE users ENABLE ROW LEVEL SECURITY;
CREATE POLICY known ON users AS RESTRICTIVE USING (is_known(id) AND email NOT IN (SELECT email FROM banned));
CREATE FUNCTION z_count() RETURNS bigint BEGIN ATOMIC SELECT count(*) AS count FROM z_barred; END;
CREATE FUNCTION a_total() RETURNS bigint BEGIN ATOMIC DELETE FROM banned; SELECT z_count() AS z_count; END;
