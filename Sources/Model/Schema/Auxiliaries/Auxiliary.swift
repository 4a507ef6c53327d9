import Expressions
import Keys
import Values

/// An object that is no relation, type or function: a text search configuration or dictionary, an operator, a cast, a publication, a
/// subscription, a statistics object, or an event trigger.
package struct Auxiliary: Sendable {
  package enum Definition: Sendable {
    /// The dictionaries of each kind of token. Built-in ones go by their object ids.
    case configuration([TokenKind: [TableID]])
    /// With its options as `pg_ts_dict` shows them, by name.
    case dictionary(SearchDictionary, options: [Option])
    case `operator`(OperatorDescriptor)
    case cast(CastDescriptor)
    case publication(PublicationDescriptor)
    case publicationMember(PublicationMember)
    case subscription(SubscriptionDescriptor)
    case statistics(StatisticsObject)
    case eventTrigger(EventTrigger)
  }

  /// As statements and messages name it.
  package enum Kind: String, Sendable {
    case configuration = "text search configuration"
    case dictionary = "text search dictionary"
    case `operator`, cast, publication, subscription
    case publicationMember = "publication member"
    case statistics = "statistics object"
    case eventTrigger = "event trigger"
  }

  package typealias Option = (name: String, value: String)

  /// As statements name it; empty for a cast.
  package var name: String
  package var definition: Definition
  /// The objects of the catalog that cannot be dropped without it.
  package var needs: [TableID]

  package init(name: String, _ definition: Definition, needs: [TableID] = []) {
    self.name = name
    self.definition = definition
    self.needs = needs
  }

  package var kind: Kind {
    switch definition {
    case .configuration: .configuration
    case .dictionary: .dictionary
    case .operator: .operator
    case .cast: .cast
    case .publication: .publication
    case .publicationMember: .publicationMember
    case .subscription: .subscription
    case .statistics: .statistics
    case .eventTrigger: .eventTrigger
    }
  }

  package var isOfReplication: Bool { kind == .publication || kind == .publicationMember || kind == .subscription }

  package var operatorDefinition: OperatorDescriptor? { if case .operator(let own) = definition { own } else { nil } }
  package var castDefinition: CastDescriptor? { if case .cast(let own) = definition { own } else { nil } }

  /// What messages have behind its kind.
  package var shownName: String {
    switch definition {
    case .configuration, .dictionary, .publication, .publicationMember, .subscription, .statistics, .eventTrigger: name
    case .operator(let own): "\(name)(\(own.left.map(TypeCatalog.format) ?? "NONE"),\(TypeCatalog.format(own.right)))"
    case .cast(let own): "from \(TypeCatalog.format(own.source)) to \(TypeCatalog.format(own.target))"
    }
  }

  /// The name of the catalog's object, which no relation has.
  package var objectName: String { "\(shownName) (\(kind.rawValue))" }
}

package struct OperatorDescriptor: Sendable {
  /// Nil for a prefix operator.
  package var left: SQLType?
  package var right: SQLType
  /// A user's function, or the object id of a built-in one.
  package var function: TableID
  /// The rest only advises PostgreSQL's planner, and is kept for dumps. Empty for none.
  package var commutator = ""
  package var negator = ""
  /// Built-in estimators; 0 for none.
  package var restriction: UInt32 = 0
  package var join: UInt32 = 0
  package var hashes = false
  package var merges = false

  package init(left: SQLType?, right: SQLType, function: TableID) {
    self.left = left
    self.right = right
    self.function = function
  }

  package var operands: [SQLType] { (left.map { [$0] } ?? []) + [right] }
}

package struct CastDescriptor: Sendable {
  package var source: SQLType
  package var target: SQLType
  /// A user's function, or the object id of a built-in one; nil for `WITH INOUT`.
  package var function: TableID?
  package var context: CastContext

  package init(source: SQLType, target: SQLType, function: TableID?, context: CastContext) {
    self.source = source
    self.target = target
    self.function = function
    self.context = context
  }
}

/// A range type that a user made.
package struct RangeDescriptor: Sendable {
  /// One of `TypeKind.ownSubtypes`.
  package var subtype: TypeKind
  /// `subtype_diff`, which only advises PostgreSQL's indexes: a user's function, or the object id of a built-in one.
  package var difference: TableID?
  /// What PostgreSQL is to call the multirange type when it loads a dump.
  package var multirangeName: String

  package init(subtype: TypeKind, difference: TableID?, multirangeName: String) {
    self.subtype = subtype
    self.difference = difference
    self.multirangeName = multirangeName
  }
}

extension TableDescriptor {
  package var auxiliary: Auxiliary? { if case .auxiliary(let own) = kind { own } else { nil } }
  package var rangeType: RangeDescriptor? { if case .range(let own) = kind { own } else { nil } }

  package init(_ auxiliary: Auxiliary, schema: String) {
    self.init(.auxiliary(auxiliary), schema: schema, name: auxiliary.objectName)
  }
}

extension CatalogSnapshot {
  /// What an auxiliary object or a range type needs.
  package func needs(ofAuxiliary object: TableDescriptor) -> [TableID] {
    object.auxiliary?.needs ?? object.rangeType?.difference.flatMap { tables[$0] }.map { [$0.id] } ?? []
  }

  /// A built-in dictionary or a user's.
  package func searchDictionary(_ id: TableID) -> SearchDictionary? {
    guard case .dictionary(var own, _)? = tables[id]?.auxiliary?.definition else {
      return SearchLanguage.with(oid: id.rawValue, as: .regdictionary).map(SearchDictionary.init)
    }
    own.oid = id.rawValue
    return own
  }
}
