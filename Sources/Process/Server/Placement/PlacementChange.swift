import Schema
import Values

/// One thing that `apus placement apply` has the cluster do.
package enum PlacementChange: Sendable, Equatable {
  case create(String, [TablespaceOption])
  /// - Parameter dropped: options that go before the others are set.
  case alter(String, [TablespaceOption], dropped: [String])
  /// - Parameter schema: as the cluster's catalog calls it, with its database.
  case move(schema: String, table: String, to: String)
  case place(schema: String, table: String, RowPlacement)

  /// The one that its statements have to run in; nil where any will do.
  package var database: String? {
    switch self {
    case .create, .alter: nil
    case .move(let schema, _, _), .place(let schema, _, _):
      schema.splitAtDatabase.database ?? DatabaseDescriptor.ownName
    }
  }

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
      return [placement.statement(for: "\(Self.identifier(schema.splitAtDatabase.schema)).\(Self.identifier(table))")]
    case .move(let schema, let table, let tablespace):
      let name = "\(Self.identifier(schema.splitAtDatabase.schema)).\(Self.identifier(table))"
      return ["ALTER TABLE \(name) SET TABLESPACE \(Self.identifier(tablespace))"]
    }
  }

  /// For a person: each with its end, and with its database if that is not the cluster's own.
  package var shownStatements: [String] {
    let comment = PlacementFile.database(named: database).map { "  -- in database \($0)" } ?? ""
    return statements.map { "\($0);\(comment)" }
  }

  private static func list(_ options: [TablespaceOption]) -> String {
    options.map { "\($0.name) = \(SQLText.literal($0.value))" }.joined(separator: ", ")
  }

  static func identifier(_ name: String) -> String { SQLText.quotedIdentifier(name) }
}
