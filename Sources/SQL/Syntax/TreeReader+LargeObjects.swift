import Values

/// The statements that name a large object: `GRANT`, `REVOKE`, `ALTER … OWNER TO` and `COMMENT`.
extension TreeReader {
  /// Nil for any other statement.
  func largeObject(_ tag: String, _ body: ParseNode) throws(SQLError) -> AccessSyntax? {
    func isMeant(_ member: StaticString) -> Bool { body.peek(member)?.string == "OBJECT_LARGEOBJECT" }
    switch tag {
    case "GrantStmt" where isMeant("objtype"):
      body["targtype"]?.skip()
      let objects = try body.list("objects").map { node throws(SQLError) in try oid(node) }
      return .privileges(try privileges(body), on: objects.map { .largeObject($0) })
    case "AlterOwnerStmt" where isMeant("objectType"):
      body["objectType"]?.skip()
      let object = try oid(body["object"])
      return .changeOwner(.largeObject(object), to: role(body["newowner"]), command: "ALTER LARGE OBJECT")
    case "CommentStmt" where isMeant("objtype"):
      body["objtype"]?.skip()
      return .largeObjectComment(try oid(body["object"]), body.string("comment").flatMap { $0.isEmpty ? nil : $0 })
    default: return nil
    }
  }

  private func oid(_ node: ParseNode?) throws(SQLError) -> UInt32 {
    guard let text = node?["Float"]?.string("fval") else {
      return UInt32(truncatingIfNeeded: node?["Integer"]?.integer ?? 0)
    }
    if let oid = UInt32(text) { return oid }
    guard Int64(text) != nil else { throw SQLError("22P02", "invalid input syntax for type oid: \"\(text)\"") }
    throw SQLError("22003", "value \"\(text)\" is out of range for type oid")
  }
}
