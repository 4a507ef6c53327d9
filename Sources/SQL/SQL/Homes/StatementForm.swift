import Binder
import Coding
import Plan
import Syntax
import Values

/// What another node needs to bind a statement as its session has. With the same catalog and settings, it gets the same parameters.
enum StatementForm {
  static func encoded(_ statement: CachedStatement, _ plan: BoundStatement) -> [UInt8] {
    var writer = ByteWriter()
    writer.write(statement.statement.text)
    writer.writeOptional(statement.lifted?.mask) { writer, mask in writer.writeArray(mask) { $0.write($1) } }
    writer.writeArray(Array(plan.parameterTypes.prefix(plan.userParameterCount))) { $0.write($1) }
    return writer.bytes
  }

  /// Nil where this node would lift other literals.
  static func statement(decoding bytes: [UInt8], in context: @autoclosure () -> BindingContext) throws
    -> CachedStatement?
  {
    var reader = ByteReader(bytes)
    let text = try reader.readString()
    let mask = try reader.readOptional { reader throws(CodingError) in
      try reader.readArray { reader throws(CodingError) in try reader.readBool() }
    }
    let types = try reader.readArray { reader throws(CodingError) in try reader.readSQLType() }
    guard text.utf8.count <= StatementCache.textBytesMax, var written = try SQLParser.parse(text).statements.first
    else { return nil }
    if case .prepare(_, _, let inner) = written.syntax { written.syntax = inner }
    if let mask {
      guard let shape = TextShape(text) else { return nil }
      var lifter = LiteralLifter(shape, in: context())
      guard let lifted = lifter.lift(written), lifter.mask == mask else { return nil }
      written = lifted
    }
    return CachedStatement(written, text: text, given: types)
  }
}
