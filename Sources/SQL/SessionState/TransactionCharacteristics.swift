import Schema

/// What `BEGIN` and `SET TRANSACTION` say of a transaction (PostgreSQL manual, SET TRANSACTION).
package struct TransactionCharacteristics: Hashable, Sendable {
  /// The levels' names are those that SHOW gives back: `read uncommitted` is remembered, and means `read committed`.
  package enum Level: String, Sendable {
    case readUncommitted = "read uncommitted"
    case readCommitted = "read committed"
    case repeatableRead = "repeatable read"
    case serializable

    package var isolation: IsolationLevel {
      switch self {
      case .readUncommitted, .readCommitted: .readCommitted
      case .repeatableRead: .repeatableRead
      case .serializable: .serializable
      }
    }
  }

  package var level = Level.readCommitted
  package var isReadOnly = false
  package var isDeferrable = false

  package init() {}

  /// The settings that show and change those of the current transaction. None of them is kept beyond it.
  package enum Name: String {
    case level = "transaction_isolation"
    case readOnly = "transaction_read_only"
    case deferrable = "transaction_deferrable"
  }

  package func shown(_ name: Name) -> String {
    switch name {
    case .level: level.rawValue
    case .readOnly: isReadOnly ? "on" : "off"
    case .deferrable: isDeferrable ? "on" : "off"
    }
  }

  /// - Parameter value: as a setting keeps it.
  package mutating func set(_ name: Name, to value: String) {
    switch name {
    case .level: level = Level(rawValue: value) ?? .readCommitted
    case .readOnly: isReadOnly = value == "on"
    case .deferrable: isDeferrable = value == "on"
    }
  }
}
