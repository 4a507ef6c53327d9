import Binder
import Keys
import Plan
import Schema
import Values

/// What `pg_catalog` and `information_schema` say of triggers.
enum TriggerCatalog {
  static let all = [triggers, standardTriggers, updateColumns, eventTriggers]

  private static let eventTriggers = VirtualTable(
    "pg_event_trigger", ["oid", "evtname", "evtevent", "evtowner", "evtfoid", "evtenabled", "evttags"]
  ) { input in
    input.catalog.eventTriggers.compactMap { object -> Row? in
      guard let own = object.eventTrigger else { return nil }
      let tags: Datum = own.tags.isEmpty ? .null : .array(ArrayValue(own.tags.map { .text($0) }, of: .text))
      return [
        .oid(object.id.rawValue), .text(object.plainName), .text(own.event.rawValue), object.ownerOID,
        .oid(own.function.rawValue), .text(own.firing.rawValue), tags,
      ]
    }
  }
  /// The id of `pg_trigger`.
  static let classID: UInt32 = 2620

  private static let triggers = VirtualTable(
    "pg_trigger", keys: ["tgrelid": .id],
    [
      "oid", "tgrelid", "tgname", "tgfoid", "tgtype", "tgenabled", "tgisinternal", "tgdeferrable", "tginitdeferred",
      "tgnargs", "tgattr", "tgargs", "tgqual", "tgoldtable", "tgnewtable", "tgparentid", "tgconstraint",
    ]
  ) { input in
    input.objects.flatMap(input.catalog.listedTriggers).map(row)
  }

  private static func row(of listed: ListedTrigger) -> Row {
    let (trigger, table) = (listed.trigger, listed.table)
    var type: Int16 = trigger.timing == .before ? 2 : trigger.timing == .instead ? 64 : 0
    if trigger.isForEachRow { type += 1 }
    for operation in trigger.operations { type += Int16(operation.rawValue) }
    let numbers: [Datum] = trigger.columns.compactMap(table.position(ofColumn:)).map { .int2(Int16(clamping: $0 + 1)) }
    let arguments: [UInt8] = trigger.arguments.flatMap { Array($0.utf8) + [0] }
    let front: Row = [
      .oid(listed.oid), .oid(table.id.rawValue), .text(trigger.name),
      .oid(trigger.function.rawValue), .int2(type), .text(String(Unicode.Scalar(trigger.enabling.rawValue))),
      .bool(false),
    ]
    let middle: Row = [
      .bool(trigger.deferral?.isDeferrable ?? false), .bool(trigger.deferral == .initially),
      .int2(Int16(clamping: trigger.arguments.count)), .array(ArrayValue(numbers, of: .int2, lowerBound: 0)),
      .bytes(arguments),
    ]
    let texts: Row = [trigger.condition(on: table), trigger.oldTable, trigger.newTable].map(InformationSchema.text)
    return front + middle + texts + [.oid(listed.parent), .oid(listed.constraintOID)]
  }

  /// The rows of `pg_constraint` about constraint triggers, in the order of `ConstraintCatalog.constraint`.
  static func constraints(of objects: [TableDescriptor], in catalog: CatalogSnapshot) -> [Row] {
    objects.flatMap(catalog.listedTriggers).compactMap { listed -> Row? in
      guard let deferral = listed.trigger.deferral else { return nil }
      let front: Row = [
        .oid(listed.constraintOID), .text(listed.trigger.name),
        .oid(RelationCatalog.schemaOID(listed.table.schema, in: catalog)),
        .text("t"), .bool(deferral.isDeferrable), .bool(deferral == .initially), .bool(true),
        .oid(listed.table.id.rawValue),
      ]
      let middle: Row = [.oid(0), .oid(0), .text(" "), .text(" "), .text(" "), .bool(true), .null, .null, .null]
      return front + middle + [.oid(0), .int4(0), .oid(0), .null, .bool(true)]
    }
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

  /// The rows of `pg_depend` about a trigger.
  static func dependencies(of listed: ListedTrigger) -> [Row] {
    let (classes, functions, constraints): (UInt32, UInt32, UInt32) = (1259, 1255, 2606)
    let (trigger, table) = (listed.trigger, listed.table)
    func row(_ kind: UInt32, _ oid: UInt32, column: Int = 0, _ type: String) -> Row {
      [.oid(classID), .oid(listed.oid), .int4(0), .oid(kind), .oid(oid), .int4(Int32(column)), .text(type)]
    }
    let columns = Set(trigger.columns + trigger.conditionColumns).compactMap(table.position(ofColumn:)).sorted()
    var rows = [row(classes, table.id.rawValue, "a")] + trigger.functions.map { row(functions, $0.rawValue, "n") }
    rows += columns.map { row(classes, table.id.rawValue, column: $0 + 1, "n") }
    if listed.parent != 0 { rows += [row(classID, listed.parent, "P"), row(classes, table.id.rawValue, "S")] }
    if listed.constraintOID != 0 {
      rows.append([
        .oid(constraints), .oid(listed.constraintOID), .int4(0), .oid(classID), .oid(listed.oid), .int4(0), .text("i"),
      ])
    }
    return rows
  }
}

extension CatalogNames {
  func trigger(ofConstraint oid: UInt32) -> TriggerDescriptor? {
    catalog.listedTrigger(oid).flatMap { $0.constraintOID == oid ? $0.trigger : nil }
  }

  /// `pg_get_triggerdef`.
  func triggerDefinition(_ oid: UInt32, isPretty: Bool) -> Datum {
    guard let listed = catalog.listedTrigger(oid), listed.oid == oid else { return .null }
    let (trigger, table) = (listed.trigger, listed.table)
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
  /// Those of some objects that have triggers, as users see them.
  fileprivate func withTriggers(_ objects: [TableDescriptor]) -> [TableDescriptor] {
    objects.map(listedTriggers).compactMap { listed in
      var table = listed.first?.table
      table?.triggers = listed.map(\.trigger)
      return table
    }
  }
}
