import Expressions
import Values

extension Section {
  mutating func defineFormats() {
    defineReaders()
    defineWriters()
    defineMarkup()
    defineCasts()
  }

  private mutating func defineReaders() {
    let kinds: [(String, Shape.Kind?)] = [
      ("geom", nil), ("point", .point), ("line", .line), ("poly", .polygon), ("polygon", .polygon),
      ("mpoint", .multiPoint),
      ("mline", .multiLine), ("mpoly", .multiPolygon), ("geomcoll", .collection),
      ("multipoint", .multiPoint), ("multilinestring", .multiLine), ("multipolygon", .multiPolygon),
    ]
    for (name, kind) in kinds {
      for rest in ["", ", int"] {
        function("st_\(name)fromtext(text\(rest)) geometry") {
          try $0.placed(WKTReader.read($0.text(0), in: $0.workspace), as: kind)
        }
        function("st_\(name)fromwkb(bytea\(rest)) geometry") {
          try $0.placed(Geometry(wkb: $0.bytes(0), in: $0.workspace), as: kind)
        }
      }
    }
    function("st_geometryfromtext($) geometry", for: "text text,int") {
      try $0.placed(WKTReader.read($0.text(0), in: $0.workspace), as: nil)
    }
    function("$(text) geometry", for: "st_geomfromewkt geomfromewkt st_wkttosql") { try $0.geometry() }
    function("$(bytea) geometry", for: "st_geomfromewkb geomfromewkb st_wkbtosql") {
      try Geometry(wkb: $0.bytes(0), in: $0.workspace)
    }
    function("st_$fromtext(text) geography", for: "geog geography") { try WKTReader.read($0.text(0), in: $0.workspace) }
    function("st_geogfromwkb(bytea) geography") { try WKBReader.read($0.bytes(0)[...], in: $0.workspace) }
    function("st_geomfromgeojson(text) geometry") { try GeoJSON.read($0.text(0), in: $0.workspace) }
    function("st_geomfromgeojson($) geometry", for: "json jsonb") {
      try GeoJSON.read($0.arguments.argument(0).jsonText(), in: $0.workspace)
    }
    function("st_box2dfromgeohash($) box2d", for: "text text,int") { try $0.cell() }
    function("st_geomfromgeohash($) geometry", for: "text text,int") { Geometry(shape: try $0.cell().flatShape) }
    function("st_pointfromgeohash($) geometry", for: "text text,int") {
      Geometry(shape: Shape(point: try $0.cell().low.toward($0.cell().high, by: 0.5)))
    }
  }

  private mutating func defineWriters() {
    let plain = "geometry geography text geometry,int geography,int"
    function("st_astext($) text", for: plain) {
      try WKTWriter(
        geometry: $0.geometry(), decimals: $0.integer(1, or: 15), isExtended: false, workspace: $0.workspace
      ).text()
    }
    function("st_asewkt($) text", for: plain) {
      try WKTWriter(geometry: $0.geometry(), decimals: $0.integer(1, or: 15), isExtended: true, workspace: $0.workspace)
        .text()
    }
    function("st_asbinary($) bytea", for: "geometry geography geometry,text geography,text") {
      Datum.bytes(try $0.wkb(isExtended: false))
    }
    function("st_asewkb($) bytea", for: "geometry geometry,text") { Datum.bytes(try $0.wkb(isExtended: true)) }
    function("st_ashexewkb($) text", for: "geometry geometry,text") {
      let bytes = try $0.wkb(isExtended: true)
      try $0.workspace.reserve(bytes: 2 * bytes.count)
      return String(decoding: Hex.text(bytes), as: UTF8.self)
    }
    let json: Body = {
      try GeoJSON.text($0.geometry(), decimals: $0.integer(1, or: 9), options: $0.integer(2, or: 8), in: $0.workspace)
    }
    function("st_asgeojson(geom geometry, maxdecimaldigits int=9, options int=8) text", json)
    function("st_asgeojson(geog geography, maxdecimaldigits int=9, options int=0) text", json)
    function("st_asgeojson(text) text", json)
    function(
      "st_asgeojson(r record, geom_column text='', maxdecimaldigits int=9, pretty_bool bool=false) text",
      volatility: .stable
    ) {
      try $0.feature()
    }
    function("st_geohash(geom $, maxchars int=0) text", for: "geometry geography") { call in
      try Bounds(of: call.geometry()).map { try Geohash.text(of: $0, length: call.integer(1)) }
    }
  }

  private mutating func defineMarkup() {
    let svg: Body = {
      try $0.geometry().shape.svg(
        isRelative: $0.integer(1) != 0, decimals: max(0, $0.integer(2, or: 15)), in: $0.workspace)
    }
    function("st_assvg(geom $, rel int=0, maxdecimaldigits int=15) text", for: "geometry geography", svg)
    function("st_assvg(text) text", svg)
    let kml: Body = { call in
      let geometry = try call.geometry().transformed(to: ShapeModifier.standardSRID, call)
      if geometry.isEmpty { return nil }
      guard geometry.kind != .collection else {
        throw SQLError.spatial("lwgeom_to_kml2: 'GeometryCollection' geometry type not supported")
      }
      return try MarkupWriter(
        format: .kml, geometry: geometry, decimals: call.integer(1, or: 15), prefix: call.text(2),
        workspace: call.workspace
      )
      .text(system: nil)
    }
    function("st_askml(geom $, maxdecimaldigits int=15, nprefix text='') text", for: "geometry geography", kml)
    function("st_askml(text) text", kml)
    function("st_asgml(geom $, maxdecimaldigits int=15, options int=0) text", for: "geometry geography") {
      try $0.gml(version: 2, at: 0)
    }
    function("st_asgml(text) text") { try $0.gml(version: 2, at: 0) }
    function(
      "st_asgml(version int, geom $, maxdecimaldigits int=15, options int=0, nprefix text='gml') text",
      for: "geometry geography"
    ) {
      try $0.gml(version: $0.integer(0), at: 1)
    }
  }

  /// `geometry(value)` is that value's cast.
  private mutating func defineCasts() {
    let casts: [(to: TypeKind, from: [TypeKind])] = [
      (.geometry, [.text, .bytea, .point, .geography, .box2d, .box3d]), (.geography, [.bytea, .geometry]),
      (.box2d, [.geometry, .box3d]),
      (.box3d, [.geometry, .box2d]),
    ]
    for (target, sources) in casts {
      let name = TypeCatalog.entry(target).internalName
      for source in sources {
        let cast = Cast(from: SQLType(source), to: SQLType(target), isExplicit: true)
        function("\(name)(\(TypeCatalog.entry(source).internalName)) \(name)") {
          try cast.apply($0.arguments.argument(0), $0.context)
        }
      }
    }
  }
}

extension SpatialArguments {
  /// With the SRID of the second argument. Nil for another kind than the one that is asked for.
  fileprivate func placed(_ given: Geometry, as kind: Shape.Kind?) throws -> Geometry? {
    var geometry = given
    if count > 1 { geometry.srid = try srid(1) }
    return kind ?? geometry.kind == geometry.kind ? geometry : nil
  }

  /// A row as a feature of GeoJSON. Its shape is the column that the second argument names, or else the first of a spatial type.
  fileprivate func feature() throws -> String {
    let name = try text(1)
    guard case .record(let row) = try arguments.argument(0),
      let place = row.fields.firstIndex(where: { $0.type.kind.isShape && (name.isEmpty || $0.name == name) })
    else { throw SQLError(.invalidParameterValue, "geometry column is missing") }
    let shape =
      row.values[place].isNull
      ? #"{"type": null}"#
      : try GeoJSON.text(
        Geometry(held: row.values[place].byteArray(), in: workspace), decimals: integer(2), options: 8, in: workspace)
    let properties = try row.fields.indices.filter { $0 != place }.map {
      quotedJSON(row.fields[$0].name) + ": " + (try jsonText(row.values[$0], row.fields[$0].type, context))
    }
    try workspace.reserve(letters: properties.reduce(0) { $0 + $1.utf8.count })
    let list = properties.joined(separator: try flag(3) ? ",\n " : ", ")
    return #"{"type": "Feature", "geometry": \#(shape), "properties": {\#(list)}}"#
  }

  fileprivate func cell() throws -> Bounds {
    let length = try integer(1, or: -1)
    return try Geohash.cell(text(0).prefix(length < 0 ? .max : length))
  }

  fileprivate func wkb(isExtended: Bool) throws -> [UInt8] {
    try WKBWriter.bytes(
      geometry(), isExtended: isExtended, isBigEndian: text(1).uppercased().hasPrefix("XDR"), in: workspace)
  }

  /// - Parameter start: the place of the shape among the arguments.
  fileprivate func gml(version: Int, at start: Int) throws -> String? {
    guard version == 2 || version == 3 else { throw SQLError.spatial("Only GML 2 and GML 3 are supported") }
    let options = try integer(start + 2)
    guard options & ~1 == 0 else {
      throw SQLError(.featureNotSupported, "other options of GML than 1 are not supported")
    }
    let geometry = try geometry(start)
    if geometry.isEmpty { return nil }
    let writer = try MarkupWriter(
      format: version == 2 ? .gml2 : .gml3, geometry: geometry, decimals: integer(start + 1, or: 15),
      prefix: text(start + 3, or: "gml"), workspace: workspace)
    return try writer.text(
      system: geometry.srid == 0 ? nil : try ReferenceSystems.name(of: geometry.srid, isLong: options == 1))
  }
}
