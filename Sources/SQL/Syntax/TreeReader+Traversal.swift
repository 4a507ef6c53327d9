import Values

/// `SEARCH` and `CYCLE` of a recursive query, written out as the columns that they add (PostgreSQL manual, 7.8.2).
extension TreeReader {
  /// One added column: its value in the first rows, and in those that follow from a row.
  private struct Added {
    var name: String
    var first: ExpressionSyntax
    var next: ExpressionSyntax
  }

  mutating func addTraversal(of node: ParseNode, to table: inout CommonTableSyntax) throws(SQLError) {
    let (search, cycle) = (node["search_clause"], node["cycle_clause"])
    if search == nil, cycle == nil { return }
    guard var query = table.query, let branches = query.setOperation?.branches, branches.count == 2,
      let alias = branches[1].from.lazy.compactMap({ [name = table.name] in $0.alias(of: name) }).first
    else { throw SQLError(.syntaxError, "WITH query is not recursive", at: table.location) }
    var (start, step) = (branches[0], branches[1])
    let written = start.items.map { item -> String? in
      if case .column(let names, _) = item.value { item.name ?? names.last } else { item.name }
    }
    let names = table.columnAliases.isEmpty && !written.contains(nil) ? written.compactMap { $0 } : table.columnAliases
    guard !names.isEmpty, !step.items.contains(where: { $0.value.isStar(of: alias) }) else {
      throw .unsupported(
        "SEARCH or CYCLE without a list of columns",
        hint: "Name the columns of the WITH query and of its recursive term.",
        at: table.location)
    }
    func column(_ names: String...) -> ExpressionSyntax { .column(names, at: nil) }
    func carried(_ name: String) -> ExpressionSyntax { column("*NEXT*", name) }
    func row(_ columns: [String]) throws(SQLError) -> [ExpressionSyntax] {
      if let unknown = columns.first(where: { !names.contains($0) }) {
        throw SQLError(.syntaxError, "column \"\(unknown)\" not in WITH query column list", at: table.location)
      }
      return columns.map(carried)
    }
    func path(_ name: String, _ own: ExpressionSyntax) -> Added {
      let next = FunctionCallSyntax(name: ["pg_catalog", "array_append"], arguments: [carried(name), own])
      return Added(name: name, first: .array([own], at: nil), next: .call(next))
    }

    var added: [Added] = []
    if let search {
      let (name, key) = (search.string("search_seq_column") ?? "", try row(search.names("search_col_list")))
      let zero = ExpressionSyntax.cast(
        .constant(.integer(0), at: nil), TypeNameSyntax(names: ["pg_catalog", "int8"], modifiers: [], isArray: false),
        at: nil)
      let depth = ExpressionSyntax.operation(
        "+", [.field(carried(name), "f1", at: nil), .constant(.integer(1), at: nil)], at: nil)
      let level = Added(name: name, first: .row([zero] + key, at: nil), next: .row([depth] + key, at: nil))
      added.append(search.bool("search_breadth_first") ? level : path(name, .row(key, at: nil)))
    }
    if let cycle {
      let (mark, visited) = (cycle.string("cycle_mark_column") ?? "", cycle.string("cycle_path_column") ?? "")
      let own = ExpressionSyntax.row(try row(cycle.names("cycle_col_list")), at: nil)
      let closed = try optional(cycle["cycle_mark_value"]) ?? .constant(.boolean(true), at: nil)
      let open = try optional(cycle["cycle_mark_default"]) ?? .constant(.boolean(false), at: nil)
      let isKnown = ExpressionSyntax.quantified("=", own, carried(visited), isAll: false, at: nil)
      added.append(
        Added(name: mark, first: open, next: .caseWhen(nil, [(isKnown, closed, nil)], otherwise: open, at: nil)))
      added.append(path(visited, own))
      let goesOn = ExpressionSyntax.operation("<>", [column(alias, mark), closed], at: nil)
      step.filter = step.filter.map { .and([$0, goesOn], at: nil) } ?? goesOn
    }
    step.items += added.map { TargetSyntax(value: column(alias, $0.name)) }
    table.columnAliases = names + added.map(\.name)
    func extended(_ term: SelectSyntax, _ aliases: [String], by values: [ExpressionSyntax]) -> SelectSyntax {
      SelectSyntax(
        items: (names.map(carried) + values).map { TargetSyntax(value: $0) },
        from: [.subquery(term, alias: "*NEXT*", columnAliases: aliases, isLateral: false)])
    }
    start = extended(start, names, by: added.map(\.first))
    query.setOperation?.branches = [start, extended(step, table.columnAliases, by: added.map(\.next))]
    table.query = query
  }
}

extension FromSyntax {
  /// What it calls a table of WITH that it reads itself.
  fileprivate func alias(of name: String) -> String? {
    switch self {
    case .relation(let relation) where relation.schema == nil && relation.name == name: relation.alias ?? name
    case .join(let join): join.left.alias(of: name) ?? join.right.alias(of: name)
    default: nil
    }
  }
}

extension ExpressionSyntax {
  fileprivate func isStar(of relation: String) -> Bool {
    if case .star(let names, _) = self { names.last ?? relation == relation } else { false }
  }
}
