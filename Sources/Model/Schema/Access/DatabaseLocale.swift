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

  package var knowsOnlyASCII: Bool { characters == "C" || characters == "POSIX" }

  /// What a value of a type has without `COLLATE`; nil where it needs none.
  package func collation(of kind: TypeKind) -> Collation.Definition? {
    guard language != nil || knowsOnlyASCII, kind.isCollatable else { return nil }
    guard language != nil else { return (kind.element ?? kind) == .citext ? .asciiLetters : nil }
    return (kind.element ?? kind) == .name ? .init(oid: PredefinedCollation.byteOrderOID) : collation
  }

  /// The function that does the work of another one in this locale.
  package func function(_ id: FunctionID, over arguments: @autoclosure () -> [SQLType]) -> FunctionID {
    if let forASCII = id.asASCIICaseChange {
      let types = arguments()
      if letters(among: types) == .ascii { return forASCII }
      // The C library changes the case of each character alone: `ß` does not become `SS`.
      return isOfICU || ownCollation(among: types) != nil ? id : id.withoutLanguage
    }
    guard id.knowing(.ascii) != id else { return id }
    return switch FunctionCatalog.function(id)?.letterSource {
    case .database: id.knowing(knowsOnlyASCII ? .ascii : .unicode)
    case .collation, nil: id.knowing(letters(among: arguments()))
    }
  }

  private func ownCollation(among types: [SQLType]) -> Collation? {
    let collation = (try? FunctionCatalog.collation(among: types))?.collation
    return collation?.oid == PredefinedCollation.defaultOID ? nil : collation
  }

  private func letters(among types: [SQLType]) -> Letters {
    guard let own = ownCollation(among: types) else {
      if types.contains(where: { $0.kind == .name && !$0.kind.hasCollation }) { return .ascii }
      return isOfICU ? .icu : knowsOnlyASCII ? .ascii : .unicode
    }
    if own.isByteOrder {
      return [PredefinedCollation.unicodeBytesOID, PredefinedCollation.builtInUnicodeOID].contains(own.oid)
        ? .unicode : .ascii
    }
    return PredefinedCollation.with(oid: own.oid)?.isOfICU == false ? .unicode : .icu
  }
}
