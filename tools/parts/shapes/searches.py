"""Indexed columns, and the queries that their indexes have to serve."""

from dataclasses import dataclass

from parts.shapes.calls import each


@dataclass
class Column:
    type: str
    # Templates, as in `calls`. The column's name is g.
    value: str
    conditions: list[str]
    distance: str
    key: str = "g"


OF_SHAPES = [
    *each("Intersects Contains Within Covers CoveredBy Equals", "ST_@(g, {point})"),
    *each("&& ~ @ ~= &&&", "g @ {shape}"),
    "ST_Contains(ST_Envelope({area}), g)",
    "ST_DWithin(g, {shape}, {size})",
    "ST_DWithin({point}, g, 0) OR g && {line}",
]
ON_GLOBE = ["g && {globe_plain}", "ST_Intersects(g, {globe_plain})", "ST_DWithin(g, {globe_point}, {metres})"]

COLUMNS = [
    Column("geometry", "{plain}", OF_SHAPES, "g <-> {plain}"),
    Column("geometry", "ST_Translate(ST_Scale({plain}, 0.01, 0.01), {number}, {number})", OF_SHAPES, "{point} <-> g"),
    Column("geometry(Point)", "ST_Force2D({point})", OF_SHAPES, "g <-> {shape}"),
    Column("geography", "{globe_plain}", ON_GLOBE, "g <-> {globe_point}"),
    Column("geography(Point)", "{globe_point}", ON_GLOBE, "g <-> {globe_line}"),
    Column("point", "{spot}", ["g <@ {box}", "{box} @> g", "g ~= {spot}"], "g <-> {spot}"),
    Column("box", "{box}", each("&& @> <@ ~=", "g @ {box}"), "g <-> {spot}"),
    Column("cube", "{cube}", each("&& @> <@", "g @ {cube}"), "g <-> {cube}"),
    Column(
        "point",
        "point(20 * {number}, 40 * {number})",
        ["earth_box({earth}, 10 * {metres}) @> ll_to_earth(g[0], g[1])"],
        "ll_to_earth(g[0], g[1]) <-> {earth}",
        key="ll_to_earth(g[0], g[1])",
    ),
]
