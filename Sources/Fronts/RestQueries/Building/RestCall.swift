import Schema
import Values

/// The call of a function by `/rpc/NAME`. The names of its arguments choose among functions of one name.
struct RestCall {
  private let shape: Shape
  private let text: StatementText
  private let exposed: ExposedFunction
  private let names: [String]
  /// Whether its only parameter has no name, and takes the whole body.
  private let takesBody: Bool

  private var function: FunctionDescriptor { exposed.definition }

  /// These settings of a function take effect only before its transaction or its statement begins, so its session gets them.
  private static let hoistedSettings = ["default_transaction_isolation", "statement_timeout"]

  init(_ shape: Shape, in text: StatementText) throws(RestError) {
    self.shape = shape
    self.text = text
    let target = shape.target
    guard shape.method == .get || shape.method == .post else {
      throw RestError(405, "PGRST101", "Cannot use the \("\(shape.method)".uppercased()) method on RPC")
    }
    let names = shape.body?.names ?? shape.arguments.map(\.name)
    let all = text.catalog.functions(named: target.name, in: target.schema)
    var fitting = all.filter { exposed in
      let function = exposed.definition
      return shape.body?.form != .other
        && names.allSatisfy { name in function.parameters.count { $0.name == name } == 1 }
        && (!names.contains("") || function.parameters.count == 1)
        && function.parameters.allSatisfy { $0.defaultValue != nil || names.contains($0.name) }
    }
    takesBody = fitting.isEmpty && shape.method == .post
    if takesBody {
      fitting = all.filter {
        let parameters = $0.definition.parameters
        return parameters.count == 1 && parameters[0].name.isEmpty && [.json, .jsonb].contains(parameters[0].type.kind)
      }
    }
    let call =
      "\(target.schema).\(target.name)" + (names.isEmpty ? " without parameters" : "(\(names.joined(separator: ", ")))")
    guard let exposed = fitting.first else {
      throw RestError(
        404, "PGRST202", "Could not find the function \(call) in the schema cache",
        hint: all.isEmpty ? nil : "Give the arguments by their names, in the address or in one JSON object.")
    }
    guard fitting.count == 1 else {
      throw RestError(
        300, "PGRST203", "Could not choose the best candidate function for \(call)",
        hint: "Rename the parameters of these functions, or the functions.")
    }
    self.exposed = exposed
    self.names = names
  }

  func source() throws(RestError) -> RestStatement.Source {
    let (arguments, body) = try self.arguments()
    let call = exposed.call(arguments)
    var source = RestStatement.Source(isReadOnly: shape.method == .get || function.volatility != .volatile)
    source.settings = function.traits.settings.filter { Self.hoistedSettings.contains($0.name.lowercased()) }
    let rows = text.catalog.rows(of: exposed)
    guard rows != nil || function.returnsSet else {
      guard shape.clauses.allSatisfy(\.isOfPage), shape.selection == [.all] else {
        throw RestError(400, "42809", "function \(function.name) returns no rows to filter or to select from")
      }
      source.form = function.result.kind == .void ? .nothing : .value
      source.sql = "SELECT \(call)" + (body.map { " FROM \($0)" } ?? "")
      return source
    }
    guard rows != nil || function.result.kind != .record else {
      throw .unsupported("a function that returns SETOF record")
    }
    let single = RestRelation.Column(name: function.name, type: function.result, declared: function.declaredResult)
    let relation = rows ?? RestRelation(schema: text.schema, name: function.name, columns: [single])
    let from = (body.map { "\($0), LATERAL " } ?? "") + "\(call) AS f\(Level.columnList(of: relation))"
    source.form = rows == nil ? .values : function.returnsSet ? .rows : .row
    source.common = ["called AS (SELECT f.* FROM \(from))"]
    source.level = try Level(relation, from: "called", shape.selection, shape.clauses, in: text)
    return source
  }

  /// - Returns: also the entry of FROM that reads them from the body.
  private func arguments() throws(RestError) -> ([String], body: String?) {
    func type(of parameter: FunctionDescriptor.Parameter) -> String {
      text.catalog.typeName(parameter.type, declared: parameter.declared)
    }
    if takesBody { return (["\(try text.parameter(0))::\(type(of: function.parameters[0]))"], nil) }
    func object() throws(RestError) -> String {
      "\(try text.parameter(0))::json" + (shape.body?.form == .list ? " -> 0" : "")
    }
    if names == [""], shape.method == .post {
      return (["(\(try object()) ->> '')::\(type(of: function.parameters[0]))"], nil)
    }
    var arguments: [String] = []
    var definitions: [String] = []
    for (place, parameter) in function.parameters.enumerated() where names.contains(parameter.name) {
      let name = SQLText.quotedIdentifier(parameter.name)
      let isVariadic = function.isVariadic && place == function.parameters.count - 1
      var value = "body.\(name)"
      if let given = shape.arguments.first(where: { $0.name == parameter.name }) {
        value = try text.parameter(isVariadic ? given.list : given.value)
      } else {
        definitions.append("\(name) \(type(of: parameter))")
      }
      arguments.append("\(isVariadic ? "VARIADIC " : "")\(name) => \(value)")
    }
    guard !definitions.isEmpty else { return (arguments, nil) }
    let record = "pg_catalog.json_to_record(\(try object()))"
    return (arguments, "\(record) AS body(\(definitions.joined(separator: ", ")))")
  }
}

extension Clause {
  fileprivate var isOfPage: Bool {
    switch kind {
    case .limit, .offset: path.isEmpty
    case .filter, .order: false
    }
  }
}
