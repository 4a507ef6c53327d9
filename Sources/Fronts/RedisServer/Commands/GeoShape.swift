import Glibc

/// The area of a search around its center, in meters.
enum GeoShape {
  case circle(radius: Double)
  case box(halfWidth: Double, halfHeight: Double)

  func contains(_ point: GeoPoint, around center: GeoPoint) -> Bool {
    switch self {
    case .circle(let radius): return center.meters(to: point) <= radius
    case .box(let halfWidth, let halfHeight):
      let corner = GeoPoint(longitude: center.longitude, latitude: point.latitude)
      return corner.meters(to: center) <= halfHeight && point.meters(to: corner) <= halfWidth
    }
  }

  /// How far it reaches from its center: in radians of each coordinate, and in meters.
  private func reach(at latitude: Double) -> (east: Double, north: Double, meters: Double) {
    func angle(_ meters: Double) -> Double { min(.pi, meters / GeoPoint.earthRadiusMeters) }
    let latitude = abs(latitude) * GeoPoint.radiansPerDegree
    switch self {
    case .circle(let radius):
      let hasPole = latitude + angle(radius) >= .pi / 2
      return (hasPole ? .pi : asin(min(1, sin(angle(radius)) / cos(latitude))), angle(radius), radius)
    case .box(let halfWidth, let halfHeight):
      let narrowest = cos(min(latitude + angle(halfHeight), GeoPoint.latitudeMax * GeoPoint.radiansPerDegree))
      return (2 * asin(min(1, sin(angle(halfWidth) / 2) / narrowest)), angle(halfHeight), hypot(halfWidth, halfHeight))
    }
  }

  /// The scores of a few cells that cover it: the center's, and then its neighbours in the order in which Redis visits them.
  func scores(around center: GeoPoint) -> [Range<Int>] {
    let reach = reach(at: center.latitude)
    // At the equator a cell is two to four times as wide as the reach.
    var bits = Int(min(26, max(1, log2(20_037_726.37 / abs(reach.meters)).rounded(.down))))
    /// Nil where the shape reaches beyond the neighbours.
    func cells(_ middle: Double, _ radians: Double, within limit: Double) -> [Int]? {
      let degrees = radians / GeoPoint.radiansPerDegree + 1e-9
      let own = GeoPoint.cell(of: middle, within: limit, bits: bits)
      let first = GeoPoint.cell(of: middle - degrees, within: limit, bits: bits)
      let last = GeoPoint.cell(of: middle + degrees, within: limit, bits: bits)
      guard bits == 1 || first >= own - 1 && last <= own + 1 else { return nil }
      let count = 1 << bits
      let near = [own, own + 1, own - 1].filter((first...last).contains).map { ($0 + count) % count }
      return first < 0 || last >= count ? near + [count] : near
    }
    while true {
      if let columns = cells(center.longitude, reach.east, within: 180),
        let rows = cells(center.latitude, reach.north, within: GeoPoint.latitudeMax)
      {
        var hashes = rows.map { GeoPoint.hash(column: columns[0], row: $0) }
        for row in rows { hashes += columns.map { GeoPoint.hash(column: $0, row: row) } }
        let size = 1 << (52 - 2 * bits)
        var seen: Set<Int> = []
        return hashes.filter { seen.insert($0).inserted }.map { $0 * size..<($0 + 1) * size }
      }
      bits -= 1
    }
  }
}
