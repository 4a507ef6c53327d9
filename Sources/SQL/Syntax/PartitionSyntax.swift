import Schema
import Values

/// `PARTITION BY LIST (region)`.
package struct PartitioningSyntax: Sendable {
  package var strategy: Partitioning.Strategy
  /// Columns and expressions.
  package var keys: [ExpressionSyntax]
  package var location: Int?

  package init(strategy: Partitioning.Strategy, keys: [ExpressionSyntax], location: Int?) {
    self.strategy = strategy
    self.keys = keys
    self.location = location
  }
}

/// `PARTITION OF users FOR VALUES IN ('eu')`.
package struct PartitionSyntax: Sendable {
  package enum Bound: Sendable {
    case values([ExpressionSyntax])
    /// MINVALUE and MAXVALUE are names of columns.
    case range(from: [ExpressionSyntax], to: [ExpressionSyntax])
    case hash(modulus: Int, remainder: Int)
    case others
  }
  package var table: RelationSyntax
  package var bound: Bound

  package init(table: RelationSyntax, bound: Bound) {
    self.table = table
    self.bound = bound
  }
}

/// How a table of a Citus schema is spread over the nodes.
package enum DistributionSyntax: Sendable {
  /// Nil leaves the number of tablets to the cluster.
  case hash(column: String, tabletCount: Int?, ColocationSyntax)
  /// A replica on every node.
  case reference
  /// Another group for a table that is distributed.
  case colocation(ColocationSyntax)
}

/// Which colocation group a distributed table is to be in.
package enum ColocationSyntax: Sendable {
  /// `colocate_with => 'default'`.
  case standard
  /// `colocate_with => 'none'`.
  case alone
  /// That of the table with this object id.
  case table(UInt32)
  /// The group that a dump names.
  case dumped(number: UInt32, defaultCount: Int)
}

extension TreeReader {
  package mutating func partitioning(_ node: ParseNode) throws(SQLError) -> PartitioningSyntax {
    let body = node["PartitionSpec"] ?? node
    let strategy: Partitioning.Strategy
    let name = body.string("strategy") ?? ""
    // Version 15 has the word, and later ones an enumeration.
    switch name.trimmingPrefix("PARTITION_STRATEGY_").lowercased() {
    case "list": strategy = .list
    case "range": strategy = .range
    case "hash": strategy = .hash
    default:
      throw SQLError(.invalidTableDefinition, "unrecognized partitioning strategy \"\(name)\"", at: body.location)
    }
    var keys: [ExpressionSyntax] = []
    for element in body.list("partParams") {
      guard let element = element["PartitionElem"] else {
        throw .unsupported("this kind of partition key", at: body.location)
      }
      if let operatorClass = element.names("opclass").last, !Self.isStandard(operatorClass) {
        throw SQLError(
          .undefinedObject,
          "operator class \"\(operatorClass)\" does not exist for access method \"\(strategy == .hash ? "hash" : "btree")\""
        )
      }
      let key = try optional(element["expr"]) ?? .column([element.string("name") ?? ""], at: nil)
      var collation = element.qualifiedName("collation")
      // These classes compare bytes, whatever the collation is.
      if element.names("opclass").last?.hasSuffix("_pattern_ops") == true { collation = ["C"] }
      keys.append(collation.isEmpty ? key : .collate(key, collation, at: nil))
    }
    return PartitioningSyntax(strategy: strategy, keys: keys, location: body.location)
  }

  mutating func partitionBound(_ node: ParseNode) throws(SQLError) -> PartitionSyntax.Bound {
    let body = node["PartitionBoundSpec"] ?? node
    if body.bool("is_default") { return .others }
    switch body.string("strategy") {
    case "l": return .values(try expressions(body.list("listdatums")))
    case "r":
      return .range(
        from: try expressions(body.list("lowerdatums")), to: try expressions(body.list("upperdatums")))
    default: return .hash(modulus: body.int("modulus"), remainder: body.int("remainder"))
    }
  }
}
