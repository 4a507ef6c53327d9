"""pgvector's Python package stores and searches vectors through Django, SQLAlchemy, psycopg and asyncpg."""

from parts.hosting.hosts import ROOT, run
from parts.hosting.site import Site, install

from .common import database, finish, require_equal

PACKAGES = (
    "pgvector==0.5.1",
    "Django==5.2.20",
    "SQLAlchemy==2.1.10",
    "psycopg[binary]==3.3.11",
    "asyncpg==0.32.0",
    "numpy==2.4.6",
)
POINTS = """
import sys
import numpy
from pgvector import Bit, HalfVector, SparseVector, Vector

address = sys.argv[1]
points = numpy.random.default_rng(1).normal(size=(300, 8)).astype(numpy.float32)
query = points[0] + 0.25
by_distance = numpy.argsort(numpy.linalg.norm(points - query, axis=1)).tolist()
by_angle = numpy.argsort(-(points @ query) / numpy.linalg.norm(points, axis=1)).tolist()
"""
DJANGO = """
import urllib.parse
import django
from django.conf import settings

url = urllib.parse.urlparse(address)
place = {"HOST": url.hostname, "PORT": url.port, "USER": url.username, "NAME": url.path[1:]}
settings.configure(
    DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", **place}}, INSTALLED_APPS=["django.contrib.postgres"])
django.setup()
from django.db import connection, models
from pgvector import django as vectors

class Item(models.Model):
    id = models.IntegerField(primary_key=True)
    shelf = models.IntegerField()
    embedding = vectors.VectorField(dimensions=8)
    half = vectors.HalfVectorField(dimensions=8)
    sparse = vectors.SparseVectorField(dimensions=8)
    bits = vectors.BitField(length=8)

    class Meta:
        app_label = "shop"
        indexes = [
            vectors.HnswIndex(name="by_distance", fields=["embedding"], m=16, ef_construction=64, opclasses=["vector_l2_ops"]),
            vectors.IvfflatIndex(name="by_angle", fields=["embedding"], lists=1, opclasses=["vector_cosine_ops"]),
        ]

with connection.schema_editor() as editor:
    vectors.VectorExtension().database_forwards("shop", editor, None, None)
    editor.create_model(Item)
Item.objects.bulk_create(
    Item(id=n, shelf=n % 30, embedding=point, half=point, sparse=SparseVector(point), bits=Bit(point > 0).to_text())
    for n, point in enumerate(points))
nearest = Item.objects.order_by(vectors.L2Distance("embedding", query))
assert "by_distance" in nearest[:5].explain()
assert [item.id for item in nearest[:5]] == by_distance[:5]
assert [item.id for item in nearest.filter(shelf=3)[:5]] == [n for n in by_distance if n % 30 == 3][:5]
assert [item.id for item in Item.objects.order_by(vectors.CosineDistance("embedding", query))[:5]] == by_angle[:5]
assert Item.objects.order_by(vectors.L2Distance("half", HalfVector(query))).first().id == by_distance[0]
assert Item.objects.order_by(vectors.L2Distance("sparse", SparseVector(query))).first().id == by_distance[0]
assert Item.objects.filter(id=7).annotate(d=vectors.HammingDistance("bits", Bit(points[7] < 0).to_text())).get().d == 8
assert numpy.array_equal(numpy.float32(Item.objects.get(id=7).embedding), points[7])
assert numpy.allclose(Item.objects.aggregate(mean=models.Avg("embedding"))["mean"], points.mean(axis=0), atol=1e-6)
with connection.cursor() as cursor:
    assert connection.introspection.get_constraints(cursor, "shop_item")["by_angle"]["type"] == "ivfflat"
"""
SQLALCHEMY = """
import sqlalchemy as sql
from pgvector.sqlalchemy import HALFVEC, VECTOR

engine = sql.create_engine(address.replace("postgresql:", "postgresql+psycopg:"))
notes = sql.Table("notes", sql.MetaData(), sql.Column("id", sql.Integer, primary_key=True), sql.Column("embedding", VECTOR(8)))
half = sql.cast(notes.c.embedding, HALFVEC(8))
sql.Index("notes_half", half.label("half"), postgresql_using="hnsw", postgresql_with={"m": 16},
          postgresql_ops={"half": "halfvec_l2_ops"})
sql.Index("notes_angle", notes.c.embedding, postgresql_using="hnsw", postgresql_ops={"embedding": "vector_cosine_ops"})
with engine.begin() as connection:
    notes.create(connection)
    connection.execute(notes.insert(), [{"id": n, "embedding": point} for n, point in enumerate(points)])
with engine.begin() as connection:
    connection.execute(sql.text("SET LOCAL hnsw.ef_search = 100"))
    first = sql.select(notes.c.id).limit(5)
    assert connection.scalars(first.order_by(notes.c.embedding.cosine_distance(query))).all() == by_angle[:5]
    assert connection.scalars(first.order_by(half.l2_distance(query))).all() == by_distance[:5]
    reflected = sql.Table("notes", sql.MetaData(), autoload_with=connection)
    assert reflected.c.embedding.type.dim == 8
    assert [index.dialect_options["postgresql"]["using"] for index in reflected.indexes] == ["hnsw"] * len(reflected.indexes)
"""
BINARY = """
import asyncio
import asyncpg, psycopg
import pgvector.asyncpg, pgvector.psycopg

def values(point):
    return Vector(point), HalfVector(point), SparseVector(point * (point > 0))

with psycopg.connect(address, autocommit=True) as connection:
    pgvector.psycopg.register_vector(connection)
    connection.execute("CREATE TABLE copied (id int PRIMARY KEY, v vector(8), h halfvec(8), s sparsevec(8))")
    connection.execute("CREATE INDEX ON copied USING ivfflat (v) WITH (lists = 1)")
    with connection.cursor().copy("COPY copied FROM STDIN (FORMAT binary)") as copy:
        copy.set_types(["int4", "vector", "halfvec", "sparsevec"])
        for n, point in enumerate(points):
            copy.write_row((n, *values(point)))
    for binary in (True, False):
        found = connection.execute("SELECT v, h, s, ARRAY[v, v] FROM copied WHERE id = 7", binary=binary).fetchone()
        assert [value.to_binary() for value in found[:3]] == [value.to_binary() for value in values(points[7])], found
        assert found[3] == [found[0]] * 2

async def search():
    connection = await asyncpg.connect(address)
    await pgvector.asyncpg.register_vector(connection)
    for _ in range(8):
        found = await connection.fetch("SELECT id, h, s FROM copied ORDER BY v <-> $1 LIMIT $2", query, 5)
        assert [row[0] for row in found] == by_distance[:5]
    assert tuple(found[0])[1:] == values(points[by_distance[0]])[1:]

asyncio.run(search())
"""


def exercise(site: Site) -> None:
    python, address = install("pgvector", PACKAGES) / "python", database(site, "pgvector")
    for name, program in (("django", DJANGO), ("sqlalchemy", SQLALCHEMY), ("binary", BINARY)):
        finish(site, name, python, "-c", POINTS + program, address)
    run(ROOT / "tools/install-dependencies", "postgresql-client")
    copy = database(site, "restored")
    finish(site, "dump", "pg_dump", "--no-owner", "--file=dump.sql", address)
    finish(site, "restore", "psql", "-X", "--set=ON_ERROR_STOP=1", "--file=dump.sql", copy)
    for query in ("SELECT indexdef FROM pg_indexes WHERE schemaname = 'public' ORDER BY 1", "TABLE shop_item ORDER BY id"):
        require_equal(site.sql(query, "restored"), site.sql(query, "pgvector"), "the restored dump")
