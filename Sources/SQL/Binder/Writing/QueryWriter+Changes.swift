import Syntax
import Values

/// INSERT, UPDATE, DELETE and MERGE, which the body of a function may have.
extension QueryWriter {
  func text(_ statement: StatementSyntax) -> String {
    switch statement {
    case .select(let query): text(query)
    case .insert(let insert): within(insert.with).text(insert)
    case .update(let update): within(update.with).text(update)
    case .delete(let delete): within(delete.with).text(delete)
    case .merge(let merge): within(merge.with).text(merge)
    default: ""
    }
  }

  private func text(_ merge: MergeSyntax) -> String {
    var text = with(merge.with, 0) + " MERGE INTO \(target(merge.relation))" + sources("USING", [merge.join.right])
    text += merge.join.condition.map { " ON \(whole($0))" } ?? ""
    for clause in merge.clauses {
      text +=
        " WHEN " + (clause.match == .both ? "" : "NOT ") + "MATCHED" + (clause.match == .target ? " BY SOURCE" : "")
      text += (clause.condition.map { " AND \(whole($0))" } ?? "") + " THEN"
      switch clause.action {
      case .insert(let insert)?: text += " INSERT" + rows(of: insert)
      case .update(let update)?: text += " UPDATE" + assignments(update.assignments)
      case .delete?: text += " DELETE"
      default: text += " DO NOTHING"
      }
    }
    return text + returning(merge.returning, merge.versionNames)
  }

  private func rows(of insert: InsertSyntax) -> String {
    var text = insert.columns.isEmpty ? "" : " (\(insert.columns.map(column).joined(separator: ", ")))"
    if insert.overriding != .none { text += " OVERRIDING \(insert.overriding == .user ? "USER" : "SYSTEM") VALUE" }
    return text + (insert.source.map { self.text($0) } ?? " DEFAULT VALUES")
  }

  private func text(_ insert: InsertSyntax) -> String {
    var text = with(insert.with, 0) + " INSERT INTO \(target(insert.relation))" + rows(of: insert)
    if let conflict = insert.onConflict {
      text += " ON CONFLICT" + (conflict.constraint.map { " ON CONSTRAINT \(SQLText.identifier($0))" } ?? "")
      if let elements = conflict.elements {
        let keys = elements.map { if case .column = $0 { self.text($0) } else { "(\(self.text($0)))" } }
        text += " (\(keys.joined(separator: ", ")))" + condition(conflict.predicate)
      }
      text += conflict.assignments.map { " DO UPDATE" + assignments($0) + condition(conflict.filter) } ?? " DO NOTHING"
    }
    return text + returning(insert.returning, insert.versionNames)
  }

  private func text(_ update: UpdateSyntax) -> String {
    let head = with(update.with, 0) + " UPDATE \(target(update.relation))" + assignments(update.assignments)
    return head + sources("FROM", update.from) + condition(update.filter)
      + returning(update.returning, update.versionNames)
  }

  private func text(_ delete: DeleteSyntax) -> String {
    let head = with(delete.with, 0) + " DELETE FROM \(target(delete.relation))"
    return head + sources("USING", delete.using) + condition(delete.filter)
      + returning(delete.returning, delete.versionNames)
  }

  private func target(_ relation: RelationSyntax) -> String {
    let (name, alias) = spelling.relation(relation, commonTables: [])
    return name + (alias.map { " AS " + $0 } ?? "")
  }

  private func column(_ target: TargetSyntax) -> String {
    let steps = ([.subscripts(target.subscripts)] + target.steps).map { step in
      switch step {
      case .field(let name): "." + SQLText.identifier(name)
      case .subscripts(let subscripts): subscripts.map(self.subscript).joined()
      }
    }
    return SQLText.identifier(target.name ?? "") + steps.joined()
  }

  private func assignments(_ targets: [TargetSyntax]) -> String {
    " SET " + targets.map { "\(column($0)) = \(text($0.value))" }.joined(separator: ", ")
  }

  private func sources(_ word: String, _ items: [FromSyntax]) -> String {
    items.isEmpty ? "" : " \(word) " + items.map { from($0, "") }.joined(separator: ", ")
  }

  private func condition(_ filter: ExpressionSyntax?) -> String { filter.map { " WHERE \(whole($0))" } ?? "" }

  private func returning(_ items: [TargetSyntax], _ names: RowVersionNames) -> String {
    let named = [
      names.old.map { "OLD AS " + SQLText.identifier($0) }, names.new.map { "NEW AS " + SQLText.identifier($0) },
    ]
    .compactMap { $0 }
    let with = named.isEmpty ? "" : "WITH (\(named.joined(separator: ", "))) "
    return items.isEmpty ? "" : " RETURNING " + with + items.flatMap { target($0) }.joined(separator: ", ")
  }
}
