import Values

extension IndexDescriptor {
  package func conflictGroup(of values: Row) throws(SQLError) -> IndexTerm {
    var bytes: IndexTerm = []
    for (place, key) in (method?.keys ?? []).enumerated() where key.exclusionOperator == "=" {
      bytes += try TermKind.ordered(values[place], as: keys[place].expression.type)
    }
    return IndexTerm(bigEndian: IndexTerm.fnv(bytes))
  }

  /// The first key whose intervals conflict only where they meet.
  private var narrowingKey: Int? {
    method?.keys.firstIndex { $0.terms == .interval && ($0.exclusionOperator == "&&" || $0.exclusionOperator == "-|-") }
  }

  /// Nil where a key is NULL.
  func conflictTerm(of values: Row) throws(SQLError) -> IndexTerm? {
    if values.contains(where: \.isNull) { return nil }
    return [0xfe] + (try conflictGroup(of: values)) + (narrowingKey.flatMap { IntervalTerms(values[$0])?.term } ?? [])
  }

  package func termsConflicting(with values: Row) throws(SQLError) -> [TermRange] {
    let group = [0xfe] + (try conflictGroup(of: values))
    guard let narrowingKey else { return [TermRange(first: group, last: group)] }
    return IntervalTerms(values[narrowingKey])?.meeting.map { $0.prefixed(by: group) } ?? []
  }
}
