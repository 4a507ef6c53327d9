-- A trigger computes a variable also where no branch that it takes reads it.
CREATE TABLE forms (id int PRIMARY KEY, t text, n int)
INSERT INTO forms VALUES (1, '1', 0)
CREATE FUNCTION parse() RETURNS trigger LANGUAGE plpgsql AS $$ DECLARE z int; BEGIN z := NEW.t::int; IF NEW.n > 0 THEN NEW.n := z; END IF; RETURN NEW; END $$
CREATE TRIGGER parse BEFORE UPDATE ON forms FOR EACH ROW EXECUTE FUNCTION parse()
UPDATE forms SET t = 'x'
UPDATE forms SET t = '3', n = 1 RETURNING *
-- An order names the output's call of a set-returning function.
CREATE FUNCTION upto(n int) RETURNS SETOF int LANGUAGE sql AS 'SELECT generate_series(1, n)'
SELECT DISTINCT upto(x) FROM generate_series(1, 3) x ORDER BY upto(x) DESC -- ordered
SELECT DISTINCT upto(3) ORDER BY upto(3) DESC -- ordered
SELECT DISTINCT ON (upto(x)) upto(x), x FROM generate_series(1, 3) x ORDER BY upto(x), x -- ordered
SELECT DISTINCT upto(x) FROM generate_series(1, 3) x ORDER BY upto(x + 1)
