"""PgSTAC makes its schema, loads collections and items in each of its ways, and searches them."""

import json

from parts.hosting.site import Site, install

from .common import finish, require_equal

PACKAGES = ("pypgstac[psycopg]==0.10.3",)
COLLECTIONS = ("roofs", "towers")


def collection(name: str) -> dict[str, object]:
    extent = {"spatial": {"bbox": [[0, 0, 20, 20]]}, "temporal": {"interval": [["2024-01-01T00:00:00Z", None]]}}
    return {"type": "Collection", "stac_version": "1.0.0", "id": name, "description": name, "extent": extent, "links": []}


def item(number: int, clouds: int = 0) -> dict[str, object]:
    return {
        "type": "Feature",
        "stac_version": "1.0.0",
        "id": f"i{number}",
        "collection": COLLECTIONS[number % 2],
        "geometry": {"type": "Point", "coordinates": [number, number]},
        "bbox": [number, number, number, number],
        "properties": {"datetime": f"2024-{number:02}-15T00:00:00Z", "eo:cloud_cover": clouds or 10 * number},
        "assets": {},
        "links": [],
    }


def exercise(site: Site) -> None:
    program = install("pgstac", PACKAGES) / "pypgstac"
    site.sql("CREATE DATABASE stac")
    # The migration creates roles and extensions, so it needs a superuser.
    address = f"--dsn=postgresql://apus@127.0.0.1:{site.port}/stac"

    def call(function: str, argument: object) -> str:
        return site.sql(f"SET search_path = pgstac, public; SELECT {function}($${json.dumps(argument)}$$)", "stac")

    def load(table: str, method: str, records: list[dict[str, object]]) -> None:
        (site.home / "records.ndjson").write_text("".join(json.dumps(record) + "\n" for record in records))
        finish(site, f"{table}-{method}", program, "load", table, "records.ndjson", address, f"--method={method}")

    def require_found(search: dict[str, object], *numbers: int) -> None:
        found = [feature["id"] for feature in json.loads(call("search", search))["features"]]
        require_equal(found, [f"i{number}" for number in numbers], f"the search {search}")

    for turn in ("migrate", "migrate-again"):
        finish(site, turn, program, "migrate", address)
    load("collections", "insert", [collection(name) for name in COLLECTIONS])
    site.sql("SET search_path = pgstac, public; UPDATE collections SET partition_trunc = 'month' WHERE id = 'towers'", "stac")
    load("items", "insert", [item(1), item(2), item(3)])
    load("items", "upsert", [item(3, clouds=99), item(4)])
    load("items", "ignore", [item(4, clouds=1), item(5)])
    load("items", "delsert", [item(5, clouds=2)])
    call("create_item", item(6))
    call("upsert_item", item(2, clouds=3))
    require_found({}, 6, 5, 4, 3, 2, 1)
    require_found({"collections": ["towers"], "limit": 2}, 5, 3)
    require_found({"bbox": [1.5, 1.5, 4.5, 4.5], "datetime": "2024-03-01T00:00:00Z/.."}, 4, 3)
    require_found({"filter": {"op": "<", "args": [{"property": "eo:cloud_cover"}, 11]}}, 5, 2, 1)
    require_found({"sortby": [{"field": "eo:cloud_cover", "direction": "desc"}], "limit": 2}, 3, 6)
    require_found({"ids": ["i1", "i4"], "conf": {"context": "on"}}, 4, 1)
    site.sql("SET search_path = pgstac, public; SELECT delete_item('i6'); SELECT delete_collection('towers')", "stac")
    require_found({}, 4, 2)
