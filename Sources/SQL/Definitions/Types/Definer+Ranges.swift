import Binder
import Keys
import Schema
import Syntax
import SystemCatalog
import Values

extension Definer {
  /// `CREATE TYPE … AS RANGE`.
  func createRange(_ given: RelationSyntax, _ attributes: [AuxiliarySyntax.Attribute]) async throws(SQLError) {
    var name = given
    try await session.placeTemporary(&name)
    let changes = try schemaChanges("CREATE TYPE")
    let schema = try schema(ofNewType: name)
    try attributes.requireOnly(
      ["subtype", "subtype_opclass", "collation", "canonical", "subtype_diff", "multirange_type_name"],
      as: "type attribute")
    let subtype = try subtype(attributes)
    var difference: TableID?
    if let named = attributes["subtype_diff"]?.value {
      let function = try function(named: named, taking: [SQLType(subtype), SQLType(subtype)])
      guard function.result == .float8 else {
        throw SQLError(
          "42P17", "range subtype diff function \(named.joined(separator: ".")) must return type double precision")
      }
      difference = function.id
    }
    let derived =
      name.name.contains("range")
      ? name.name.replacing("range", with: "multirange", maxReplacements: 1) : name.name + "_multirange"
    let range = RangeDescriptor(
      subtype: subtype, difference: difference,
      multirangeName: attributes["multirange_type_name"]?.value.last ?? derived)
    try await changes.change(.createObject(TableDescriptor(.range(range), schema: schema, name: name.name)))
  }

  private func subtype(_ attributes: [AuxiliarySyntax.Attribute]) throws(SQLError) -> TypeKind {
    guard let name = attributes["subtype"]?.type, let type = try operandTypes([name]).first else {
      throw SQLError(.syntaxError, "type attribute \"subtype\" is required")
    }
    guard TypeKind.ownSubtypes.contains(type.kind) else {
      let known = TypeKind.ownSubtypes.map(TypeCatalog.name).joined(separator: ", ")
      throw .unsupported("a range of \(TypeCatalog.format(type))", hint: "The subtype can be \(known).")
    }
    guard attributes["canonical"] == nil else { throw .unsupported("a canonical function of a range type") }
    if let own = attributes["subtype_opclass"]?.value.last, own != OperatorClass.standard(for: type.kind)?.name {
      throw .unsupported("a range type with the operator class \(own)")
    }
    if try bindingContext().collate(type, by: attributes["collation"]?.value, at: nil).0.kind.hasCollation {
      throw .unsupported("a range type with a collation of ICU", hint: "Give it COLLATION = \"C\".")
    }
    return type.kind
  }
}
