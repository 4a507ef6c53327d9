import Keys
import Values

/// The terms of a `jsonb`. That of a scalar is a hash of it and of the keys that lead to it; arrays on the way do not count.
enum JSONTerms {
  private static let root = FNV.hash([])

  private static func path(_ path: UInt64, _ key: some Sequence<UInt8>) -> UInt64 {
    FNV.hash(CollectionOfOne(0xff), from: FNV.hash(key, from: path))
  }

  static func term(ofKey key: String) -> IndexTerm { [2] + key.utf8 }

  private static func collect(_ value: JSONB.Part, at path: UInt64, into terms: inout [IndexTerm]) {
    func add(_ kind: UInt8, _ text: some Sequence<UInt8>) {
      let start = FNV.hash(CollectionOfOne(kind), from: path)
      terms.append([1] + IndexTerm(bigEndian: FNV.hash(text, from: start)))
    }
    switch value.kind {
    case .null, .boolean: add(0, value.description.utf8)
    case .number: add(1, (value.number ?? .zero).trimmed.description.utf8)
    case .string: add(2, value.utf8)
    case .array: for element in value.values { collect(element, at: path, into: &terms) }
    case .object:
      for (name, member) in zip(value.names, value.values) {
        collect(member, at: Self.path(path, name.utf8), into: &terms)
      }
    }
  }

  /// - Parameter withKeys: adds what `?` looks for: the keys of an object, the strings of an array, or a string.
  static func all(of value: JSONB.Part, withKeys: Bool) -> [IndexTerm] {
    var terms: [IndexTerm] = []
    collect(value, at: root, into: &terms)
    guard withKeys else { return terms }
    let keys = value.kind == .object ? Array(value.names) : value.kind == .array ? Array(value.values) : [value]
    return terms + keys.compactMap(\.string).map(term)
  }

  static func query(_ name: String, _ value: Datum, withKeys: Bool) throws(SQLError) -> TermQuery {
    switch value {
    case .jsonb(let document):
      let contained = document.root
      let scalars = all(of: contained, withKeys: false)
      return .and(TermQuery.terms(scalars.isEmpty ? all(of: contained, withKeys: withKeys) : scalars))
    case .text(let key): return .term(term(ofKey: key))
    case .array(let keys):
      let terms = TermQuery.terms(
        keys.elements.compactMap { if case .text(let key) = $0 { term(ofKey: key) } else { nil } })
      return name == "?|" ? .or(terms) : .and(terms)
    case .bytes(let held):
      let node = try JSONPath(held: held).node
      // A predicate yields a value, true or not.
      return name == "@@" ? needed(by: node, current: nil) : follow(node, current: nil).needed
    default: return .all
    }
  }

  /// What a document needs for a predicate to be true.
  /// - Parameter current: the path of `@`, if it is known.
  private static func needed(by predicate: JSONPath.Node, current: UInt64?) -> TermQuery {
    switch predicate {
    case .binary(.and, let left, let right):
      return .and([needed(by: left, current: current), needed(by: right, current: current)])
    case .binary(.or, let left, let right):
      return .or([needed(by: left, current: current), needed(by: right, current: current)])
    case .binary(.equal, let operand, .literal(let value)), .binary(.equal, .literal(let value), let operand):
      let (path, filters) = follow(operand, current: current)
      var terms: [IndexTerm] = []
      if let path { collect(value.root, at: path, into: &terms) }
      return .and(TermQuery.terms(terms) + [filters])
    case .exists(let operand): return follow(operand, current: current).needed
    default: return .all
    }
  }

  /// The path that an expression leads to, if it is known, and what its filters need.
  private static func follow(_ node: JSONPath.Node, current: UInt64?) -> (path: UInt64?, needed: TermQuery) {
    switch node {
    case .root: return (root, .all)
    case .current: return (current, .all)
    case .path(let start, let steps):
      var (place, filters) = follow(start, current: current)
      for step in steps {
        switch step {
        case .member(let key): place = place.map { path($0, key.utf8) }
        case .allElements, .elements: break
        case .filter(let condition): filters = .and([filters, needed(by: condition, current: place)])
        case .allMembers, .descendants, .method, .datetime, .conversion: place = nil
        }
      }
      return (place, filters)
    default: return (nil, .all)
    }
  }
}
