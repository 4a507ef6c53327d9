import Synchronization

/// A collation that every database has, in `pg_catalog`.
package struct PredefinedCollation: Sendable {
  package let oid: UInt32
  package let name: String
  /// ICU's; nil for the order of bytes.
  package let locale: String?

  package static let defaultOID: UInt32 = 100
  package static let byteOrderOID: UInt32 = 950
  package static let unicodeBytesOID: UInt32 = 12_341
  package static let builtInUnicodeOID: UInt32 = 811

  package init(oid: UInt32, name: String, locale: String?) { (self.oid, self.name, self.locale) = (oid, name, locale) }

  package static let byteOrders = [
    Self(oid: defaultOID, name: "default", locale: nil), Self(oid: byteOrderOID, name: "C", locale: nil),
    Self(oid: 951, name: "POSIX", locale: nil), Self(oid: 12_340, name: "ucs_basic", locale: nil),
    Self(oid: unicodeBytesOID, name: "C.utf8", locale: nil),
  ]

  /// Only dialect 18 has these names. The first is `C.utf8` and the second `und-x-icu`, under other ids.
  package static let of18 = [
    Self(oid: builtInUnicodeOID, name: "pg_c_utf8", locale: nil), Self(oid: 963, name: "unicode", locale: "und"),
  ]

  /// `de-AT-x-icu` for each locale of ICU. Those of a language and a country also have the C library's names, `de_AT` and
  /// `de_AT.utf8`.
  package static let ofLanguages: [PredefinedCollation] = (["und"] + Collator.languageTags).flatMap { tag in
    var names = [tag + "-x-icu"]
    let parts = tag.split(separator: "-")
    if parts.count == 2, parts[1].utf8.count == 2 { names += ["", ".utf8"].map { "\(parts[0])_\(parts[1])\($0)" } }
    return names.map { Self(oid: oid(of: $0), name: $0, locale: tag) }
  }

  /// Columns keep the id, so it must not depend on which locales ICU has: it is 28 bits of the name's FNV-1a hash.
  private static func oid(of name: String) -> UInt32 {
    let hash = name.utf8.reduce(UInt32(0x811c_9dc5)) { ($0 ^ UInt32($1)) &* 0x0100_0193 }
    return 1 << 28 | hash >> 4
  }

  package static func named(_ name: String, in dialect: Dialect = .postgres15) -> PredefinedCollation? {
    let name = name.hasSuffix(".UTF-8") ? name.dropLast(6) + ".utf8" : name
    if dialect >= .postgres18, let later = of18.first(where: { $0.name == name }) { return later }
    return byteOrders.first { $0.name == name } ?? ofLanguages.first { $0.name == name }
  }

  package static func with(oid: UInt32) -> PredefinedCollation? {
    (oid >> 28 == 1 ? ofLanguages : byteOrders).first { $0.oid == oid } ?? of18.first { $0.oid == oid }
  }

  /// Whether ICU provides it, and not the C library.
  package var isOfICU: Bool { name.hasSuffix("-x-icu") || name == "unicode" }

  private static let versions = Mutex<[String: String]>([:])

  /// With the version that this node's ICU has.
  package var definition: Collation.Definition {
    guard let locale else { return Collation.Definition(oid: oid) }
    let version = Self.versions.withLock { known in
      let version = known[locale] ?? (try? Collation.version(ofLocale: locale)) ?? ""
      known[locale] = version
      return version
    }
    return Collation.Definition(oid: oid, locale: locale, version: version)
  }
}
