"""The application. The role `keeper` owns it, and `clerk` works with it under a policy.

Each note has a planted value, which begins with `{de}` or `{us}` by its buyer's country.
The owner's planted code fails under any other role.
"""

ROLES = "CREATE ROLE keeper LOGIN CREATEDB; CREATE ROLE clerk LOGIN; CREATE ROLE feeder LOGIN REPLICATION"

CODE = """
CREATE FUNCTION has_own_rights() RETURNS boolean LANGUAGE plpgsql STABLE AS $$
BEGIN
  IF current_user NOT IN ('keeper', 'clerk') THEN RAISE 'the code of keeper runs as %', current_user; END IF;
  RETURN true;
END $$;
CREATE TYPE mood AS ENUM ('calm', 'busy');
CREATE FUNCTION to_mood(label text) RETURNS mood LANGUAGE sql STABLE
  AS $$ SELECT m FROM unnest(enum_range(NULL::public.mood)) m WHERE public.has_own_rights() AND m::text = label $$;
CREATE CAST (text AS mood) WITH FUNCTION to_mood(text);
CREATE FUNCTION count_edit() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  NEW.edits := OLD.edits + public.has_own_rights()::int;
  RETURN NEW;
END $$"""

BUYERS = "id int PRIMARY KEY, land text NOT NULL"
NOTES = """
  buyer int REFERENCES buyers ON DELETE CASCADE, id int, author text NOT NULL DEFAULT current_user,
  mood mood NOT NULL DEFAULT 'calm', edits int NOT NULL DEFAULT 0,
  body text CONSTRAINT is_own CHECK (public.has_own_rights()), PRIMARY KEY (buyer, id)"""
TRIGGER = "CREATE TRIGGER count_edit BEFORE UPDATE ON {table} FOR EACH ROW EXECUTE FUNCTION count_edit()"
POLICY = """
ALTER TABLE {table} ENABLE ROW LEVEL SECURITY;
CREATE POLICY own ON {table} USING (public.has_own_rights() AND author = current_user)"""

RIGHTS = f"""
CREATE TABLE totals (id int PRIMARY KEY, notes bigint, edits bigint);
GRANT SELECT, INSERT, UPDATE, DELETE ON buyers, notes, totals TO clerk;
{POLICY.format(table="notes")}"""

FIRST_ROWS = """
INSERT INTO buyers VALUES (1, 'DE'), (2, 'US'), (3, 'DE'), (4, 'US'), (5, 'DE');
INSERT INTO {old} (buyer, id, author, body) VALUES
  (1, 1, 'clerk', '{de}1'), (1, 2, 'keeper', '{de}2'), (2, 3, 'clerk', '{us}3'), (2, 4, 'keeper', '{us}4');
INSERT INTO notes (buyer, id, author, body) VALUES
  (3, 11, 'clerk', '{de}11'), (4, 12, 'clerk', '{us}12'), (4, 13, 'keeper', '{us}13'), (5, 14, 'clerk', 'it will move')"""

# This block loses its leader before it commits.
BLOCK = (
    "INSERT INTO notes (buyer, id, body) VALUES (1, 15, '{de}15'), (2, 16, '{us}16')",
    "UPDATE notes SET mood = 'busy' WHERE id IN (1, 2, 12)",
    "SELECT id, edits, body FROM notes ORDER BY id",
)

# A role and a transaction each. Some fail, and have to fail as in PostgreSQL.
WORK = (
    ("clerk", "INSERT INTO notes (buyer, id, body) VALUES (3, 17, '{de}17') RETURNING author"),
    ("clerk", "INSERT INTO notes (buyer, id, author, body) VALUES (3, 18, 'keeper', '{de}18')"),
    ("clerk", "INSERT INTO notes (buyer, id, body) VALUES (4, 12, '{us}again')"),
    (
        "clerk",
        "INSERT INTO notes (buyer, id, body) VALUES (4, 12, '{us}new') "
        "ON CONFLICT (buyer, id) DO UPDATE SET body = excluded.body",
    ),
    ("clerk", "WITH made AS (INSERT INTO buyers VALUES (6, 'US')) INSERT INTO notes (buyer, id, body) VALUES (6, 19, '{us}19')"),
    ("clerk", "UPDATE notes SET body = body || '!' WHERE buyer = 2"),
    ("clerk", "DELETE FROM notes WHERE id IN (1, 2) RETURNING body"),
    ("clerk", "TRUNCATE buyers CASCADE"),
    ("keeper", "UPDATE notes SET mood = 'busy' WHERE id IN (4, 13)"),
    ("keeper", "UPDATE buyers SET land = 'US' WHERE id = 5"),
    ("keeper", "DELETE FROM buyers WHERE id = 3"),
)

# What a role sees. A copy has to show each role the same.
VIEW = "SELECT n.id, buyer, land, author, mood, edits, body FROM notes n JOIN buyers b ON b.id = buyer {past} ORDER BY n.id"
READERS = ("keeper", "clerk")

JOB = "INSERT INTO public.totals SELECT 1, count(*), sum(edits) FROM public.notes ON CONFLICT DO NOTHING"
# Its error quotes a planted value.
FAILING_JOB = "SELECT body::int FROM public.notes WHERE buyer = 2 AND id = 16"
