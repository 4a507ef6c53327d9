"""Templates of the expressions that both servers compute. `values.Values` fills the placeholders."""


def each(names: str, template: str) -> list[str]:
    return [template.replace("@", name, 1) for name in names.split()]


PROPERTIES = """
AsText AsEWKT AsBinary AsEWKB AsHexEWKB AsGeoJSON AsSVG AsGML GeometryType SRID Dimension NDims Zmflag IsEmpty
IsCollection IsClosed IsPolygonCW IsPolygonCCW NPoints NRings NumPoints NumInteriorRings NumGeometries MemSize X Y Z M
XMin YMax ZMax Area Length Perimeter 3DLength 3DPerimeter IsValid IsValidReason IsSimple IsRing GeoHash
"""
DERIVED = """
ExteriorRing StartPoint EndPoint Points Boundary Envelope Force2D Force3D Force3DM Force4D Multi ForceCollection
CollectionHomogenize CollectionExtract Reverse ForcePolygonCW ForcePolygonCCW ForceRHR FlipCoordinates ShiftLongitude
RemoveRepeatedPoints Centroid PointOnSurface ConvexHull OrientedEnvelope BuildArea UnaryUnion LineMerge Normalize
MakeValid MakePolygon LineFromMultiPoint
"""
RELATIONS = """
Intersects Disjoint Contains Within Covers CoveredBy Crosses Overlaps Touches ContainsProperly Equals OrderingEquals
Relate Distance HausdorffDistance
"""
OVERLAYS = "Intersection Difference SymDifference Union Collect MakeLine"
EXTENTS = "&& &&& ~ @ ~= << >> &< &> <<| |>> &<| |&> <-> <#> ="

OF_GEOMETRY = [
    *each(PROPERTIES, "ST_@({shape})"),
    *each(DERIVED, "ST_AsEWKT(ST_@({shape}))"),
    *each(RELATIONS, "ST_@({shape}, {shape})"),
    *each(OVERLAYS, "ST_AsEWKT(ST_@({shape}, {shape}))"),
    *each(EXTENTS, "{shape} @ {shape}"),
    *each("GeometryN InteriorRingN PointN CollectionExtract RemovePoint", "ST_AsEWKT(ST_@({shape}, {index}))"),
    *each("Buffer Simplify SimplifyPreserveTopology SnapToGrid Segmentize Expand Rotate", "ST_AsEWKT(ST_@({shape}, {size}))"),
    "ST_AsEWKT(ST_RemoveRepeatedPoints({shape}, {size}))",
    # Of vertices that fall together, GEOS keeps the height of any.
    "ST_AsEWKT(ST_ReducePrecision(ST_Force2D({shape}), {size}))",
    *each("Translate Scale SnapToGrid Expand", "ST_AsEWKT(ST_@({shape}, {size}, {size}))"),
    "ST_DWithin({shape}, {shape}, {size})",
    *each("Union Collect MakeLine Polygonize", "ST_AsEWKT(ST_@(ARRAY[{shape}, NULL, {shape}, {shape}]))"),
    *each("Extent 3DExtent", "(SELECT ST_@(g) FROM (VALUES ({shape}), (NULL), ({shape})) v (g))"),
    *each("Dump DumpPoints DumpRings", "(SELECT string_agg(path::text || ST_AsEWKT(geom), ';') FROM ST_@({shape}))"),
    *each("box2d box3d text bytea json point box", "{shape}::@"),
    *each("AsText AsEWKT AsGeoJSON", "ST_@({shape}, {digits})"),
    *each("3857 32633 25832", "ST_AsEWKT(ST_Transform(ST_SetSRID({shape}, 4326), @))"),
    *each("Point PointZ MultiPolygon,4326 Geometry,3857 LineStringM", "ST_AsEWKT({shape}::geometry(@))"),
    "GeometryType({shape})",
    # Where several places are nearest, each is right.
    "ST_Length(ST_ShortestLine({shape}, {shape}))",
    *each("ClosestPoint ShortestLine", "ST_AsEWKT(ST_@({line}, {point}))"),
    # For some pairs of lines, PostGIS 3.3 finds no farthest places.
    *each("MaxDistance({line},{point}) DFullyWithin({line},{point},3*{size})", "ST_@"),
    "ST_AsGML(3, ST_SetSRID({shape}, 4326), {digits}, 1)",
    "ST_AsKML(ST_SetSRID({shape}, 4326), {digits})",
    "ST_AsSVG({shape}, 1, {digits})",
    "ST_AsGeoJSON(ST_SetSRID({shape}, 3857), 9, 7)",
    "ST_AsEWKT(ST_GeomFromGeoJSON(ST_AsGeoJSON({shape})))",
    "ST_AsEWKT(ST_GeomFromWKB(ST_AsBinary({shape}, 'XDR'), 4326))",
    "ST_AsEWKT(ST_Buffer({shape}, {number}, 'quad_segs=2 endcap=flat join=mitre'))",
    "ST_AsEWKT(ST_Simplify({shape}, {size}, true))",
    "ST_AsEWKT(ST_ConcaveHull(ST_Points({shape}), {fraction}))",
    "ST_AsEWKT(ST_MinimumBoundingCircle({shape}, 2))",
    "ST_AsEWKT(ST_Snap({shape}, {shape}, {size}))",
    # With an empty shape, PostGIS 3.3 reads memory that it has not set in these three.
    "ST_AsEWKT(ST_AddPoint({line}, ST_Point({number}, {number}), {index}))",
    "ST_AsEWKT(ST_SetPoint({line}, {index}, ST_Point({number}, {number})))",
    "ST_LineLocatePoint(ST_AddPoint({line}, ST_Point(0, 0)), ST_Point({number}, {number}))",
    "ST_AsEWKT(ST_LineInterpolatePoint({line}, {fraction}))",
    "ST_AsEWKT(ST_LineSubstring({line}, {fraction}, {fraction}))",
    "ST_AsEWKT(ST_TileEnvelope(2, {index}, {index}, margin => {fraction}))",
    "ST_AsEWKT(ST_PointFromGeoHash(ST_GeoHash({point}, 7)))",
    "ST_Azimuth({point}, {point})",
    "(SELECT string_agg(ST_AsText(g), ';' ORDER BY g) FROM (VALUES ({point}), ({point}), ({point})) v (g))",
]

OF_GEOGRAPHY = [
    *each("Area Length Perimeter AsEWKT AsGeoJSON", "ST_@({globe_shape})"),
    *each("Area Length", "ST_@({globe_shape}, false)"),
    *each("Distance Intersects", "ST_@({globe_plain}, {globe_plain})"),
    "ST_DistanceSphere({globe_point}::geometry, {globe_plain}::geometry)",
    # PostGIS 3.3 misses that a point lies in a polygon here.
    "ST_DistanceSpheroid({globe_point}::geometry, {globe_line}::geometry)",
    *each("&& <->", "{globe_plain} @ {globe_plain}"),
    "ST_DWithin({globe_plain}, {globe_plain}, {metres})",
    "ST_Covers({globe_area}, {globe_point})",
    "ST_Azimuth({globe_point}, {globe_point})",
    "ST_AsEWKT(ST_Project({globe_point}, {metres}, {number}))",
    "ST_AsEWKT(ST_Centroid({globe_plain}))",
    "ST_AsEWKT(ST_Segmentize({globe_line}, 100000 + {metres}))",
    "ST_AsEWKT(ST_Buffer({globe_point}, {metres} / 10, 2))",
    "ST_AsEWKT(ST_Point(100 * {number}, 100 * {number})::geography)",
]

OF_BOXES = [
    *each("&& @> <@ ~= << >> &< &> <<| |>> &<| |&> <^ >^ <-> #", "{box} @ {box}"),
    *each("@> <-> + - * /", "{box} @ {spot}"),
    *each("area width height center point", "@({box})"),
    *each("&& @> <@ = <> <-> <#> <=>", "{cube} @ {cube}"),
    *each("union inter", "cube_@({cube}, {cube})"),
    *each("dim size is_point", "cube_@({cube})"),
    *each("-> ~>", "{cube} @ {index}"),
    *each("latitude longitude", "@({earth})"),
    "bound_box({box}, {box})",
    "cube_enlarge({cube}, {number}, {index})",
    "cube_subset({cube}, ARRAY[{index}, 1])",
    "cube({cube}, {number}, {number})",
    # Only cubes with the same number of dimensions are in PostgreSQL's order.
    *each("< >=", "cube_subset({cube}, ARRAY[1, 1]) @ cube(ARRAY[{number}, {number}], ARRAY[{number}, {number}])"),
    "polygon(box({spot}, {spot})) @> {spot}",
    "concat_ws(',', {spot}, {spot}, {spot}, {spot}, {spot})::polygon @> {spot}",
    "earth_distance({earth}, {earth})",
    "earth_box({earth}, {metres})",
    "{spot} <@> {spot}",
]

TEMPLATES = OF_GEOMETRY + OF_GEOGRAPHY + OF_BOXES
