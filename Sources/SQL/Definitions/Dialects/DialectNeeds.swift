import Binder
import Expressions
import Keys
import Schema
import Syntax
import Values

/// Finds the objects of a database that would stop working in dialect 15, or whose dump it could not restore.
struct DialectNeeds {
  let in18: BindingContext
  let in15: BindingContext

  func needs18(_ object: TableDescriptor) -> Bool {
    object.columns.contains(where: \.isVirtual) || object.indexes.contains(where: \.isTemporal)
      || object.columns.contains { column in PredefinedCollation.of18.contains { $0.oid == column.collation } }
      || object.checks.contains { !$0.isEnforced || $0.isNotNull }
      || object.foreignKeys.contains {
        !$0.isEnforced || $0.hasPeriod || object.isDivided && $0.scope == nil && !$0.isValidated
      }
      || object.partitioning != nil && object.indexes.contains { $0.isExclusion && object.scope(of: $0) == nil }
      || expressions(of: object).contains(where: callsFunctionOf18)
      || storedSQL(of: object).contains(where: bindsOnlyIn18)
      || object.function.map { namesFunctionOf18($0.body) || parsesOnlyIn18($0) } == true
  }

  /// Those that are stored bound.
  private func expressions(of object: TableDescriptor) -> [Expression] {
    let defaults = object.columns.compactMap(\.defaultValue) + [object.domain?.defaultValue].compactMap { $0 }
    var all: [Expression] = defaults.compactMap { value in
      switch value {
      case .expression(let expression, _), .generated(let expression, _): expression
      default: nil
      }
    }
    all += (object.checks + (object.domain?.checks ?? [])).map(\.expression)
    for index in object.indexes {
      all += index.keys.map(\.expression) + [index.predicate?.expression].compactMap { $0 }
    }
    return all
  }

  private func callsFunctionOf18(_ expression: Expression) -> Bool {
    expression.contains { if case .call(let id, _, _) = $0 { FunctionCatalog.needsDialect18(id) } else { false } }
  }

  /// A view or a function, and the conditions of a table's policies as views.
  private func storedSQL(of object: TableDescriptor) -> [TableDescriptor] {
    if object.view != nil || object.function != nil { return [object] }
    return object.traits.policies.flatMap { [$0.using, $0.check] }.compactMap { condition in
      condition.map { TableDescriptor(.view($0), schema: object.schema, name: object.name) }
    }
  }

  private func bindsOnlyIn18(_ object: TableDescriptor) -> Bool {
    guard object.view != nil || object.function?.dependencies != nil else { return false }
    func binds(in context: BindingContext) -> Bool {
      (try? StoredQuery.bind(object, in: context, noting: NameLog())) != nil
    }
    return !binds(in: in15) && binds(in: in18)
  }

  private func parsesOnlyIn18(_ function: FunctionDescriptor) -> Bool {
    (try? Program(function, in: .postgres15)) == nil && (try? Program(function, in: .postgres18)) != nil
  }

  /// A body that is kept as text is bound only when it runs. So this goes by the words before its brackets.
  private func namesFunctionOf18(_ body: String) -> Bool {
    body.lowercased().split(separator: "(", omittingEmptySubsequences: false).dropLast().contains { text in
      let word = text.reversed().drop(while: \.isWhitespace).prefix { $0.isLetter || $0.isNumber || $0 == "_" }
      let name = String(word.reversed())
      let builtIn = FunctionCatalog.functions(named: name, in: .postgres18)
      return !builtIn.isEmpty && builtIn.allSatisfy { FunctionCatalog.needsDialect18($0.id) }
        && in15.catalog.tables.ids(.function(named: name)).isEmpty
    }
  }
}
