import Values

/// The collations that there are. All compare text by its bytes: they are names that definitions keep.
package enum CollationNames {
  package static let all: [String: UInt32] = ["default": 100, "C": 950, "POSIX": 951, "ucs_basic": 12_340]

  /// - Parameter name: as `COLLATE` has it; nil for none.
  /// - Returns: nil for the type's own.
  /// - Throws: 42804 for a type without collations.
  package static func oid(of name: String?, for type: SQLType, at location: Int?) throws(SQLError) -> UInt32? {
    guard let name else { return nil }
    guard TypeCatalog.entry(type.kind.element ?? type.kind).collation != 0 else {
      throw SQLError(
        .datatypeMismatch, "collations are not supported by type \(TypeCatalog.format(SQLType(type.kind)))",
        at: location)
    }
    return name == "default" ? nil : all[name]
  }
}
