import Binder
import Keys
import Plan
import Schema
import SessionState
import Values

/// `pg_rewrite.ev_action`. Of the tree that PostgreSQL keeps there, it has the list of a view's columns with their origins. Programs
/// read these to find the keys of a view.
enum RuleTree {
  static func text(of view: TableDescriptor, in context: BindingContext) -> String {
    let sources = StoredQuery.columns(of: view, in: context)
    let entries = view.visibleColumns.enumerated().map { (place, column) -> String in
      let source = place < sources.count ? sources[place] : nil
      return "{TARGETENTRY :expr <> :resno \(place + 1) :resname \(escaped(column.name)) :ressortgroupref 0"
        + " :resorigtbl \(source?.tableOID ?? 0) :resorigcol \(source?.attributeNumber ?? 0) :resjunk false}"
    }
    let list = entries.isEmpty ? "<>" : "(\(entries.joined(separator: " ")))"
    return "({QUERY :commandType 1 :querySource 0 :canSetTag true :targetList \(list) :override 0})"
  }

  private static func escaped(_ name: String) -> String {
    name.map { "(){}\\".contains($0) || $0.isWhitespace ? "\\\($0)" : String($0) }.joined()
  }
}

extension CatalogNames {
  /// `pg_get_ruledef`. Only views have rules.
  func ruleDefinition(_ oid: UInt32, isPretty: Bool) -> Datum {
    guard let view = catalog.tables.objects(.part(oid)).first(where: { $0.partIDs[.viewRule] == oid }) else {
      return .null
    }
    let qualified = "\(SQLText.identifier(view.schema)).\(SQLText.identifier(view.name))"
    let shown = isPretty ? name(of: view.id.rawValue, as: .regclass) ?? qualified : qualified
    return .text(
      "CREATE RULE \"_RETURN\" AS\n    ON SELECT TO \(shown) DO INSTEAD \(storedSQL(of: view, isPretty: isPretty))")
  }
}
