"""The errors that one session gets because of another one."""

from parts.hosting.hosts import Failure, require, wait_until

from .scene import Scene

TABLE = "a: CREATE TABLE t (k int PRIMARY KEY, v int UNIQUE); INSERT INTO t VALUES (1, 1), (2, 2), (3, 3)"
PARTITIONS = """a: CREATE TABLE t (k int PRIMARY KEY, v int) PARTITION BY RANGE (k); CREATE TABLE loose (LIKE t INCLUDING ALL)
    a: CREATE TABLE low PARTITION OF t FOR VALUES FROM (0) TO (9); INSERT INTO t VALUES (1, 1); INSERT INTO loose VALUES (9, 9)"""
SNAPSHOT = "a: CREATE TABLE other (); BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE other"
ATTACH = "ALTER TABLE t ATTACH PARTITION loose FOR VALUES FROM (9) TO (99)"
DETACH = "ALTER TABLE t DETACH PARTITION low"
# It begins behind the change's lock, and comes to the table only after its first rows.
CURSOR = """b: BEGIN; LOCK t
    a: SET apus.replay = off; BEGIN
    a: DECLARE c CURSOR FOR SELECT 1 FROM generate_series(1, 100000) UNION ALL SELECT v FROM t; FETCH c"""


def failed_cursor(scene: Scene) -> None:
    scene.play(f"""{TABLE}
        a: BEGIN; SET LOCAL lock_timeout = '100ms'; DECLARE c CURSOR FOR SELECT * FROM t ORDER BY k FOR UPDATE; FETCH c
        b: BEGIN; SELECT FROM t WHERE k = 3 FOR UPDATE
        a: SAVEPOINT s; CREATE TABLE notes () -- 55P03
        a: ROLLBACK TO s
        a: FETCH c -- 55000""")


def pending_constraint(scene: Scene) -> None:
    scene.play(f"""{TABLE}; CREATE TABLE child (k int REFERENCES t INITIALLY DEFERRED)
        a: BEGIN; INSERT INTO child VALUES (1); ALTER TABLE child ADD x int; COMMIT
        a: BEGIN; INSERT INTO child VALUES (9)
        a: ALTER TABLE child ADD y int -- 55006""")


def freed_value(scene: Scene) -> None:
    scene.play(f"{TABLE}\n{SNAPSHOT}\nb: DELETE FROM t WHERE v = 1\na: INSERT INTO t VALUES (4, 1) -- 40001")


def serializable_duplicate(scene: Scene) -> None:
    for write, key, state in (
        ("SELECT", 2, "23505"),
        ("UPDATE t SET v = 7 WHERE k = 1", 2, "40001"),
        ("INSERT INTO t VALUES (4)", 4, "40001"),
    ):
        scene.play(f"""{TABLE}
            a: BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT * FROM t WHERE k = 1
            b: {write}
            a: INSERT INTO t VALUES ({key}) -- {state}""")


def cursor_beside_rewrite(scene: Scene) -> None:
    for change in ("ALTER v TYPE text", "DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (v)"):
        scene.play(f"{TABLE}\n{CURSOR}\nb: ALTER TABLE t {change}; COMMIT\na: MOVE ALL IN c -- 40001")


def cursor_beside_partitions(scene: Scene) -> None:
    for change in ("DROP TABLE low", DETACH, ATTACH):
        scene.play(f"{PARTITIONS}\n{CURSOR}\nb: {change}; COMMIT\na: MOVE ALL IN c -- 40001")


def cursor_beside_dropped_default(scene: Scene) -> None:
    for column, state in (("mood DEFAULT 'ok'", "00000"), ("mood[] DEFAULT '{ok}'", "40001"), ("pair DEFAULT '(1)'", "40001")):
        scene.play(f"""{TABLE}; CREATE TYPE mood AS ENUM ('ok'); CREATE TYPE pair AS (n int); ALTER TABLE t ADD x {column}
            {CURSOR}
            b: ALTER TABLE t DROP x; COMMIT
            a: MOVE ALL IN c -- {state}""")


def changed_partitions(scene: Scene) -> None:
    for change in ("DROP TABLE low", DETACH, ATTACH):
        scene.play(f"{PARTITIONS}\n{SNAPSHOT}\nb: {change}\na: TABLE t -- 40001")


def emptied_partition(scene: Scene) -> None:
    scene.play(f"""a: CREATE TABLE t (k int PRIMARY KEY) PARTITION BY RANGE (k); CREATE TABLE rest PARTITION OF t DEFAULT
        a: INSERT INTO t SELECT generate_series(1, 101)
        c: BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SELECT 1
        {SNAPSHOT}
        b: TRUNCATE rest
        a: TABLE t -- 40001
        c: SELECT 1 / count(*) FROM t""")


def new_primary_key(scene: Scene) -> None:
    scene.play(f"""a: CREATE TABLE t (k int, v int); INSERT INTO t VALUES (1, 1)
        {SNAPSHOT}
        b: ALTER TABLE t ADD PRIMARY KEY (k)
        a: SELECT 1 / count(*) FROM t
        a: UPDATE t SET v = 2 -- 40001""")


def emptied_table(scene: Scene) -> None:
    scene.play(f"""a: CREATE TABLE t (k int); INSERT INTO t VALUES (1)
        {SNAPSHOT}
        b: TRUNCATE t
        a: SELECT 1 / count(*) FROM t
        a: INSERT INTO t VALUES (2) -- 40001""")


def rebuilt_vector_index(scene: Scene) -> None:
    """REINDEX replaces an index as an automatic rebuild does."""
    scene.play(f"""a: CREATE TABLE t (v public.vector(1)); INSERT INTO t VALUES ('[1]')
        a: CREATE INDEX near ON t USING hnsw (v public.vector_l2_ops)
        {SNAPSHOT}
        b: SELECT pg_advisory_lock(1)
        a waits: INSERT INTO t SELECT '[2]' FROM pg_advisory_xact_lock(1)
        b: REINDEX INDEX near; SELECT pg_advisory_unlock(1)
        a: COMMIT; SET enable_seqscan = off
        a: SELECT 1 / (count(*) = 2)::int FROM (SELECT FROM t ORDER BY v OPERATOR(public.<->) '[2]' LIMIT 5) found""")


def rewrites(scene: Scene) -> None:
    scene.session().expect("CREATE TABLESPACE elsewhere WITH (replica_placement = '{\"num_replicas\": 1}')")
    for change in (
        "ALTER v TYPE text",
        "DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (v)",
        "ADD x int NOT NULL",
        "ADD x serial",
    ):
        scene.play(f"{TABLE}\n{SNAPSHOT}\nb: INSERT INTO t VALUES (4, 4)\na: ALTER TABLE t {change} -- 40001")
    scene.play(f"""a: CREATE TABLE t (k int PRIMARY KEY); SELECT create_distributed_table('t', 'k')
        {SNAPSHOT}
        b: INSERT INTO t VALUES (4)
        a: ALTER TABLE t SET TABLESPACE elsewhere -- 40001""")
    for table, change in (("loose", ATTACH), ("low", DETACH)):
        scene.play(f"{PARTITIONS}\n{SNAPSHOT}\nb: UPDATE {table} SET v = 0\na: {change} -- 40001")
    scene.session().expect("DROP TABLESPACE elsewhere")


def dangling_reference(scene: Scene) -> None:
    scene.play("""a: CREATE TYPE mood AS ENUM ('ok'); BEGIN; CREATE TABLE t (m mood)
        b: BEGIN
        b waits: DROP TYPE mood -- 2BP01
        a: COMMIT""")


def global_duplicates(scene: Scene) -> None:
    scene.play(f"""{PARTITIONS}
        a: UPDATE loose SET v = 1; CREATE UNIQUE INDEX one ON t (v) WITH (global)
        a: {ATTACH} -- 23505
        a: DROP INDEX one; {ATTACH}
        a: CREATE UNIQUE INDEX ON t (v) WITH (global) -- 23505
        a: ALTER TABLE t ADD UNIQUE (v) WITH (global) -- 23505""")


def moved_row(scene: Scene) -> None:
    scene.play("""a: CREATE TABLE t (k int, v int, UNIQUE (v) WITH (global)) PARTITION BY LIST (k)
        a: CREATE TABLE one PARTITION OF t FOR VALUES IN (1); CREATE TABLE rest PARTITION OF t DEFAULT
        a: INSERT INTO t VALUES (1, 1); BEGIN; UPDATE t SET k = 2
        b: BEGIN; SELECT FROM t
        b waits: DELETE FROM t WHERE v = 1 -- 40001
        a: COMMIT""")


def moved_table(scene: Scene) -> None:
    """The table shares its group with another one, so it has to be copied."""
    table = """a: CREATE TABLE other (k int PRIMARY KEY); SELECT create_distributed_table('other', 'k')
        a: CREATE TABLE t (k int PRIMARY KEY); SELECT create_distributed_table('t', 'k', colocate_with => 'other')"""
    move = "SELECT update_distributed_table_colocation('t', colocate_with => 'none')"
    for level, before, failing in (
        ("REPEATABLE READ", "INSERT INTO t VALUES (1)", move),
        ("REPEATABLE READ", move, "INSERT INTO t VALUES (1)"),
        ("SERIALIZABLE", move, "TABLE t"),
    ):
        scene.play(f"{table}\na: BEGIN ISOLATION LEVEL {level}; TABLE other\nb: {before}\na: {failing} -- 40001")


def catalog_leader(scene: Scene) -> None:
    """The catalog's leader dies before the move has committed."""
    scene.start_cluster(5633, "--nodes 3")
    setup = scene.session(5633)
    setup.expect("CREATE TABLE t (k int PRIMARY KEY); SELECT create_distributed_table('t', 'k')")
    leader = int(setup.value("SELECT node FROM sys.events e WHERE e::text ~ 'tablet=t1 term' ORDER BY e DESC LIMIT 1"))
    mover = scene.session(5633 + leader % 3)
    move = "SELECT update_distributed_table_colocation('t', colocate_with => 'none')"
    mover.expect(f"BEGIN; {move}")
    scene.shell(f"cluster/node {leader} kill --dir .apus/5633")
    mover.expect("COMMIT", "40001")


def require_deadlock(scene: Scene, definitions: str, holds: str, waits: str, closes: str) -> None:
    """One session runs `holds` and later `closes`. Between them, another one runs `waits`."""
    first, second, watcher = (scene.session() for _ in range(3))
    watcher.expect(definitions)
    first.expect(f"BEGIN; {holds}")
    answers = [second.start(waits)]
    watcher.await_waiters(1)
    answers.append(first.start(closes))
    states = sorted(answer.result().state for answer in answers)
    require(states[-1] == "40P01", f"the sessions end with {states}")


def referenced_row(scene: Scene) -> None:
    require_deadlock(
        scene,
        """CREATE TABLE kinds (k int PRIMARY KEY, v int); SELECT create_reference_table('kinds'); INSERT INTO kinds VALUES (1, 1);
        CREATE TABLE uses (k int REFERENCES kinds)""",
        holds="INSERT INTO uses VALUES (1)",
        waits="BEGIN; SELECT FROM kinds WHERE k = 1 FOR UPDATE",
        closes="UPDATE kinds SET v = 2 WHERE k = 1",
    )


def crosswise_rooms(scene: Scene) -> None:
    require_deadlock(
        scene,
        "CREATE TABLE stays (room int, days int4range, EXCLUDE USING gist (room WITH =, days WITH &&))",
        holds="INSERT INTO stays VALUES (1, '[1, 2)')",
        waits="BEGIN; INSERT INTO stays VALUES (2, '[3, 4)'); INSERT INTO stays VALUES (1, '[3, 4)')",
        closes="INSERT INTO stays VALUES (2, '[1, 2)')",
    )


def write_to_lost_region(scene: Scene) -> None:
    """The only node of the table's region does not answer the write."""
    (scene.home / "three.yaml").write_text("nodes:\n" + "".join(f"  - {{cloud: c, region: {r}, zone: a}}\n" for r in "xyz"))
    scene.start_cluster(5633, "--topology three.yaml")
    rule = '{"num_replicas": 1, "placement_blocks": [{"cloud": "c", "region": "z", "zone": "a", "min_num_replicas": 1}]}'
    session = scene.session(5633)
    session.expect(f"CREATE TABLESPACE far WITH (replica_placement = '{rule}')")
    session.expect("CREATE TABLE t (k int PRIMARY KEY) TABLESPACE far; INSERT INTO t VALUES (1); SET statement_timeout = '1s'")
    scene.shell("kill -STOP $(<.apus/5633/node3/apus.pid)")
    scene.cleanup.callback(scene.shell, "cluster/node 3 kill --dir .apus/5633")
    session.expect("INSERT INTO t VALUES (2)", "40003")


def snapshot_during_copy(scene: Scene) -> None:
    scene.play(f"{TABLE}\nb: BEGIN; ALTER TABLE t ALTER v TYPE text\n{SNAPSHOT}\nb: COMMIT\na: SELECT count(*) FROM t -- 40001")


def unread_notifications(scene: Scene) -> None:
    listener = scene.session()
    sender = scene.session()
    listener.run("\\set VERBOSITY verbose")
    pid = listener.value("SELECT pg_backend_pid()")
    listener.expect("LISTEN news; BEGIN")
    for _ in range(23):
        sender.expect("SELECT count(pg_notify('news', n || repeat('x', 7900))) FROM generate_series(1, 100) n")
    wait_until("the listener is gone", lambda: sender.value(f"SELECT count(*) FROM pg_stat_activity WHERE pid = {pid}") == "0")
    try:
        output = listener.run("COMMIT;").output
    except Failure as end:
        output = str(end)
    require("FATAL:  53200" in output, f"the listener's connection does not end with 53200\n{output}")
