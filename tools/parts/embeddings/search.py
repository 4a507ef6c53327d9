"""One set of vectors in one database, and queries whose exact answers numpy knows."""

import itertools
import time
from importlib import import_module
from typing import Any

numpy, psycopg = import_module("numpy"), import_module("psycopg")
Vector, register_vector = import_module("pgvector").Vector, import_module("pgvector.psycopg").register_vector


class Search:
    def __init__(
        self,
        url: dict[str, Any],
        table: str,
        index_class: str,
        operator: str,
        rows: Any,
        queries: Any,
        neighbours: int,
        shelves: int,
    ) -> None:
        self.table, self.index_class, self.operator = table, index_class, operator
        self.rows, self.neighbours, self.shelves = rows, neighbours, shelves
        self.queries, self.statement = [Vector(query).to_binary() for query in queries], b""
        # The texts have the length 1, so their order by the angle is the same.
        wide = rows.astype(numpy.float64)
        self.order = numpy.argsort((wide * wide).sum(axis=1) - 2 * queries @ wide.T, axis=1)
        self.connect(url)

    def connect(self, url: dict[str, Any]) -> None:
        self.connection = psycopg.connect(**url, autocommit=True)
        self.connection.execute("CREATE EXTENSION IF NOT EXISTS vector")
        register_vector(self.connection)

    def load(self) -> None:
        self.connection.execute(f"CREATE TABLE {self.table} (id int PRIMARY KEY, shelf int, v vector({self.rows.shape[1]}))")
        with self.connection.cursor().copy(f"COPY {self.table} FROM STDIN (FORMAT binary)") as copy:
            copy.set_types(["int4", "int4", "vector"])
            for number, row in enumerate(self.rows):
                copy.write_row((number, number % self.shelves, Vector(row)))
        self.connection.execute(f"VACUUM ANALYZE {self.table}")

    def build(self) -> None:
        # pgvector builds many times faster if its graph fits.
        self.connection.execute("SET maintenance_work_mem = '512MB'")
        self.connection.execute(f"CREATE INDEX ON {self.table} USING hnsw (v {self.index_class})")

    def recall(self, effort: int, is_filtered: bool) -> float:
        """With the filter, pgvector goes on until it has its rows, as Apus always does."""
        self.connection.execute(f"SET hnsw.ef_search = {effort}")
        self.connection.execute(f"SET hnsw.iterative_scan = {'strict_order' if is_filtered else 'off'}")
        condition = "WHERE shelf = 7" if is_filtered else ""
        text = f"SELECT id FROM {self.table} {condition} ORDER BY v {self.operator} $1 LIMIT {self.neighbours}"
        self.statement = f"search {effort} {is_filtered}".encode()
        self.connection.pgconn.prepare(self.statement, text.encode())
        hits = 0
        for query, order in zip(self.queries, self.order, strict=True):
            exact = (order[order % self.shelves == 7] if is_filtered else order)[: self.neighbours]
            result = self.answer(query)
            hits += len({int(result.get_value(row, 0)) for row in range(result.ntuples)} & set(exact.tolist()))
        return hits / (len(self.queries) * self.neighbours)

    def rate(self, seconds: float) -> float:
        """Queries a second, of the search whose recall was measured last."""
        began, count = time.monotonic(), 0
        for query in itertools.takewhile(lambda _: time.monotonic() < began + seconds, itertools.cycle(self.queries)):
            self.answer(query)
            count += 1
        return count / (time.monotonic() - began)

    def answer(self, query: bytes) -> Any:
        # libpq's own call, so that the client's time hardly counts.
        result = self.connection.pgconn.exec_prepared(self.statement, [query], [1])
        if result.status != psycopg.pq.ExecStatus.TUPLES_OK:
            raise RuntimeError(result.error_message.decode())
        return result
