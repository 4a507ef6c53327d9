import Syntax
import Values

/// The domains of `information_schema`. Queries over that schema cast to them.
package enum StandardDomain: String, CaseIterable {
  case cardinalNumber = "cardinal_number"
  case characterData = "character_data"
  case sqlIdentifier = "sql_identifier"
  case timeStamp = "time_stamp"
  case yesOrNo = "yes_or_no"

  package init?(_ syntax: TypeNameSyntax) {
    guard syntax.names.count == 2, syntax.names[0] == "information_schema", !syntax.isArray else { return nil }
    self.init(rawValue: syntax.names[1])
  }

  /// As in PostgreSQL 15.
  package var oid: UInt32 {
    switch self {
    case .cardinalNumber: 13_221
    case .characterData: 13_224
    case .sqlIdentifier: 13_226
    case .timeStamp: 13_232
    case .yesOrNo: 13_234
    }
  }

  package var type: SQLType {
    switch self {
    case .cardinalNumber: .int4
    case .characterData: SQLType(.varchar)
    case .sqlIdentifier: .name
    case .timeStamp: SQLType(.timestampTZ, .fraction(2))
    case .yesOrNo: SQLType(.varchar, .length(3))
    }
  }
}
