/// A built-in configuration of text search (`regconfig`), with the dictionary of its language (`regdictionary`).
package struct SearchLanguage: Hashable, Sendable {
  /// `simple`, or the name of a Snowball stemmer.
  package let name: String
  package let configurationOID: UInt32
  package let dictionaryOID: UInt32

  package var dictionaryName: String { self == .simple || self == .unaccent ? name : name + "_stem" }

  package static let simple = SearchLanguage(name: "simple", configurationOID: 3748, dictionaryOID: 3765)
  package static let english = SearchLanguage(name: "english", configurationOID: 13_164, dictionaryOID: 13_163)
  /// The dictionary of the extension of this name. It has no configuration.
  package static let unaccent = SearchLanguage(name: "unaccent", configurationOID: 0, dictionaryOID: 15_442)

  /// Stored expressions have these object ids: a new language goes at the end.
  package static let all: [SearchLanguage] =
    [simple]
      + """
      arabic armenian basque catalan danish dutch english finnish french german greek hindi hungarian indonesian irish \
      italian lithuanian nepali norwegian portuguese romanian russian serbian spanish swedish tamil turkish yiddish
      """.split(separator: " ").enumerated().map { place, name in
      let oid = UInt32(13_151 + 2 * place)
      return SearchLanguage(name: String(name), configurationOID: oid + 1, dictionaryOID: oid)
    }

  /// - Parameter type: `regconfig` or `regdictionary`.
  package static func with(oid: UInt32, as type: TypeKind) -> SearchLanguage? {
    all(type).first { $0.oid(as: type) == oid }
  }

  private static func all(_ type: TypeKind) -> [SearchLanguage] { type == .regconfig ? all : all + [unaccent] }

  /// - Throws: 42704 for an unknown name.
  package static func named(_ text: String, as type: TypeKind) throws(SQLError) -> SearchLanguage {
    var parts = text.split(separator: ".", omittingEmptySubsequences: false).map { part in
      let name = String(decoding: part.utf8.trimmingSpaces(), as: UTF8.self)
      return name.hasPrefix("\"") && name.hasSuffix("\"") ? String(name.dropFirst().dropLast()) : name.asciiLowercased
    }
    // An extension may lie in any schema.
    if parts.count == 2, parts[0] == "pg_catalog" || parts[1] == unaccent.name { parts.removeFirst() }
    let name = parts.joined(separator: ".")
    guard let language = all(type).first(where: { $0.name(as: type) == name }) else {
      let kind = type == .regconfig ? "configuration" : "dictionary"
      throw SQLError(.undefinedObject, "text search \(kind) \"\(name)\" does not exist")
    }
    return language
  }

  package func oid(as type: TypeKind) -> UInt32 { type == .regconfig ? configurationOID : dictionaryOID }
  package func name(as type: TypeKind) -> String { type == .regconfig ? name : dictionaryName }
}

/// `default_text_search_config`, and the thresholds of `pg_trgm`.
package struct SearchSettings: Hashable, Sendable {
  package var configurationOID = SearchLanguage.english.configurationOID
  package var similarity = 0.3
  package var wordSimilarity = 0.6
  package var strictWordSimilarity = 0.5

  package init() {}
}

extension TypeKind {
  @inlinable public static var tsvector: Self { Self(3614, .bytes) }
  @inlinable public static var tsquery: Self { Self(3615, .bytes) }
  @inlinable public static var regconfig: Self { Self(3734, .oid) }
  @inlinable public static var regdictionary: Self { Self(3769, .oid) }
  @inlinable public static var jsonpath: Self { Self(4072, .bytes) }

  /// Whether its values are names that need no catalog.
  package var isSearchName: Bool { self == .regconfig || self == .regdictionary }
}
