import Keys
import Values

extension IndexDescriptor {
  package func conflictGroup(of values: Row) throws(SQLError) -> IndexTerm {
    var bytes: IndexTerm = []
    for (place, key) in zip(leadingKeyCount..., method?.keys ?? []) where key.exclusionOperator == "=" {
      bytes += try TermKind.ordered(values[place], as: keys[place].expression.type)
    }
    return IndexTerm(bigEndian: FNV.hash(bytes))
  }

  /// The first key whose intervals conflict only where they meet.
  private var narrowingKey: Int? {
    method?.keys.firstIndex { $0.terms == .interval && ($0.exclusionOperator == "&&" || $0.exclusionOperator == "-|-") }
  }

  /// Nil where a key is NULL.
  func conflictTerm(of values: Row) throws(SQLError) -> IndexTerm? {
    if values.contains(where: \.isNull) { return nil }
    return [0xfe] + (try conflictGroup(of: values))
      + (narrowingKey.flatMap { IntervalTerms(values[leadingKeyCount + $0])?.term } ?? [])
  }

  /// Where parts that must all hold name one group and some intervals, the group's own terms take the place of these parts.
  package func narrowedToGroup(_ parts: [TermQuery]) -> [TermQuery] {
    guard leadingKeyCount == 0, let narrowingKey, let method else { return parts }
    var rest = parts
    func takeRanges(ofKey number: Int) -> [TermRange]? {
      for case (let place, .any(let ranges)) in rest.enumerated() where ranges.allSatisfy({ $0.first[0] == number }) {
        rest.remove(at: place)
        return ranges.map { TermRange(first: Array($0.first.dropFirst()), last: Array($0.last.dropFirst())) }
      }
      return nil
    }
    var bytes: IndexTerm = []
    for (number, key) in method.keys.enumerated() where number != narrowingKey {
      guard key.exclusionOperator == "=", key.terms == .value, let ranges = takeRanges(ofKey: number),
        ranges.count == 1,
        ranges[0].isSingle, ranges[0].first.count < IndexTerm.storedBytesMax
      else { return parts }
      bytes += ranges[0].first
    }
    guard !bytes.isEmpty, let intervals = takeRanges(ofKey: narrowingKey) else { return parts }
    let group = [0xfe] + IndexTerm(bigEndian: FNV.hash(bytes))
    return rest + [.any(intervals.map { $0.prefixed(by: group) })]
  }

  package func termsConflicting(with values: Row) throws(SQLError) -> [TermRange] {
    let group = [0xfe] + (try conflictGroup(of: values))
    guard let narrowingKey else { return [TermRange(first: group, last: group)] }
    return IntervalTerms(values[leadingKeyCount + narrowingKey])?.meeting.map { $0.prefixed(by: group) } ?? []
  }
}
