import Coding

/// What an index has beyond a btree: another access method, an exclusion constraint, or operator classes and options to show.
package struct IndexMethod: Sendable {
  package enum Name: String, Sendable, CaseIterable { case btree, hash, gist, gin, spgist, brin, bloom, hnsw, ivfflat }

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

  /// A bit of the stored kind of terms of each key.
  fileprivate static let temporalMark: UInt8 = 128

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

extension ByteWriter {
  mutating func write(_ method: IndexMethod) {
    write(method.name.rawValue)
    writeArray(method.keys) { writer, key in
      writer.writeVarint(UInt64(key.operatorClass))
      writer.writeArray(key.options) { $0.write($1) }
      writer.write(key.terms.rawValue | (method.isTemporal ? IndexMethod.temporalMark : 0))
      writer.writeOptional(key.exclusionOperator) { $0.write($1) }
    }
    writeArray(method.options) { $0.write($1) }
  }
}

extension ByteReader {
  mutating func readIndexMethod() throws(CodingError) -> IndexMethod {
    func text(_ reader: inout Self) throws(CodingError) -> String { try reader.readString() }
    guard let name = IndexMethod.Name(rawValue: try readString()) else { throw .malformed(what: "index method") }
    var isTemporal = false
    let keys = try readArray { reader throws(CodingError) -> IndexMethod.Key in
      let operatorClass: UInt32 = try reader.readNarrow()
      let options = try reader.readArray(text)
      let marked = try reader.readByte()
      isTemporal = marked & IndexMethod.temporalMark != 0
      guard let terms = TermKind(rawValue: marked & ~IndexMethod.temporalMark) else {
        throw .malformed(what: "index terms")
      }
      return IndexMethod.Key(
        operatorClass: operatorClass, options: options, terms: terms, exclusionOperator: try reader.readOptional(text))
    }
    var method = IndexMethod(name: name, keys: keys, options: try readArray(text))
    method.isTemporal = isTemporal
    return method
  }
}
