import Keys
import Plan
import Planner
import Schema
import Values

/// What `pg_catalog` and `information_schema` say of triggers.
enum TriggerCatalog {
  static let all = [triggers, standardTriggers, updateColumns]
  /// The id of `pg_trigger`.
  static let classID: UInt32 = 2620

  private static let triggers = VirtualTable(
    "pg_trigger", keys: ["tgrelid": .id],
    [
      "oid", "tgrelid", "tgname", "tgfoid", "tgtype", "tgenabled", "tgisinternal", "tgdeferrable", "tginitdeferred",
      "tgnargs", "tgattr", "tgargs", "tgqual", "tgoldtable", "tgnewtable",
    ]
  ) { input in
    input.catalog.withTriggers(input.objects(.hasTriggers)).flatMap { table in
      table.triggers.map { row(of: $0, on: table) }
    }
  }

  private static func row(of trigger: TriggerDescriptor, on table: TableDescriptor) -> Row {
    var type: Int16 = trigger.timing == .before ? 2 : trigger.timing == .instead ? 64 : 0
    if trigger.isForEachRow { type += 1 }
    for operation in trigger.operations { type += Int16(operation.rawValue) }
    let numbers: [Datum] = trigger.columns.compactMap(table.position(ofColumn:)).map { .int2(Int16(clamping: $0 + 1)) }
    let arguments: [UInt8] = trigger.arguments.flatMap { Array($0.utf8) + [0] }
    let front: Row = [
      .oid(table.partIDs[.trigger(trigger.name)] ?? 0), .oid(table.id.rawValue), .text(trigger.name),
      .oid(trigger.function.rawValue), .int2(type), .text(String(Unicode.Scalar(trigger.enabling.rawValue))),
      .bool(false),
    ]
    let middle: Row = [
      .bool(trigger.deferral?.isDeferrable ?? false), .bool(trigger.deferral == .initially),
      .int2(Int16(clamping: trigger.arguments.count)), .array(ArrayValue(numbers, of: .int2, lowerBound: 0)),
      .bytes(arguments),
    ]
    return front + middle
      + [trigger.condition(on: table), trigger.oldTable, trigger.newTable].map(InformationSchema.text)
  }

  private static let standardTriggers = VirtualTable(
    "triggers", in: "information_schema", from: .moment,
    keys: ["event_object_schema": .member, "event_object_table": .name],
    [
      "trigger_catalog", "trigger_schema", "trigger_name", "event_manipulation", "event_object_catalog",
      "event_object_schema", "event_object_table", "action_condition", "action_statement", "action_orientation",
      "action_timing", "action_reference_old_table", "action_reference_new_table", "action_order",
    ]
  ) { input in
    let names = CatalogNames(catalog: input.catalog, searchPath: input.settings.searchPath, facts: input.facts)
    let database = input.facts.database
    var rows: [Row] = []
    for table in input.catalog.withTriggers(input.visibleObjects) {
      for (place, trigger) in table.triggers.enumerated() {
        for operation in trigger.operations where operation != .truncate {
          let order = table.triggers[...place].count {
            $0.operations.contains(operation) && $0.timing == trigger.timing && $0.isForEachRow == trigger.isForEachRow
          }
          let texts: [String?] = [
            database, table.schema, trigger.name, operation.word, database, table.schema, table.name,
            trigger.condition(on: table).map { names.naming($0) }, names.naming(trigger.action),
            trigger.isForEachRow ? "ROW" : "STATEMENT",
            trigger.timing.words, trigger.oldTable, trigger.newTable,
          ]
          rows.append(texts.map(InformationSchema.text) + [.int4(Int32(clamping: order))])
        }
      }
    }
    return rows
  }

  private static let updateColumns = VirtualTable(
    "triggered_update_columns", in: "information_schema", from: .moment,
    [
      "trigger_catalog", "trigger_schema", "trigger_name", "event_object_catalog", "event_object_schema",
      "event_object_table", "event_object_column",
    ]
  ) { input in
    var rows: [Row] = []
    for table in input.catalog.withTriggers(input.visibleObjects) {
      for trigger in table.triggers {
        for column in trigger.columns.compactMap(table.column(id:)) {
          let database = input.facts.database
          let texts = [database, table.schema, trigger.name, database, table.schema, table.name, column.name]
          rows.append(texts.map { .text($0) })
        }
      }
    }
    return rows
  }

  /// The rows of `pg_depend` about the triggers of a relation.
  static func dependencies(of table: TableDescriptor) -> [Row] {
    let (classes, functions): (UInt32, UInt32) = (1259, 1255)
    return table.triggers.flatMap { trigger -> [Row] in
      func row(_ kind: UInt32, _ id: TableID, column: Int = 0, _ type: String) -> Row {
        let own = table.partIDs[.trigger(trigger.name)] ?? 0
        return [.oid(classID), .oid(own), .int4(0), .oid(kind), .oid(id.rawValue), .int4(Int32(column)), .text(type)]
      }
      let columns = Set(trigger.columns + trigger.conditionColumns).compactMap(table.position(ofColumn:)).sorted()
      return [row(classes, table.id, "a")] + trigger.functions.map { row(functions, $0, "n") }
        + columns.map { row(classes, table.id, column: $0 + 1, "n") }
    }
  }
}

extension CatalogNames {
  /// The trigger that has this id, and its relation.
  func trigger(_ oid: UInt32) -> (trigger: TriggerDescriptor, table: TableDescriptor)? {
    for table in catalog.tables.objects(.part(oid)) {
      if let trigger = table.triggers.first(where: { table.partIDs[.trigger($0.name)] == oid }) {
        return (trigger, catalog.presented(table))
      }
    }
    return nil
  }

  /// `pg_get_triggerdef`.
  func triggerDefinition(_ oid: UInt32, isPretty: Bool) -> Datum {
    guard let (trigger, table) = self.trigger(oid) else { return .null }
    let columns = trigger.columns.compactMap(table.column(id:)).map { SQLText.identifier($0.name) }
    let operations = trigger.operations.map {
      $0 == .update && !columns.isEmpty ? "UPDATE OF \(columns.joined(separator: ", "))" : $0.word
    }
    let qualified = "\(SQLText.identifier(table.schema)).\(SQLText.identifier(table.name))"
    var words = [
      trigger.deferral == nil ? "CREATE TRIGGER" : "CREATE CONSTRAINT TRIGGER", SQLText.identifier(trigger.name),
      trigger.timing.words, operations.joined(separator: " OR "), "ON",
      isPretty ? name(of: table.id.rawValue, as: .regclass) ?? qualified : qualified,
    ]
    if let deferral = trigger.deferral {
      words.append(deferral.isDeferrable ? "DEFERRABLE" : "NOT DEFERRABLE")
      words.append(deferral == .initially ? "INITIALLY DEFERRED" : "INITIALLY IMMEDIATE")
    }
    if trigger.hasTransitionTable { words.append("REFERENCING") }
    if let name = trigger.oldTable { words.append("OLD TABLE AS \(SQLText.identifier(name))") }
    if let name = trigger.newTable { words.append("NEW TABLE AS \(SQLText.identifier(name))") }
    words.append(trigger.isForEachRow ? "FOR EACH ROW" : "FOR EACH STATEMENT")
    if let condition = trigger.condition(on: table) {
      words.append("WHEN (\(isPretty ? condition.pretty : condition))")
    }
    return .text(naming((words + [trigger.action]).joined(separator: " ")))
  }
}

extension TriggerDescriptor {
  fileprivate var action: String {
    let name = builtIn?.name ?? "\"#\(function.rawValue)\""
    return "EXECUTE FUNCTION \(name)(\(arguments.map(SQLText.literal).joined(separator: ", ")))"
  }
}

extension CatalogSnapshot {
  /// Those of some objects that have triggers; a partition with its columns.
  fileprivate func withTriggers(_ objects: [TableDescriptor]) -> [TableDescriptor] {
    objects.filter { !$0.triggers.isEmpty }.map(presented)
  }

  /// Foreign keys are triggers in PostgreSQL.
  func hasTriggers(_ table: TableDescriptor) -> Bool {
    !table.triggers.isEmpty || !table.foreignKeys.isEmpty || !referencing(table.id).isEmpty
  }
}
