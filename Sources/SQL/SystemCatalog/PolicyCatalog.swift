import Binder
import Keys
import Plan
import Schema
import SessionState
import Values

/// The relations about row-level security, and the comments on roles and databases.
enum PolicyCatalog {
  static let all = [policy, policies, sharedComments]
  static let oid: UInt32 = 3256

  /// `USING` and `WITH CHECK` of each policy, for the session's search path.
  private static func rows(_ input: VirtualTables.Input, _ front: (TableDescriptor, Policy) -> Row) -> [Row] {
    let names = CatalogNames(catalog: input.catalog, searchPath: input.settings.searchPath, facts: input.facts)
    return input.objects(.hasPolicies).flatMap { table in
      table.traits.securityPolicies.map { policy -> Row in
        let conditions = [policy.using, policy.check].map { stored -> Datum in
          guard let stored else { return .null }
          return .text(
            names.naming(StoredPolicy.shown(stored, of: table, in: names.bindingContext, isVisible: names.isVisible)))
        }
        return front(table, policy) + conditions
      }
    }
  }

  private static let policy = VirtualTable(
    "pg_policy", from: .moment, keys: ["polrelid": .id],
    ["oid", "polname", "polrelid", "polcmd", "polpermissive", "polroles", "polqual", "polwithcheck"]
  ) { input in
    rows(input) { table, policy in
      let roles = ArrayValue(policy.roles.map { Datum.oid($0.rawValue) }, of: .oid)
      return [
        .oid(table.partIDs[.policy(policy.name)] ?? 0), .text(policy.name), .oid(table.id.rawValue),
        .text(policy.command.rawValue), .bool(policy.isPermissive), .array(roles),
      ]
    }
  }

  private static let policies = VirtualTable(
    "pg_policies", from: .moment, keys: RowKey.named("tablename"),
    ["schemaname", "tablename", "policyname", "permissive", "roles", "cmd", "qual", "with_check"]
  ) { input in
    rows(input) { table, policy in
      let names = policy.roles.map { $0 == .everyone ? "public" : input.facts.shownName(of: $0, in: input.catalog) }
      let roles = ArrayValue(names.sorted().map { Datum.text($0) }, of: .name)
      let kind = policy.isPermissive ? "PERMISSIVE" : "RESTRICTIVE"
      return [
        .text(table.schema), .text(table.name), .text(policy.name), .text(kind), .array(roles),
        .text("\(policy.command)".uppercased()),
      ]
    }
  }

  private static let sharedComments = VirtualTable("pg_shdescription", ["objoid", "classoid", "description"]) { input in
    let databases = ServerCatalog.databases(input.dataPlane, input.facts).compactMap { oid, name -> Row? in
      input.facts.databaseObject(name, in: input.catalog).comments[.whole].map { [.oid(oid), .oid(1262), .text($0)] }
    }
    let roles = input.catalog.roleObjects.compactMap { role -> Row? in
      role.comments[.whole].map { [.oid(role.id.rawValue), .oid(1260), .text($0)] }
    }
    return databases + roles
  }
}

extension TableDescriptor {
  /// `relrowsecurity`, `relforcerowsecurity` and `reloptions`.
  func listedTraits(_ input: VirtualTables.Input) -> Row {
    let options = (traits.viewOptions + expiryOptions(input)).map { Datum.text($0) }
    let listed: Datum = options.isEmpty ? .null : .array(ArrayValue(options, of: .text))
    return [.bool(traits.hasRowSecurity), .bool(traits.forcesRowSecurity), listed]
  }

  /// The expression's names hold under any search path.
  private func expiryOptions(_ input: VirtualTables.Input) -> [String] {
    guard let expiry = traits.expiryPolicy?.expiry, let stored = traits.expiryPolicy?.using else { return [] }
    let names = CatalogNames(catalog: input.catalog, searchPath: [], facts: input.facts)
    let shown = StoredPolicy.shown(
      stored, of: self, isExpiry: true, in: names.bindingContext, isVisible: names.isVisible)
    let others = [expiry.schedule.map { "ttl_job_cron=\($0)" }, expiry.isPaused ? "ttl_pause=true" : nil]
    return ["\(Expiry.expressionOption)=\(names.naming(shown))"] + others.compactMap(\.self)
  }

  /// `relreplident`.
  var listedReplicaIdentity: Datum {
    switch traits.replicaIdentity {
    case .standard: .text("d")
    case .full: .text("f")
    case .nothing: .text("n")
    case .index: .text("i")
    }
  }
}

extension CatalogNames {
  /// The functions about policies, views that can be written to, and shared comments; nil for any other.
  func valueOfTraits(_ function: String, _ arguments: [Datum]) throws(SQLError) -> Datum? {
    func relation() throws(SQLError) -> TableDescriptor? {
      if case .text(let name)? = arguments.first { return try object(named: name) }
      return if case .oid(let oid)? = arguments.first { catalog.tables[TableID(oid)] } else { nil }
    }
    /// What triggers do instead of a view, where the last argument asks for it.
    func triggered(_ object: TableDescriptor) -> Int32 {
      guard case .bool(true)? = arguments.last else { return 0 }
      let operations = object.triggers.filter { $0.timing == .instead }.flatMap(\.operations)
      let bits: [(TriggerDescriptor.Operation, Int32)] = [(.update, 4), (.insert, 8), (.delete, 16)]
      return bits.reduce(0) { operations.contains($1.0) ? $0 | $1.1 : $0 }
    }
    switch function {
    case "row_security_active":
      return .bool(try relation().map(facts.rights(of: roles.current, in: catalog).isLimited) ?? false)
    case "pg_get_replica_identity_index":
      guard let table = try relation().map(catalog.presented) else { return .null }
      if case .index(let oid) = table.traits.replicaIdentity { return listedIndex(oid) == nil ? .null : .oid(oid) }
      guard case .text("d") = table.listedReplicaIdentity, table.isTable || table.partition != nil else { return .null }
      return catalog.listedIndexes(of: table).first(where: \.isPrimaryKey).map { .oid($0.oid) } ?? .null
    case "pg_relation_is_updatable":
      guard let object = try relation() else { return .int4(0) }
      // The bits of UPDATE, INSERT and DELETE.
      let own: Int32 = writableColumns(of: object).map { $0.contains(true) ? 28 : 16 } ?? 0
      return .int4(own | triggered(object))
    case "pg_column_is_updatable":
      guard arguments.count > 1, case .int2(let number) = arguments[1], number > 0, let object = try relation() else {
        return .bool(false)
      }
      let (columns, events) = (writableColumns(of: object), triggered(object))
      let isUpdatable = events & 4 != 0 || columns?.dropFirst(Int(number) - 1).first == true
      return .bool(isUpdatable && (events & 16 != 0 || columns != nil))
    case "shobj_description":
      guard arguments.count > 1, case .oid(let oid) = arguments[0], case .text(let kind) = arguments[1] else {
        return .null
      }
      let database = databases().first { $0.oid == oid }.map { facts.databaseObject($0.name, in: catalog) }
      let object = kind == "pg_database" ? database : kind == "pg_authid" ? catalog.roleObject(RoleID(oid)) : nil
      return object?.comments[.whole].map { .text($0) } ?? .null
    default: return nil
    }
  }

  /// Nil for a relation that cannot be written to.
  func writableColumns(of object: TableDescriptor) -> [Bool]? {
    if case .view = object.kind { return WrittenView.writableColumns(of: object, in: bindingContext) }
    guard object.isTable && !object.isMaterializedView || object.partition != nil else { return nil }
    return catalog.columns(of: object).columns.map { _ in true }
  }
}
