import Values

/// Values that are computed one after the other and kept together: the columns of a row, the arguments of a call. Each has its own
/// limit, and a statement can ask for very many.
struct GatheredValues {
  private(set) var values: [Datum] = []
  private let isCounted: Bool
  private var bytes = 0

  private static let bytesMax = 256 << 20

  init(count: Int) {
    values.reserveCapacity(count)
    // So few fit in any case.
    isCounted = count > 4
  }

  /// - Throws: 53200.
  mutating func append(_ value: Datum) throws(SQLError) {
    if isCounted {
      bytes += value.heapSizeEstimate
      guard bytes <= Self.bytesMax else { throw .valuesTooLarge }
    }
    values.append(value)
  }
}

extension SQLError {
  /// Of several rows: fewer of them may do.
  package static let valuesTooLarge = SQLError(
    .outOfMemory, "out of memory", detail: "Values that are computed together take too much.",
    hint: "Compute shorter values, or fewer at a time."
  ).with(.valuesTooLarge)
}
