"""pandas writes and reads a table through ADBC, and connectorx reads it. Both use binary COPY."""

from parts.hosting.site import Site, install

from .common import database, finish

PACKAGES = ("pandas==3.1.2", "pyarrow==27.0.0", "adbc-driver-postgresql==1.13.0", "connectorx==0.4.6")
FRAME = """
import sys
import pandas

address = sys.argv[1]
frame = pandas.DataFrame({
    "id": range(500),
    "name": [None if n % 7 == 0 else f"swift é {n}" for n in range(500)],
    "weight": [n / 4 for n in range(500)],
    "flies": [n % 2 == 0 for n in range(500)],
    "seen": pandas.date_range("2024-02-28", periods=500, freq="h"),
})

def check(found):
    pandas.testing.assert_frame_equal(found.sort_values("id", ignore_index=True).astype(frame.dtypes), frame)
"""
ADBC = """
from adbc_driver_postgresql import dbapi

with dbapi.connect(address) as connection:
    if sys.argv[2] == "again":
        check(pandas.read_sql_table("birds", connection))
    frame[:300].to_sql("birds", connection, index=False, if_exists="replace")
    frame[300:].to_sql("birds", connection, index=False, if_exists="append")
    check(pandas.read_sql("SELECT * FROM birds", connection))
    with connection.cursor() as cursor:
        cursor.execute("SELECT count(*) FROM birds WHERE id < $1", (10,))
        assert cursor.fetchone() == (10,)
    assert connection.adbc_get_table_schema("birds").names == list(frame.columns)
"""
CONNECTORX = """
import connectorx

for protocol in ("binary", "csv", "cursor"):
    check(connectorx.read_sql(address, "SELECT * FROM birds", protocol=protocol))
check(connectorx.read_sql(address, "SELECT * FROM birds", partition_on="id", partition_num=3))
"""
BIRDS = """CREATE TABLE birds AS SELECT n AS id, CASE WHEN n % 7 > 0 THEN 'swift é ' || n END AS name, n / 4::float8 AS weight,
  n % 2 = 0 AS flies, timestamp '2024-02-28' + n * interval '1 hour' AS seen FROM generate_series(0, 499) AS n;
  GRANT SELECT ON birds TO PUBLIC"""


def exercise_adbc(site: Site) -> None:
    python, address = install("frames", PACKAGES) / "python", database(site, "adbc")
    for turn in ("first", "again"):
        finish(site, turn, python, "-c", FRAME + ADBC, address, turn)


def exercise_connectorx(site: Site) -> None:
    python, address = install("frames", PACKAGES) / "python", database(site, "connectorx")
    site.sql(BIRDS, "connectorx")
    for turn in ("first", "again"):
        finish(site, turn, python, "-c", FRAME + CONNECTORX, address)
