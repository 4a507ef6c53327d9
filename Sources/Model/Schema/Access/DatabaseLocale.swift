import Expressions
import Values

/// How a database orders the texts that have no collation of their own, and which characters it takes for letters.
package struct DatabaseLocale: Hashable, Sendable {
  /// `LC_COLLATE` and `LC_CTYPE`, as `pg_database` shows them.
  package var collate = "C"
  package var characters = "C.UTF-8"
  /// ICU's locale that orders the texts; nil for the order of bytes.
  package var language: String?
  /// `LOCALE_PROVIDER = icu`. Otherwise the language stands in for a locale of the C library.
  package var isOfICU = false

  package init() {}

  /// What `COLLATE "default"` means.
  package var collation: Collation.Definition {
    PredefinedCollation(oid: PredefinedCollation.defaultOID, name: "default", locale: language).definition
  }

  private var knowsOnlyASCII: Bool { characters == "C" || characters == "POSIX" }

  /// The function that does the work of another one in this locale.
  package func function(_ id: FunctionID, over arguments: @autoclosure () -> [SQLType]) -> FunctionID {
    guard !isOfICU, language != nil || knowsOnlyASCII else { return id }
    let collation = (try? FunctionCatalog.collation(among: arguments()))?.collation
    if let collation, collation.oid != PredefinedCollation.defaultOID {
      if !collation.isByteOrder || collation.oid == PredefinedCollation.unicodeBytesOID { return id }
    }
    // The C library changes the case of each character alone: `ß` does not become `SS`.
    let plain = id.withoutLanguage
    return knowsOnlyASCII ? plain.forASCII : plain
  }
}
