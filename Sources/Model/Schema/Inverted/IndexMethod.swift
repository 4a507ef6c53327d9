import Coding

/// What an index has beyond a btree: another access method, an exclusion constraint, or operator classes and options to show.
package struct IndexMethod: Sendable {
  package enum Name: String, Coded, Sendable, CaseIterable {
    case btree, hash, gist, gin, spgist, brin, bloom, hnsw, ivfflat
  }

  package struct Key: Sendable {
    /// `pg_opclass.oid`.
    package var operatorClass: UInt32
    /// The parameters of the class, each as `name=value`.
    package var options: [String]
    package var terms: TermKind
    /// Of an exclusion constraint: two rows conflict if these operators hold for all keys.
    package var exclusionOperator: String?

    package init(operatorClass: UInt32, options: [String], terms: TermKind, exclusionOperator: String?) {
      self.operatorClass = operatorClass
      self.options = options
      self.terms = terms
      self.exclusionOperator = exclusionOperator
    }
  }

  package var name: Name
  /// One for each key that the user has named.
  package var keys: [Key]
  /// The storage parameters, each as `name=value`. Most tune PostgreSQL's pages, and are only shown.
  package var options: [String]
  /// Whether it keeps a key `WITHOUT OVERLAPS`. That is an exclusion constraint whose last key is a range, and never an empty one.
  package var isTemporal = false

  package init(name: Name, keys: [Key], options: [String]) {
    self.name = name
    self.keys = keys
    self.options = options
  }

  package var isExclusion: Bool { keys.first?.exclusionOperator != nil }

  /// Whether a row has an entry for each of its terms. An ordered index serves a btree, or one key that is compared as a whole.
  package var isInverted: Bool {
    isExclusion || name != .btree && (keys.count > 1 || keys.contains { $0.terms != .value })
  }
}

extension IndexDescriptor {
  package var isInverted: Bool { method?.isInverted ?? false }
  package var isExclusion: Bool { method?.isExclusion ?? false }
  package var isTemporal: Bool { method?.isTemporal ?? false }

  /// Of an inverted index: the keys in front of the term. That of a partitioned table has the number of the partition there.
  package var leadingKeyCount: Int { keys.count - (method?.keys.count ?? keys.count) }
}

extension IndexMethod: Record {
  package static var blank: Self { Self(name: .btree, keys: [], options: []) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&name)
    // Each key repeats this flag beside its kind of terms.
    var isMarked = isTemporal
    let blankKey = Key(operatorClass: 0, options: [], terms: .value, exclusionOperator: nil)
    try coder.array(&keys, blank: blankKey) { coder, key throws(CodingError) in
      try coder.field(&key.operatorClass)
      try coder.field(&key.options)
      try coder.flags(known: 255)
      try coder.bits(&key.terms, mask: 127)
      coder.flag(&isMarked, bit: 128)
      try coder.field(&key.exclusionOperator)
    }
    isTemporal = isMarked
    try coder.field(&options)
  }
}
