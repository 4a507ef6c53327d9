import Keys
import Schema
import Values

/// A database is the schemas whose names begin with its name and a mark. The one with no more in its name stands for it.
extension CatalogPlanner {
  /// Gives all schemas of a database the new prefix, and its record the new name.
  func renameDatabase(from old: String, to new: String) throws(SQLError) -> Plan {
    guard catalog.schema(named: new) == nil else { throw .staleChange }
    func moved(_ schema: String) -> String {
      new + String(decoding: schema.utf8.dropFirst(old.utf8.count), as: UTF8.self)
    }
    var plan = Plan()
    func moveMembers(of schema: String) {
      for var member in catalog.objects(in: schema) {
        member.schema = moved(schema)
        plan.puts.append(.table(member))
      }
    }
    for var schema in catalog.schemas(ofDatabase: old) {
      moveMembers(of: schema.name)
      // Only a schema that was never changed shows this comment without having it.
      if schema.name == old + "public", schema.version == 1 { schema.comments[.whole] = "standard public schema" }
      schema.name = moved(schema.name)
      schema.version += 1
      plan.puts.append(.table(schema))
    }
    // Extensions may be there, although that schema has no record.
    moveMembers(of: old + "pg_catalog")
    for var record in catalog.objects(in: catalog.databaseObject(named: name(of: old)).schema) {
      let (isOwn, isBranch) = (record.name == name(of: old), record.database?.origin?.database == name(of: old))
      guard isOwn || isBranch else { continue }
      if isOwn { record.name = name(of: new) }
      if isBranch { record.database?.origin?.database = name(of: new) }
      record.version += 1
      plan.puts.append(.table(record))
    }
    return plan
  }

  /// Gives the branches of a dropped database an origin without a name: another database may take its name.
  func forgetOrigin(_ database: TableDescriptor, dropping gone: Set<TableID>, in plan: inout Plan) {
    let origin = name(of: database.name)
    for var record in catalog.objects(in: catalog.databaseObject(named: origin).schema)
    where record.database?.origin?.database == origin && !gone.contains(record.id) {
      record.database?.origin?.database = ""
      record.version += 1
      plan.put(record)
    }
  }

  private func name(of prefix: String) -> String { String(decoding: prefix.utf8.dropLast(), as: UTF8.self) }
}

extension CatalogSnapshot {
  func schemas(ofDatabase prefix: String) -> [TableDescriptor] {
    tables.objects(.schema).filter { $0.name.utf8.starts(with: prefix.utf8) }
  }
}

extension TableDescriptor {
  var standsForDatabase: Bool { isSchema && name.utf8.last == 0x1f }
}
