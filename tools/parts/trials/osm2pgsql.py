"""osm2pgsql imports a small map with `--slim`, applies changes to it, and imports it again."""

from parts.hosting.hosts import ROOT, run
from parts.hosting.site import Site

from .common import database, finish, require_equal

MAP = """<osm version="0.6">
<node id="1" version="1" lat="50.00" lon="8.00"><tag k="amenity" v="cafe"/><tag k="name" v="Swift"/></node>
<node id="2" version="1" lat="50.00" lon="8.01"/>
<node id="3" version="1" lat="50.01" lon="8.01"/>
<node id="4" version="1" lat="50.01" lon="8.00"/>
<way id="1" version="1"><nd ref="1"/><nd ref="2"/><tag k="highway" v="primary"/></way>
<way id="2" version="1"><nd ref="2"/><nd ref="3"/><nd ref="4"/><nd ref="2"/></way>
<relation id="1" version="1">
  <member type="way" ref="2" role="outer"/><tag k="type" v="multipolygon"/><tag k="landuse" v="forest"/>
</relation>
</osm>"""
CHANGES = """<osmChange version="0.6"><modify>
<node id="1" version="2" lat="50.00" lon="8.00"><tag k="amenity" v="cafe"/><tag k="name" v="Martin"/></node>
<node id="2" version="2" lat="50.00" lon="8.02"/>
</modify></osmChange>"""
FOUND = """SELECT (SELECT tags -> 'name' FROM planet_osm_point),
  (SELECT round(ST_XMax(ST_Transform(way, 4326))::numeric, 2) FROM planet_osm_line),
  (SELECT landuse || ' ' || round(ST_XMax(ST_Transform(way, 4326))::numeric, 2) FROM planet_osm_polygon)"""


def exercise(site: Site) -> None:
    run(ROOT / "tools/install-dependencies", "osm2pgsql")
    command = ("osm2pgsql", "--slim", "--hstore-all", "--cache=10", "--database", database(site, "osm"))
    site.sql("CREATE EXTENSION postgis; CREATE EXTENSION hstore", "osm")
    (site.home / "map.osm").write_text(MAP)
    (site.home / "changes.osc").write_text(CHANGES)
    for turn, options, expected in (
        ("first", ("--create", "map.osm"), "Swift|8.01|forest 8.01"),
        ("changes", ("--append", "changes.osc"), "Martin|8.02|forest 8.02"),
        ("again", ("--create", "map.osm"), "Swift|8.01|forest 8.01"),
    ):
        finish(site, turn, *command, *options)
        require_equal(site.sql(FOUND, "osm"), expected, f"the map after '{turn}'")
