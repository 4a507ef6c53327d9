import Coding
import Keys
import Values

/// The shares of a confined table's rows that have its most common values or terms, without these.
///
/// Each share stands under a fingerprint: 12 bits of a hash. It lets a reader test a guess, as the planner does. Only a value that many
/// rows have gets one, so the shares tell nothing of a single row.
package struct CommonShares: Sendable {
  package var byFingerprint: [UInt16: Double]

  private static let shareMin = 0.005
  private static let rowsMin = 100.0

  package init(byFingerprint: [UInt16: Double] = [:]) { self.byFingerprint = byFingerprint }

  /// - Parameter rowCount: of the table.
  init(terms: [IndexTerm: Double], rowCount: Double) {
    let common = terms.filter { $0.value >= Self.shareMin && $0.value * rowCount >= Self.rowsMin }
    byFingerprint = Dictionary(common.map { (Self.fingerprint(of: $0.key), $0.value) }, uniquingKeysWith: max)
  }

  init(values: [ColumnStatistics.CommonValue], rowCount: Double) {
    let terms = Dictionary(values.map { (Self.bytes(of: $0.value), $0.fraction) }, uniquingKeysWith: max)
    self.init(terms: terms, rowCount: rowCount)
  }

  /// A guess for a term without a share: the geometric mean of one row and of the most rows that may lack one.
  static func unlistedShare(rowCount: Double) -> Double { min(rowCount, rowsMin).squareRoot() / max(1, rowCount) }

  package var isEmpty: Bool { byFingerprint.isEmpty }

  /// The largest first.
  package var all: [Double] { byFingerprint.values.sorted(by: >) }

  /// Nil for most terms that are not common.
  package func share(ofTerm term: IndexTerm) -> Double? { byFingerprint[Self.fingerprint(of: term)] }

  /// Nil for most values that are not common.
  package func share(of value: Datum) -> Double? { isEmpty ? nil : share(ofTerm: Self.bytes(of: value)) }

  /// Integers of all widths have the same bytes.
  private static func bytes(of value: Datum) -> [UInt8] {
    var writer = ByteWriter()
    switch value {
    case .int2(let number): writer.write(Datum.int8(Int64(number)))
    case .int4(let number): writer.write(Datum.int8(Int64(number)))
    default: writer.write(value)
    }
    return writer.bytes
  }

  /// Stored statistics depend on it. The product spreads the last bytes over the hash's first bits.
  private static func fingerprint(of bytes: [UInt8]) -> UInt16 {
    UInt16((FNV.hash(bytes) &* 0x9e37_79b9_7f4a_7c15) >> 52)
  }
}
