"""The errors that one session gets because of another one."""

from parts.hosting.hosts import require, wait_until

from .scene import Scene

TABLE = "a: CREATE TABLE t (k int PRIMARY KEY, v int UNIQUE); INSERT INTO t VALUES (1, 1), (2, 2), (3, 3)"
PARTITIONS = """a: CREATE TABLE t (k int PRIMARY KEY, v int) PARTITION BY RANGE (k); CREATE TABLE loose (LIKE t INCLUDING ALL)
    a: CREATE TABLE low PARTITION OF t FOR VALUES FROM (0) TO (9); INSERT INTO t VALUES (1, 1); INSERT INTO loose VALUES (9, 9)"""
SNAPSHOT = "a: CREATE TABLE other (); BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE other"
ATTACH = "ALTER TABLE t ATTACH PARTITION loose FOR VALUES FROM (9) TO (99)"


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


def running_cursor(scene: Scene) -> None:
    """The cursor comes to the table only after the change."""
    for change in ("ALTER TABLE t ALTER v TYPE text", "ALTER TABLE t DETACH PARTITION low", "DROP TABLE low"):
        scene.play(f"""{PARTITIONS}
            a: BEGIN; DECLARE c CURSOR FOR SELECT 1 FROM generate_series(1, 100000) UNION ALL SELECT v FROM t; FETCH c
            b: {change}
            a: MOVE ALL IN c -- 40001""")


def changed_partitions(scene: Scene) -> None:
    for change in ("DROP TABLE low", "ALTER TABLE t DETACH PARTITION low", ATTACH):
        scene.play(f"{PARTITIONS}\n{SNAPSHOT}\nb: {change}\na: TABLE t -- 40001")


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
    for table, change in (("loose", ATTACH), ("low", "ALTER TABLE t DETACH PARTITION low")):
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


def invalid_slot(scene: Scene) -> None:
    scene.start_cluster(5633, variables="APUS_HISTORY_WINDOW=5 APUS_HISTORY_HOLD_MAX=5")
    session = scene.session(5633)
    session.expect("SELECT pg_create_logical_replication_slot('idle', 'test_decoding')")
    wait_until("the slot is lost", lambda: session.value("SELECT wal_status FROM pg_replication_slots") == "lost")
    session.expect("SELECT pg_logical_slot_get_changes('idle', NULL, NULL)", "55000")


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
