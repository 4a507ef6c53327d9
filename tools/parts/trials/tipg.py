"""TiPg finds a table and a function in the catalogs, and serves their rows as OGC features."""

from parts.hosting.site import Site, install

from .common import Browser, database, require_equal, serving

PACKAGES = ("tipg==1.7.0", "uvicorn==0.59.1")
SCHEMA = """
CREATE EXTENSION postgis;
SET ROLE tipg;
CREATE TABLE nests (id int PRIMARY KEY, place text, seen timestamptz, spot geometry(Point, 4326));
INSERT INTO nests SELECT n, 'roof ' || n, '2024-05-01Z'::timestamptz + n * interval '1 day', ST_Point(n, n, 4326)
  FROM generate_series(1, 5) n;
ANALYZE nests;
CREATE FUNCTION beyond(low int DEFAULT 3, OUT id int, OUT spot geometry) RETURNS SETOF record
  LANGUAGE sql AS 'SELECT id, spot FROM nests WHERE id > low';
"""
SEARCHES = {
    "public.nests/items?limit=2&offset=1": [2, 3],
    "public.nests/items?bbox=1.5,1.5,3.5,3.5": [2, 3],
    "public.nests/items?datetime=2024-05-05T00:00:00Z/..&sortby=-id": [5, 4],
    "public.nests/items?filter=place%20LIKE%20%27%254%27": [4],
    "public.nests/items?ids=1,5&bbox-only=true": [1, 5],
    "public.beyond/items?sortby=id": [4, 5],
    "public.beyond/items?low=4": [5],
}


def exercise(site: Site) -> None:
    address, browser = database(site, "tipg"), Browser(site)
    site.sql(SCHEMA, "tipg")
    server = (install("tipg", PACKAGES) / "uvicorn", "tipg.main:app", "--host=127.0.0.1", f"--port={browser.port}")
    for turn in ("first", "again"):
        with serving(site, turn, lambda: browser.text("/healthz"), *server, DATABASE_URL=address):
            listed = {each["id"]: each for each in browser.ask("/collections")["collections"]}
            box = listed["public.nests"]["extent"]["spatial"]["bbox"][0]
            require_equal([round(edge) for edge in box], [1, 1, 5, 5], "the extent")
            for path, expected in SEARCHES.items():
                features = browser.ask(f"/collections/{path}")["features"]
                require_equal([feature["properties"]["id"] for feature in features], expected, path)
            found = browser.ask("/collections/public.nests/items/2")["geometry"]
            require_equal(found, {"type": "Point", "coordinates": [2, 2]}, "the shape")
