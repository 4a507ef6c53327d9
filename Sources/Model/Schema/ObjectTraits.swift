import Coding
import Keys
import Values

/// What few objects have, and what only the binder and the system catalogs read.
package struct ObjectTraits: Sendable {
  /// `pg_class.relreplident`.
  package enum ReplicaIdentity: Hashable, Sendable {
    case standard, full, nothing
    /// By the id that `pg_index` has.
    case index(UInt32)
  }

  /// `WITH CHECK OPTION`.
  package enum CheckOption: String, Sendable { case local, cascaded }

  // Of a table.
  package var hasRowSecurity = false
  /// Whether the policies limit the owner, too.
  package var forcesRowSecurity = false
  /// In the order of their names.
  package var policies: [Policy] = []
  package var replicaIdentity = ReplicaIdentity.standard
  /// The tables that it inherits from, in their order. A descriptor stores them apart from the other traits.
  package var parents: [TableID] = []

  // Of a view. Nil for an option that was not given.
  package var isSecurityInvoker: Bool?
  package var isSecurityBarrier: Bool?
  package var checkOption: CheckOption?

  /// Set for a function that is an aggregate.
  package var aggregate: AggregateDefinition?

  package init() {}

  var isStandard: Bool {
    !hasRowSecurity && !forcesRowSecurity && policies.isEmpty && replicaIdentity == .standard && viewOptions.isEmpty
      && aggregate == nil
  }

  /// As `pg_class.reloptions` has them.
  package var viewOptions: [String] {
    let all: [String?] = [
      isSecurityBarrier.map { "security_barrier=\($0)" }, isSecurityInvoker.map { "security_invoker=\($0)" },
      checkOption.map { "check_option=\($0.rawValue)" },
    ]
    return all.compactMap { $0 }
  }
}

/// What `CREATE AGGREGATE` says. Functions have their object ids, whether they are built in or a user's.
package struct AggregateDefinition: Sendable {
  package var step: UInt32
  package var final: UInt32?
  package var state: SQLType
  /// The first state, in its text form.
  package var initial: String?

  package init(step: UInt32, final: UInt32?, state: SQLType, initial: String?) {
    self.step = step
    self.final = final
    self.state = state
    self.initial = initial
  }
}

extension ObjectTraits: Record {
  package static var blank: Self { Self() }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&hasRowSecurity)
    try coder.field(&forcesRowSecurity)
    try coder.field(&policies)
    var identity: UInt32 =
      switch replicaIdentity {
      case .standard: 0
      case .full: 1
      case .nothing: 2
      case .index(let id): id
      }
    try coder.objectID(&identity)
    replicaIdentity = identity == 0 ? .standard : identity == 1 ? .full : identity == 2 ? .nothing : .index(identity)
    try coder.field(&isSecurityInvoker)
    try coder.field(&isSecurityBarrier)
    var option = checkOption?.rawValue ?? ""
    try coder.field(&option)
    checkOption = CheckOption(rawValue: option)
    try coder.field(&aggregate)
  }
}

extension AggregateDefinition: Record {
  package static var blank: Self { Self(step: 0, final: nil, state: .unknown, initial: nil) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.objectID(&step)
    try coder.objectID(&final)
    try coder.field(&state)
    try coder.field(&initial)
  }
}

extension Policy.Command: Coded {}

extension Policy: Record {
  package static var blank: Self { Self(name: "", command: .all, isPermissive: true, roles: []) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&command)
    try coder.field(&name)
    try coder.field(&isPermissive)
    try coder.field(&roles)
    try Self.code(condition: &using, &coder)
    try Self.code(condition: &check, &coder)
    if command == .expiry { try coder.present(&expiry) }
  }

  /// A condition is stored as a view is.
  private static func code(condition: inout ViewDefinition?, _ coder: inout Coder) throws(CodingError) {
    var kind = condition.map(ObjectKind.view)
    try coder.field(&kind)
    guard let kind else { return }
    guard case .view(let view) = kind else { throw .malformed(what: "policy") }
    condition = view
  }
}
