import Schema
import Values

/// One thing that `apus placement apply` has the cluster do.
package enum PlacementChange: Sendable, Equatable {
  case create(String, [TablespaceOption])
  /// - Parameter dropped: options that go before the others are set.
  case alter(String, [TablespaceOption], dropped: [String])
  case move(schema: String, table: String, to: String)
  case place(schema: String, table: String, RowPlacement)

  /// What brings a tablespace from one set of options to another.
  static func change(of name: String, from old: [TablespaceOption], to new: [TablespaceOption]) -> PlacementChange {
    let names = new.map(\.name)
    // Without its regions a rule allows more places than the new one; the other options of voters replace each other.
    let dropped = old.map(\.name).filter { name in
      !names.contains(name) && (name == "read_replica_placement" || name == "regions" && names.contains("survive"))
    }
    return .alter(name, new, dropped: dropped)
  }

  package var statements: [String] {
    switch self {
    case .create(let name, let options):
      return ["CREATE TABLESPACE \(Self.identifier(name)) WITH (\(Self.list(options)))"]
    case .alter(let name, let options, let dropped):
      let resets =
        dropped.isEmpty ? [] : ["ALTER TABLESPACE \(Self.identifier(name)) RESET (\(dropped.joined(separator: ", ")))"]
      return resets + ["ALTER TABLESPACE \(Self.identifier(name)) SET (\(Self.list(options)))"]
    case .place(let schema, let table, let placement):
      return [placement.statement(for: "\(Self.identifier(schema)).\(Self.identifier(table))")]
    case .move(let schema, let table, let tablespace):
      let name = "\(Self.identifier(schema)).\(Self.identifier(table))"
      return ["ALTER TABLE \(name) SET TABLESPACE \(Self.identifier(tablespace))"]
    }
  }

  private static func list(_ options: [TablespaceOption]) -> String {
    options.map { "\($0.name) = \(SQLText.literal($0.value))" }.joined(separator: ", ")
  }

  static func identifier(_ name: String) -> String { SQLText.quotedIdentifier(name) }
}
