import Keys
import Schema
import SessionState
import Values

// A dump has no regions of rows. So a restore cannot place the rows that lay with their writers, nor those whose rule needs a key
// which the dump adds after the rows.

extension Settings {
  /// Whether the session loads a dump, and its user has not agreed to rows outside of their regions. Each dump begins with these settings.
  var refusesUnplacedRows: Bool {
    func shown(_ name: String) -> String? { try? value(name) }
    return shown("row_security") == "off" && shown("check_function_bodies") == "off"
      && ["", "\"\""].contains(shown("search_path")) && shown("apus.restore_anywhere") != "on"
  }
}

extension Executor {
  /// Whether a restore would store rows of a table in its tablespace, before it can give the table its rule.
  func restoresBeforePlacing(_ table: TableDescriptor) -> Bool {
    guard !table.keyLayout.dumpedSharding.isEmpty, !table.isRegional else { return false }
    return settings.refusesUnplacedRows && RowPlacement.isAmong(table.keyLayout.dumpedSharding)
      && !catalog.mayHold(rowsOf: catalog.tablespaces.keys, in: table.tablespace)
  }
}

extension SQLError {
  static func restoreWithoutRegions(of table: TableDescriptor) -> SQLError {
    SQLError(
      .objectNotInPrerequisiteState, "the dump does not say in which regions the rows of \"\(table.name)\" belong",
      detail: "They could be stored on nodes that their rule forbids.",
      hint: "Use apus backup and apus restore, which keep the regions, or accept that with apus.restore_anywhere = on.")
  }
}
