import Schema
import Values

/// A distance that an index can order by. The raw value is its operator.
enum Metric: String, Sendable {
  case euclidean = "<->"
  case innerProduct = "<#>"
  case cosine = "<=>"
  case taxicab = "<+>"
  case hamming = "<~>"
  case jaccard = "<%>"
}

/// One of pgvector's operator classes of `hnsw` and `ivfflat`.
package struct VectorClass: Sendable {
  package let oid: UInt32
  package let method: IndexMethod.Name
  package let name: String
  package let type: TypeKind
  let metric: Metric

  /// Descriptors have these ids: a new class goes at the end of the list.
  package static let all: [VectorClass] = {
    let metrics: [(String, Metric)] = [
      ("l2", .euclidean), ("ip", .innerProduct), ("cosine", .cosine), ("l1", .taxicab),
    ]
    var classes: [VectorClass] = []
    func add(_ method: IndexMethod.Name, _ type: TypeKind, _ metrics: some Sequence<(String, Metric)>) {
      for (word, metric) in metrics {
        let name = "\(TypeCatalog.entry(type).internalName)_\(word)_ops"
        classes.append(
          VectorClass(oid: 16_220 + UInt32(classes.count), method: method, name: name, type: type, metric: metric))
      }
    }
    for type in [TypeKind.vector, .halfvec, .sparsevec] { add(.hnsw, type, metrics) }
    for type in [TypeKind.vector, .halfvec] { add(.ivfflat, type, metrics.prefix(3)) }
    add(.hnsw, .bit, [("hamming", .hamming), ("jaccard", .jaccard)])
    add(.ivfflat, .bit, [("hamming", .hamming)])
    return classes
  }()

  package var isStandard: Bool { method == .ivfflat && type == .vector && metric == .euclidean }

  /// The elements of a sparse vector would have to be written out.
  package var isServed: Bool { type != .sparsevec }

  /// - Parameter options: the storage parameters of an index, each as `name=value`.
  /// - Throws: pgvector's errors for values that it does not take.
  package static func require(options: [String]) throws(SQLError) {
    func value(_ name: String, in range: ClosedRange<Int>) throws(SQLError) -> Int? {
      guard let text = options.last(where: { $0.hasPrefix(name + "=") })?.dropFirst(name.count + 1) else { return nil }
      guard let value = Double(text).flatMap({ Int(exactly: $0.rounded()) }) else {
        throw SQLError(.invalidParameterValue, "invalid value for integer option \"\(name)\": \(text)")
      }
      guard range.contains(value) else {
        throw SQLError(
          .invalidParameterValue, "value \(text) out of bounds for option \"\(name)\"",
          detail: "Valid values are between \"\(range.lowerBound)\" and \"\(range.upperBound)\".")
      }
      return value
    }
    _ = try value("lists", in: 1...32_768)
    guard try 2 * (value("m", in: 2...100) ?? 16) > value("ef_construction", in: 4...1_000) ?? 64 else { return }
    throw SQLError(.invalidParameterValue, "ef_construction must be greater than or equal to 2 * m")
  }

  /// - Throws: pgvector's errors for a key that an index cannot have.
  package func require(key: SQLType) throws(SQLError) {
    guard case .length(let dimensions) = key.modifier else {
      throw SQLError(.invalidParameterValue, "column does not have dimensions")
    }
    let most = type == .bit ? 64_000 : type == .halfvec ? 4_000 : 2_000
    guard dimensions > most else { return }
    throw SQLError(.programLimitExceeded, "column cannot have more than \(most) dimensions for \(method) index")
  }
}
