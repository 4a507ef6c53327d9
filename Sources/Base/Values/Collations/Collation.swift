import Synchronization

/// A way to order texts, and to tell which of them are equal.
///
/// A type of text carries its collation (`TypeKind.collation`), and its stored form holds the whole definition. So tablets and
/// keys order texts without a catalog. A process has one instance of each definition, and keeps it.
package final class Collation: Sendable {
  /// What `pg_collation` says of it.
  package struct Definition: Hashable, Sendable {
    package var oid: UInt32
    /// ICU's; nil for the order of bytes.
    package var locale: String?
    /// Whether only texts with the same bytes are equal.
    package var isDeterministic: Bool
    /// Of ICU's rules, when the collation was defined. Empty for the order of bytes.
    package var version: String

    /// What `citext` has in a database with `LC_CTYPE 'C'`: the order of bytes, and only the letters of ASCII have another case.
    package static let asciiLetters = Definition(oid: PredefinedCollation.defaultOID, locale: "C", version: "ASCII")

    package init(oid: UInt32, locale: String? = nil, isDeterministic: Bool = true, version: String = "") {
      self.oid = oid
      self.locale = locale
      self.isDeterministic = isDeterministic
      self.version = version
    }
  }

  package let definition: Definition
  /// Its place among those of this process, from 1.
  let number: UInt16
  private let collator: Collator?

  private static let known = Mutex<(list: [Collation], numbers: [Definition: UInt16])>(([], [:]))

  private init(_ definition: Definition, number: UInt16, collator: Collator?) {
    self.definition = definition
    self.number = number
    self.collator = collator
  }

  /// - Throws: 22023 for a locale that ICU refuses, 54000 where the process has met too many collations.
  package static func of(_ definition: Definition) throws(SQLError) -> Collation {
    try known.withLock { known throws(SQLError) in
      if let number = known.numbers[definition] { return known.list[Int(number) - 1] }
      guard let number = UInt16(exactly: known.list.count + 1) else {
        throw SQLError(.programLimitExceeded, "this node has used too many collations", hint: "Restart it.")
      }
      var collator: Collator?
      if let locale = definition.locale, definition != .asciiLetters { collator = try Collator(locale: locale) }
      let made = Collation(definition, number: number, collator: collator)
      known.list.append(made)
      known.numbers[definition] = number
      return made
    }
  }

  static func numbered(_ number: UInt16) -> Collation { known.withLock { $0.list[Int(number) - 1] } }

  /// The version of the rules that this node's ICU has for a locale.
  package static func version(ofLocale locale: String) throws(SQLError) -> String {
    try Collator(locale: locale).version
  }

  /// What two texts of different collations have, unless `COLLATE` says which one counts.
  package static let indeterminate = Definition(oid: 0)

  package var oid: UInt32 { definition.oid }
  package var isByteOrder: Bool { definition.locale == nil }
  /// Whether it holds other texts equal than the default collation does.
  package var changesEquality: Bool { !definition.isDeterministic || knowsOnlyASCII }
  var knowsOnlyASCII: Bool { collator == nil && !isByteOrder }
  /// As stored SQL and messages name it, until `CatalogNames` puts the name in its place.
  package var mark: String { "\"#\(oid)\"" }

  /// −1, 0 or 1.
  package func compare(_ a: String, _ b: String) -> Int {
    let order = collator?.compare(a, b) ?? 0
    return order != 0 || !definition.isDeterministic ? order : Datum.orderBytes(a, b)
  }

  /// Bytes that are in the order of the texts, and equal for texts that ICU holds equal.
  package func sortKey(_ text: String) -> [UInt8] { collator?.sortKey(text) ?? Array(text.utf8) }

  /// Keys that were made by other rules cannot be found by these.
  /// - Throws: 55000 where ICU's rules have changed since the collation was defined.
  package func requireRecordedVersion() throws(SQLError) {
    guard let collator, collator.version != definition.version else { return }
    throw SQLError(
      .objectNotInPrerequisiteState, "collation \(mark) has version mismatch",
      detail: "The keys were made with version \(definition.version), but this node has version \(collator.version).",
      hint:
        "Drop the indexes, run ALTER COLLATION … REFRESH VERSION for a collation of your own, give the columns their "
        + "type and collation again, and create the indexes.")
  }

  /// By the rules of its language; nil for a collation without one.
  package func changingCase(of text: String, to letters: LetterCase) -> String? {
    definition.locale.map { letters.applied(to: text, locale: $0) }
  }
}
