import Coding
import Values

/// Says what lexeme a word has (PostgreSQL manual, 12.6).
package struct SearchDictionary: Hashable, Sendable {
  package enum Template: UInt8, Sendable, CaseIterable { case simple = 1, snowball, unaccent }

  /// Only `ts_debug` shows it.
  package var oid: UInt32 = 0
  package var template: Template
  /// The name of Snowball's stemmer.
  package var stemmer = ""
  /// The language whose stop words it drops; empty for none.
  package var stopWords = ""
  /// Whether a simple dictionary takes the other words. If not, it passes them on to the next one.
  package var accepts = true

  package init(_ template: Template) { self.template = template }

  package init(_ language: SearchLanguage) {
    template = language == .simple ? .simple : language == .unaccent ? .unaccent : .snowball
    oid = language.dictionaryOID
    guard template == .snowball else { return }
    (stemmer, stopWords) = (language.name, Self.stopLists[language.name] == nil ? "" : language.name)
  }

  package static let stopLists: [String: Set<[UInt8]>] = Dictionary(
    uniqueKeysWithValues: CatalogTable.stopWords.rows { row in
      (row.text(), Set(row.text().utf8.split(separator: UInt8(ascii: " ")).map { Array($0) }))
    })
}

/// The dictionaries that each kind of token goes through, in order.
///
/// Tablets have no catalog. So a call that may name a user's configuration or dictionary has two further arguments: the ids of these
/// objects, and their definitions. A dictionary travels as a configuration that has it for `asciiWord`.
package struct SearchConfiguration: Sendable {
  package var dictionaries: [TokenKind: [SearchDictionary]]

  package init(_ dictionaries: [TokenKind: [SearchDictionary]]) { self.dictionaries = dictionaries }
  package init(of dictionary: SearchDictionary) { dictionaries = [.asciiWord: [dictionary]] }

  /// By the ids of configurations.
  package static let builtIn: [UInt32: SearchConfiguration] = Dictionary(
    uniqueKeysWithValues: SearchLanguage.all.map { language in
      var own = SearchConfiguration([:])
      for kind in TokenKind.allCases {
        own.dictionaries[kind] = language.dictionary(for: kind).map { [SearchDictionary($0)] }
      }
      return (language.configurationOID, own)
    })

  /// The further arguments of a call.
  /// - Parameter type: `regconfig` or `regdictionary`.
  package static func arguments(for objects: [(oid: UInt32, SearchConfiguration)], as type: TypeKind) -> [Expression] {
    let definitions = objects.map { Datum.bytes($1.encoded()) }
    let lists: [([Datum], TypeKind)] = [(objects.map { .oid($0.oid) }, type), (definitions, .bytea)]
    return lists.map { .constant(.array(ArrayValue($0, of: $1)), SQLType($1.array ?? $1)) }
  }

  /// Takes the further arguments off, and finds the object that the first argument names.
  package init(named arguments: inout [Datum], as type: TypeKind = .regconfig) throws(SQLError) {
    let oid = UInt32(truncatingIfNeeded: try arguments.argument(0).integer())
    var definition: Datum?
    if arguments.count > 2, case .array(let definitions)? = arguments.last,
      case .array(let ids) = arguments[arguments.count - 2]
    {
      arguments.removeLast(2)
      definition = zip(ids.elements, definitions.elements).first { (try? $0.0.integer()) == Int64(oid) }?.1
    }
    if case .bytes(let bytes)? = definition {
      guard let own = try? Self(decodingStartOf: bytes) else { throw Datum.mismatch("a text search configuration") }
      self = own
    } else if type == .regconfig, let known = Self.builtIn[oid] {
      self = known
    } else if type == .regdictionary, let language = SearchLanguage.with(oid: oid, as: type) {
      self.init(of: SearchDictionary(language))
    } else {
      throw SQLError(
        .undefinedObject, "text search object \(oid) does not exist",
        hint: "An index, a generated column, a default or a check knows only those that are older than it.")
    }
  }

}

extension BuiltinFunction {
  /// Whether a call may have the further arguments of a ``SearchConfiguration``.
  package var takesSearchObject: Bool { argumentTypes.first?.isSearchName == true }
}

extension SearchDictionary: Record {
  package static var blank: Self { Self(Template.simple) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&oid)
    try coder.byte(&template)
    try coder.field(&stemmer)
    try coder.field(&stopWords)
    try coder.field(&accepts)
  }
}

extension SearchConfiguration: Record {
  package static var blank: Self { Self([:]) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    for kind in TokenKind.allCases { try coder.field(&dictionaries[kind, default: []]) }
  }
}

extension SearchLanguage {
  /// The dictionary that this configuration has for a kind of token; nil for a kind that it leaves out.
  package func dictionary(for kind: TokenKind) -> SearchLanguage? {
    switch kind {
    case .blank, .tag, .scheme, .entity: nil
    case .asciiWord, .asciiPart, .asciiCompound: name == "russian" || name == "hindi" ? .english : self
    case .word, .part, .compound: self
    default: .simple
    }
  }
}
