import Keys
import Values

/// The trigger functions that PostgreSQL has in C, by their ids there. Here each trigger gets a body in PL/pgSQL.
package enum BuiltInTrigger: UInt32, CaseIterable, Sendable {
  case suppressRedundantUpdates = 1291
  case updateSearchVector = 3752
  case updateSearchVectorByColumn = 3753
  /// Of the extension `moddatetime`.
  case setModificationTime = 15_960

  package var name: String {
    switch self {
    case .suppressRedundantUpdates: "suppress_redundant_updates_trigger"
    case .updateSearchVector: "tsvector_update_trigger"
    case .updateSearchVectorByColumn: "tsvector_update_trigger_column"
    case .setModificationTime: "moddatetime"
    }
  }

  fileprivate func statement(for trigger: TriggerDescriptor) -> String {
    guard trigger.timing == .before, trigger.isForEachRow else {
      return "RAISE trigger_protocol_violated USING MESSAGE = '\(name): must be fired BEFORE and FOR EACH ROW';"
    }
    if self == .suppressRedundantUpdates {
      return "IF pg_catalog.texteq(NEW::pg_catalog.text, OLD::pg_catalog.text) THEN RETURN NULL; END IF;"
    }
    if self == .setModificationTime {
      guard trigger.arguments.count == 1, trigger.operations == [.update] else {
        return "RAISE internal_error USING MESSAGE = '\(name): must be fired for UPDATE, with the name of a column';"
      }
      return "NEW.\(SQLText.quotedIdentifier(trigger.arguments[0])) := pg_catalog.now();"
    }
    guard trigger.arguments.count >= 3 else {
      let message = "\(name): arguments must be tsvector_field, ts_config, text_field1, ..."
      return "RAISE internal_error USING MESSAGE = '\(message)';"
    }
    let fields = trigger.arguments.map { "NEW." + SQLText.quotedIdentifier($0) }
    let configuration = self == .updateSearchVector ? SQLText.literal(trigger.arguments[1]) : fields[1]
    let text = "pg_catalog.concat_ws(' ', \(fields.dropFirst(2).joined(separator: ", ")))"
    return "\(fields[0]) := pg_catalog.to_tsvector(\(configuration)::pg_catalog.regconfig, \(text));"
  }
}

extension TriggerDescriptor {
  package var builtIn: BuiltInTrigger? { BuiltInTrigger(rawValue: function.rawValue) }

  /// Its function; nil where that was dropped.
  package func functionObject(in catalog: CatalogSnapshot) -> TableDescriptor? {
    guard let builtIn else { return catalog.tables[function] }
    let result = SQLType(TypeCatalog.kind(oid: FunctionDescriptor.triggerType) ?? .record)
    var own = FunctionDescriptor(
      name: builtIn.name, parameters: [], result: result,
      returnsSet: false, columns: [], body: "BEGIN \(builtIn.statement(for: self)) RETURN NEW; END", isStrict: false,
      volatility: .volatile)
    own.traits.language = .plpgsql
    return TableDescriptor(.function(own), id: function, schema: "pg_catalog", name: builtIn.name)
  }
}
