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

extension ByteWriter {
  mutating func write(_ traits: ObjectTraits) {
    write(traits.hasRowSecurity)
    write(traits.forcesRowSecurity)
    writeArray(traits.policies) { $0.write($1) }
    switch traits.replicaIdentity {
    case .standard: writeVarint(0)
    case .full: writeVarint(1)
    case .nothing: writeVarint(2)
    case .index(let id): writeVarint(UInt64(id))
    }
    writeOptional(traits.isSecurityInvoker) { $0.write($1) }
    writeOptional(traits.isSecurityBarrier) { $0.write($1) }
    write(traits.checkOption?.rawValue ?? "")
    writeOptional(traits.aggregate) { writer, aggregate in
      writer.writeVarint(UInt64(aggregate.step))
      writer.writeOptional(aggregate.final) { $0.writeVarint(UInt64($1)) }
      writer.write(aggregate.state)
      writer.writeOptional(aggregate.initial) { $0.write($1) }
    }
  }

  private mutating func write(_ policy: Policy) {
    write(policy.command.rawValue)
    write(policy.name)
    write(policy.isPermissive)
    writeArray(policy.roles) { $0.writeVarint(UInt64($1.rawValue)) }
    for condition in [policy.using, policy.check] { writeOptional(condition) { $0.write(ObjectKind.view($1)) } }
    if let expiry = policy.expiry { write(expiry) }
  }
}

extension ByteReader {
  mutating func readObjectTraits() throws(CodingError) -> ObjectTraits {
    var traits = ObjectTraits()
    traits.hasRowSecurity = try readBool()
    traits.forcesRowSecurity = try readBool()
    traits.policies = try readArray { reader throws(CodingError) in try reader.readPolicy() }
    let identity = try readTableID().rawValue
    traits.replicaIdentity =
      identity == 0 ? .standard : identity == 1 ? .full : identity == 2 ? .nothing : .index(identity)
    traits.isSecurityInvoker = try readOptional { reader throws(CodingError) in try reader.readBool() }
    traits.isSecurityBarrier = try readOptional { reader throws(CodingError) in try reader.readBool() }
    traits.checkOption = ObjectTraits.CheckOption(rawValue: try readString())
    guard try readBool() else { return traits }
    let step = try readTableID().rawValue
    let final = try readOptional { reader throws(CodingError) in try reader.readTableID().rawValue }
    traits.aggregate = AggregateDefinition(
      step: step, final: final, state: try readSQLType(),
      initial: try readOptional { reader throws(CodingError) in try reader.readString() })
    return traits
  }

  private mutating func readPolicy() throws(CodingError) -> Policy {
    guard let command = Policy.Command(rawValue: try readString()) else { throw .malformed(what: "policy") }
    var policy = Policy(
      name: try readString(), command: command, isPermissive: try readBool(),
      roles: try readArray { reader throws(CodingError) in try reader.readTableID() })
    policy.using = try readCondition()
    policy.check = try readCondition()
    if command == .expiry { policy.expiry = try readExpiry() }
    return policy
  }

  private mutating func readCondition() throws(CodingError) -> ViewDefinition? {
    guard try readBool() else { return nil }
    guard case .view(let condition) = try readObjectKind() else { throw .malformed(what: "policy") }
    return condition
  }
}
