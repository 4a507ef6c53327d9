import Glibc

/// A place on Redis's spherical earth, in degrees. Its score in a sorted set has 26 bits of each coordinate, interleaved.
struct GeoPoint {
  let longitude: Double
  let latitude: Double

  static var latitudeMax: Double { 85.05112878 }
  static var earthRadiusMeters: Double { 6372797.560856 }
  static var radiansPerDegree: Double { .pi / 180 }

  /// Which of 2^`bits` equal parts of `-limit..<limit` holds a coordinate. The limit itself lies in one more part.
  static func cell(of coordinate: Double, within limit: Double, bits: Int = 26) -> Int {
    Int(((coordinate + limit) / (2 * limit) * Double(1 << bits)).rounded(.down))
  }

  static func hash(column: Int, row: Int) -> Int {
    var hash = 0
    for bit in 0...26 { hash |= ((column >> bit & 1) << 1 | (row >> bit & 1)) << (2 * bit) }
    return hash
  }

  func hash(latitudeMax: Double = latitudeMax) -> Int {
    Self.hash(column: Self.cell(of: longitude, within: 180), row: Self.cell(of: latitude, within: latitudeMax))
  }

  /// The standard geohash. Its eleventh letter is always 0.
  var text: Bytes {
    let letters = Bytes(text: "0123456789bcdefghjkmnpqrstuvwxyz")
    let hash = hash(latitudeMax: 90)
    return (1...10).map { letters[hash >> (52 - 5 * $0) & 31] } + [letters[0]]
  }

  var reply: Reply { .array([.coordinate(longitude), .coordinate(latitude)]) }

  /// By the haversine formula.
  func meters(to other: Self) -> Double {
    let from = latitude * Self.radiansPerDegree
    let to = other.latitude * Self.radiansPerDegree
    let east = sin((other.longitude * Self.radiansPerDegree - longitude * Self.radiansPerDegree) / 2)
    if east == 0 { return Self.earthRadiusMeters * abs(to - from) }
    let north = sin((to - from) / 2)
    let haversine = north * north + cos(from) * cos(to) * east * east
    return 2 * Self.earthRadiusMeters * asin(min(1, haversine.squareRoot()))
  }
}

extension GeoPoint {
  init(_ args: inout Arguments) throws {
    self.init(longitude: try args.double(), latitude: try args.double())
    if abs(longitude) <= 180, abs(latitude) <= Self.latitudeMax { return }
    let pair = [longitude, latitude].map { Numbers.text($0, decimals: 6).text }
    throw CommandError("invalid longitude,latitude pair \(pair[0]),\(pair[1])")
  }

  /// The middle of the score's cell.
  init(score: Double) {
    let hash = Int(exactly: score.rounded(.towardZero)) ?? 0
    func middle(_ bits: Int, within limit: Double) -> Double {
      var cell = 0
      for bit in 0..<32 { cell |= (bits >> (2 * bit) & 1) << bit }
      func edge(_ cell: Int) -> Double { Double(cell) / 0x1p26 * (2 * limit) - limit }
      return min(limit, (edge(cell) + edge(cell + 1)) / 2)
    }
    self.init(longitude: middle(hash >> 1, within: 180), latitude: middle(hash, within: Self.latitudeMax))
  }
}
