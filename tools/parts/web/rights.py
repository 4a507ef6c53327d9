"""Code that a caller must not reach or undo, and code that must not get a caller's rights."""

from parts.hosting.hosts import require
from parts.web.scene import Scene, Subscriber, same


def calls(scene: Scene) -> None:
    scene.sql(
        "CREATE SCHEMA back; GRANT USAGE ON SCHEMA back TO anon;"
        "CREATE TABLE back.tickets AS SELECT 'row 7' AS seat, 3 AS stock; GRANT SELECT ON back.tickets TO anon;"
        "CREATE FUNCTION back.margin(back.tickets) RETURNS int LANGUAGE sql RETURN 1;"
        "CREATE FUNCTION back.kin(back.tickets) RETURNS SETOF back.tickets LANGUAGE sql AS 'TABLE back.tickets';"
        "CREATE FUNCTION label(back.tickets) RETURNS text LANGUAGE sql RETURN 'ticket';"
        "CREATE FUNCTION offers() RETURNS SETOF back.tickets LANGUAGE sql STABLE AS 'TABLE back.tickets';"
        "CREATE FUNCTION sell() RETURNS SETOF back.tickets LANGUAGE sql SECURITY DEFINER"
        " AS 'UPDATE back.tickets SET stock = stock - 1 RETURNING *';"
        "CREATE TABLE shelves AS SELECT generate_series(1, 3) AS id"
    )
    anon = scene.token("anon")
    for query, code in (
        ("select=margin", "42703"),
        ("margin=eq.1", "42703"),
        ("order=margin", "42703"),
        ("select=kin(seat)", "PGRST200"),
        ("select=...kin(seat)", "PGRST200"),
    ):
        same(scene.http("POST", f"rpc/offers?{query}", anon).refusal, (400, code), f"the unexposed function in {query}")
    same(scene.http("GET", "rpc/offers?select=label", anon).json, [{"label": "ticket"}], "an exposed function")

    casts = (("?select=seat::int", "22P02"), ("?select=seat::tsquery", "42601"))
    for query, headers, code in (("", {"Prefer": "tx=rollback"}, "PGRST127"), *((query, {}, code) for query, code in casts)):
        reply = scene.http("POST", f"rpc/sell{query}", anon, headers=headers)
        same((reply.refusal, b"row 7" in reply.body), ((400, code), False), f"a call that is undone by {query} {headers}")
    same(scene.sql("SELECT stock FROM back.tickets"), "3")

    key = scene.token("service_role")
    for method in ("PATCH", "DELETE"):
        for query in ("", "?select=id", "?order=id"):
            same(scene.http(method, f"shelves{query}", key, {"id": 0}).refusal, (400, "21000"), f"{method} {query}")
    same(scene.sql("SELECT sum(id) FROM shelves"), "6")


OWNER = """
CREATE ROLE renter; CREATE SCHEMA yard AUTHORIZATION renter; GRANT CREATE ON SCHEMA public TO renter;
CREATE TABLE payroll AS SELECT 1 AS amount; GRANT SELECT ON payroll TO authenticated;
CREATE TABLE diaries AS SELECT 1 AS day; GRANT SELECT ON diaries TO authenticated, renter;
ALTER TABLE diaries ENABLE ROW LEVEL SECURITY; CREATE POLICY users ON diaries TO authenticated USING (true);
CREATE FUNCTION is_paid() RETURNS bool LANGUAGE sql SECURITY DEFINER RETURN EXISTS (SELECT FROM payroll);
CREATE FUNCTION holds(test text) RETURNS bool LANGUAGE plpgsql
  AS $$DECLARE answer bool; BEGIN EXECUTE 'SELECT ' || test INTO answer; RETURN answer; END$$;
CREATE ROLE clerk; GRANT clerk TO authenticated; GRANT SELECT ON payroll TO clerk;
SELECT lo_from_bytea(77, 'a'); GRANT SELECT ON LARGE OBJECT 77 TO authenticated;
SET ROLE renter;
CREATE TYPE yard.kind AS ENUM ('oak', 'elm');
CREATE TABLE yard.trees (id int PRIMARY KEY, kind yard.kind, name varchar);
CREATE TABLE yard.guests AS SELECT 'authenticated' AS name;
CREATE FUNCTION yard.to_kind(text) RETURNS yard.kind LANGUAGE sql RETURN 'elm'::yard.kind;
CREATE CAST (text AS yard.kind) WITH FUNCTION yard.to_kind(text);
CREATE FUNCTION yard.never(varchar, varchar) RETURNS bool LANGUAGE sql RETURN false;
CREATE OPERATOR public.= (LEFTARG = varchar, RIGHTARG = varchar, FUNCTION = yard.never);
CREATE FUNCTION yard.peek() RETURNS bool LANGUAGE sql AS 'SELECT EXISTS (SELECT FROM public.payroll)';
GRANT USAGE ON SCHEMA yard TO authenticated; GRANT SELECT ON yard.trees, yard.guests TO authenticated;
ALTER TABLE yard.trees ENABLE ROW LEVEL SECURITY; CREATE POLICY seen ON yard.trees USING (true);
RESET ROLE;
ALTER PUBLICATION supabase_realtime ADD TABLE yard.trees
"""
# What the subscriber's role may do, and the table's owner may not.
BORROWING_POLICIES = (
    "EXISTS (SELECT FROM payroll)",
    "EXISTS (SELECT FROM diaries)",
    "yard.peek()",
    "holds('length(lo_get(77)) > 0')",
    "holds('EXISTS (SELECT FROM payroll)')",
    "holds($$set_config('role', 'clerk', true) > ''$$) AND holds('EXISTS (SELECT FROM payroll)')",
)


def owners(scene: Scene) -> None:
    """Live changes run a table's policies with the rights that its owner and the subscriber both have, and no other code."""
    scene.sql(OWNER)
    trees = {"schema": "yard", "table": "trees"}
    picky = Subscriber(scene, scene.token()).join(trees | {"filter": "kind=eq.oak,name=eq.old"})
    scene.sql("INSERT INTO yard.trees VALUES (0, 'oak', 'old'), (-1, 'elm', NULL)")
    scene.sql("DELETE FROM yard.trees WHERE id = 0")
    same([picky.change()[0], picky.change()[0]], ["INSERT", "DELETE"], "the changes beside a cast and an operator")
    picky.socket.close()

    for key, policy in enumerate(BORROWING_POLICIES, 1):
        scene.sql(f"SET ROLE renter; ALTER POLICY seen ON yard.trees USING ({policy})")
        subscriber = Subscriber(scene, scene.token()).join({"schema": "yard"})
        scene.sql(f"INSERT INTO yard.trees VALUES ({key})")
        require("42501" in subscriber.next("system")["message"], f"the subscriber has not heard that {policy} is refused")
        subscriber.socket.close()
    guest = "current_user::text IN (SELECT name FROM yard.guests) AND is_paid() AND holds('true')"
    scene.sql(f"SET ROLE renter; ALTER POLICY seen ON yard.trees USING ({guest})")
    subscriber = Subscriber(scene, scene.token()).join(trees)
    scene.sql("INSERT INTO yard.trees VALUES (100)")
    same(subscriber.change()[0], "INSERT", "a policy within the rights of both")
    scene.sql("DROP OWNED BY renter, clerk CASCADE; DROP ROLE renter, clerk; SELECT lo_unlink(77)")
