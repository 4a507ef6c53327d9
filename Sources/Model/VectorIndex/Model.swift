import Coding
import Schema

/// The centers of an index's lists.
final class Model: IndexModel {
  /// Of the rows. The centers are counted from here, so that their 16 bits go to what tells rows apart.
  let mean: Point
  let centers: NarrowPoints
  /// Those that had an entry at the training.
  let rowCount: Int
  /// How many lists a search for ten rows has to read.
  let probeCount: Int
  /// Whether vectors of zeros have entries although they have no angle.
  let keepsZeros: Bool
  /// Nearly all rows of the training lie within this squared distance of a center. Nil in a model from before cluster version 13.
  let radiusSquare: Double?

  /// So a term never begins as that of a model does.
  static let listsMax = 16_384
  static let termOfZeros = term(ofList: listsMax)

  init(
    mean: Point, centers: NarrowPoints, rowCount: Int, probeCount: Int, keepsZeros: Bool = false,
    radiusSquare: Double? = nil
  ) {
    self.radiusSquare = radiusSquare
    self.keepsZeros = keepsZeros
    (self.mean, self.centers, self.rowCount, self.probeCount) = (mean, centers, rowCount, probeCount)
  }

  /// One list, around zero.
  convenience init(untrained width: Int) {
    let zero = Point(repeating: 0, count: width)
    self.init(mean: zero, centers: NarrowPoints(zero), rowCount: 0, probeCount: 1)
  }

  static func term(ofList list: Int) -> IndexTerm {
    [UInt8(truncatingIfNeeded: list >> 8), UInt8(truncatingIfNeeded: list)]
  }

  /// Of equally near ones the first.
  /// - Parameter point: counted from the mean.
  func nearestList(to point: Point) -> Int {
    centers.scores(for: NarrowPoints(point), areProducts: false).placeOfLeast
  }

  /// The lists in the order in which a query reads them: the squared distance of each center, or its negative product.
  /// - Returns: also the point that the codes are compared with, and the unit of its narrow form.
  func scores(for query: Point, areProducts: Bool) -> (scores: [Double], point: Point, unit: Double) {
    var point = query
    if !areProducts { point.add(mean, times: -1) }
    let (narrow, shared) = (NarrowPoints(point), areProducts ? -point.dot(mean) : point.dot(point))
    return (centers.scores(for: narrow, areProducts: areProducts).map { $0 + shared }, point, narrow.units[0])
  }

  // MARK: - Stored form

  var bytes: [UInt8] {
    var writer = ByteWriter(reservingCapacity: 2 * centers.elements.count + 8 * (mean.count + centers.count) + 32)
    writer.write(Format.vectorModel.version)
    writer.writeCount(rowCount)
    writer.writeCount(probeCount)
    for numbers in [mean, centers.units] { writer.writeArray(numbers) { $0.write($1) } }
    writer.write(centers.elements.withUnsafeBytes { Array($0) })
    if keepsZeros || radiusSquare != nil { writer.write(keepsZeros) }
    if let radiusSquare { writer.write(radiusSquare) }
    return writer.bytes
  }

  convenience init(_ bytes: [UInt8]) throws(CodingError) {
    var reader = ByteReader(bytes)
    func numbers() throws(CodingError) -> [Double] {
      try reader.readArray(minimumSize: 8) { reader throws(CodingError) in try reader.readDouble() }
    }
    try reader.readFormat(Format.vectorModel.version, of: "model of a vector index")
    let (rowCount, probeCount): (UInt32, UInt16) = (try reader.readNarrow(), try reader.readNarrow())
    let (mean, units) = (try numbers(), try numbers())
    let elements = try reader.readBytes().withUnsafeBytes { Array($0.bindMemory(to: Int16.self)) }
    let keepsZeros = reader.isAtEnd ? false : try reader.readBool()
    let radiusSquare = reader.isAtEnd ? nil : try reader.readDouble()
    guard reader.isAtEnd, radiusSquare.map({ $0 > 0 }) ?? true, !mean.isEmpty, mean.count % 64 == 0,
      (1...Self.listsMax).contains(units.count),
      elements.count == units.count * mean.count, (mean + units).allSatisfy(\.isFinite)
    else { throw .malformed(what: "model of a vector index") }
    self.init(
      mean: mean, centers: NarrowPoints(width: mean.count, elements: elements, units: units), rowCount: Int(rowCount),
      probeCount: Int(probeCount), keepsZeros: keepsZeros, radiusSquare: radiusSquare)
  }
}
