import Keys
import Values

/// The method of `gin` and its kin: each key is taken apart as its `TermKind` says, and a term begins with the number of its key.
struct TermMethod: AccessMethod {
  let index: IndexDescriptor
  let keys: [IndexMethod.Key]

  var hasPayloads: Bool { false }

  func postings(of values: Row, by model: (any IndexModel)?) throws(SQLError) -> [Posting] {
    var terms: Set<IndexTerm> = []
    for (number, value) in values.dropFirst(index.leadingKeyCount).enumerated() where !value.isNull {
      let type = index.keys[index.leadingKeyCount + number].expression.type
      for term in try keys[number].terms.terms(of: value, as: type) {
        terms.insert(term.stored(behind: [UInt8(truncatingIfNeeded: number)]))
      }
    }
    if index.isExclusion, let term = try index.conflictTerm(of: values) { terms.insert(term) }
    return terms.sorted(by: KeyRange.isLess).map { Posting(term: $0) }
  }

  func operators(ofKey number: Int) -> [String] { keys[number].terms.operators }

  func query(ofKey number: Int, _ name: String, _ value: Datum, as type: SQLType, _ settings: SearchSettings)
    throws(SQLError) -> TermQuery
  {
    if keys[number].terms == .extent, let window = Extent(of: value, as: type.kind) {
      return .any(ExtentKey(number, of: index).ranges(meeting: window))
    }
    return try keys[number].terms.query(name, value, as: type, settings).ofKey(number)
  }
}
