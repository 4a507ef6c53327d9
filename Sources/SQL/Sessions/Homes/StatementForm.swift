import Binder
import Coding
import Syntax
import Values

/// What another node needs to bind a statement as its session has. With the same catalog and settings, it gets the same parameters.
enum StatementForm {
  /// Nil where this node would lift other literals.
  static func statement(decoding bytes: [UInt8], in context: @autoclosure () -> BindingContext) throws
    -> CachedStatement?
  {
    let (text, mask, types) = try fields(decoding: bytes)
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
