import Coding
import Keys
import Values

extension ByteWriter {
  package mutating func write(_ kind: ObjectKind) {
    switch kind {
    case .table: write(UInt8(1))
    case .view(let definition):
      write(UInt8(definition.hasNames ? 10 : 2))
      write(definition)
    case .sequence(let owner):
      write(UInt8(3))
      writeOptional(owner) { writer, owner in
        writer.writeVarint(UInt64(owner.table.rawValue))
        writer.writeVarint(UInt64(owner.column))
        writer.write(owner.isIdentity)
      }
    case .schema: write(UInt8(4))
    case .enumeration(let labels):
      write(UInt8(5))
      writeArray(labels) { writer, label in
        writer.writeVarint(UInt64(label.number))
        writer.write(label.name)
      }
    case .composite: write(UInt8(140))
    case .auxiliary(let auxiliary):
      write(UInt8(150))
      write(auxiliary)
    case .range(let range):
      write(UInt8(151))
      write(range)
    case .collation(let collation):
      write(UInt8(141))
      write(collation.definition)
      write(collation.provider == .icu)
      write(collation.localeName)
    case .installedExtension(let name, let immutable):
      write(UInt8(immutable.isEmpty ? 142 : 152))
      write(name)
      if !immutable.isEmpty { writeArray(immutable) { $0.writeFixed($1) } }
    case .partition(let partition):
      write(UInt8(6))
      write(partition)
    case .materializedView(let definition, let isPopulated):
      write(UInt8(definition.hasNames ? 11 : 7))
      write(definition)
      write(isPopulated)
    case .domain(let domain):
      write(UInt8(domain.collation == nil ? 8 : 143))
      write(domain)
      if let collation = domain.collation { writeVarint(UInt64(collation)) }
    case .function(var function) where function.traits != RoutineTraits():
      write(UInt8(100))
      write(function.traits)
      function.traits = RoutineTraits()
      write(ObjectKind.function(function))
    case .function(let function):
      let tags: (plain: UInt8, stored: UInt8) = function.hasOwnContext ? (21, 22) : (9, 12)
      write(function.dependencies == nil ? tags.plain : tags.stored)
      write(function)
      if let dependencies = function.dependencies { write(dependencies, withNames: true) }
      guard function.hasOwnContext else { return }
      write(function.isSecurityDefiner)
      writeOptional(function.searchPath) { $0.writeArray($1) { $0.write($1) } }
    case .shared(let shared):
      write(UInt8(20))
      write(shared)
    }
  }

  private mutating func write(_ view: ViewDefinition) {
    write(view.sql)
    write(view.dependencies, withNames: view.hasNames)
  }

  private mutating func write(_ dependencies: [ViewDefinition.Dependency], withNames: Bool) {
    writeArray(dependencies) { writer, dependency in
      writer.writeVarint(UInt64(dependency.relation.rawValue))
      writer.writeArray(dependency.columns) { $0.writeVarint(UInt64($1)) }
      guard withNames else { return }
      writer.writeOptional(dependency.names) { writer, names in
        writer.writeArray(names) { writer, name in
          writer.write(name.written)
          writer.write(name.current)
        }
      }
    }
  }

  package mutating func write(_ part: ObjectPart) {
    switch part {
    case .whole: write(UInt8(1))
    case .column(let id):
      write(UInt8(2))
      writeVarint(UInt64(id))
    case .columnDefault(let id):
      write(UInt8(3))
      writeVarint(UInt64(id))
    case .constraint(let name):
      write(UInt8(4))
      write(name)
    case .policy(let name):
      write(UInt8(180))
      write(name)
    case .primaryKeyIndex: write(UInt8(5))
    case .rowType: write(UInt8(6))
    case .rowArrayType: write(UInt8(7))
    case .viewRule: write(UInt8(8))
    case .trigger(let name):
      write(UInt8(100))
      write(name)
    }
  }

  /// In an order of its own, so that equal descriptors are equal bytes.
  package mutating func writeParts<Value>(_ values: [ObjectPart: Value], _ body: (inout ByteWriter, Value) -> Void) {
    var entries: [[UInt8]] = []
    for (part, value) in values {
      var entry = ByteWriter()
      entry.write(part)
      body(&entry, value)
      entries.append(entry.bytes)
    }
    entries.sort { $0.lexicographicallyPrecedes($1) }
    writeArray(entries) { $0.bytes.append(contentsOf: $1) }
  }
}

extension ByteReader {
  package mutating func readObjectKind() throws(CodingError) -> ObjectKind {
    let tag = try readByte()
    guard tag == 100 else { return try readObjectKind(tag: tag) }
    // A function's traits stand before the function.
    let traits = try readRoutineTraits()
    guard case .function(var function) = try readObjectKind(tag: try readByte()) else {
      throw .malformed(what: "function")
    }
    function.traits = traits
    return .function(function)
  }

  private mutating func readObjectKind(tag: UInt8) throws(CodingError) -> ObjectKind {
    switch tag {
    case 1: return .table
    case 2: return .view(try readViewDefinition(hasNames: false))
    case 3:
      return .sequence(
        owner: try readOptional { reader throws(CodingError) in
          SequenceOwner(
            table: try reader.readTableID(), column: try reader.readNarrow(), isIdentity: try reader.readBool())
        })
    case 4: return .schema
    case 5:
      return .enumeration(
        try readArray(minimumSize: 2) { reader throws(CodingError) in
          EnumerationLabel(number: try reader.readNarrow(), name: try reader.readString())
        })
    case 140: return .composite
    case 150: return .auxiliary(try readAuxiliary())
    case 151: return .range(try readRangeDescriptor())
    case 141:
      return .collation(
        CollationDescriptor(try readCollation(), provider: try readBool() ? .icu : .libc, localeName: try readString()))
    case 142: return .installedExtension(try readString())
    case 152:
      return .installedExtension(
        try readString(), immutable: try readArray { reader throws(CodingError) in try reader.readFixed() })
    case 6: return .partition(try readPartition())
    case 7: return .materializedView(try readViewDefinition(hasNames: false), isPopulated: try readBool())
    case 8: return .domain(try readDomainDescriptor())
    case 143:
      var domain = try readDomainDescriptor()
      domain.collation = try readTableID().rawValue
      return .domain(domain)
    case 9: return .function(try readFunctionDescriptor())
    // Directory format 10 adds these: 2, 7 and 9 with the names of columns, or with a function's dependencies.
    case 10: return .view(try readViewDefinition(hasNames: true))
    case 11: return .materializedView(try readViewDefinition(hasNames: true), isPopulated: try readBool())
    case 12:
      return .function(try readStandardFunction())
    case 20: return .shared(try readSharedObject())
    // 9 and 12 with the function's own role or search path.
    case let tag where tag == 21 || tag == 22:
      var function = try tag == 22 ? readStandardFunction() : readFunctionDescriptor()
      function.isSecurityDefiner = try readBool()
      function.searchPath = try readOptional { reader throws(CodingError) in
        try reader.readArray { reader throws(CodingError) in try reader.readString() }
      }
      return .function(function)
    default: throw .malformed(what: "kind of an object")
    }
  }

  /// One whose body is stored SQL. Any other body is its author's text.
  private mutating func readStandardFunction() throws(CodingError) -> FunctionDescriptor {
    var function = try readFunctionDescriptor()
    function.body = renumbering?.applied(to: function.body) ?? function.body
    function.dependencies = try readDependencies(hasNames: true)
    return function
  }

  private mutating func readViewDefinition(hasNames: Bool) throws(CodingError) -> ViewDefinition {
    ViewDefinition(sql: try readStoredSQL(), dependencies: try readDependencies(hasNames: hasNames))
  }

  private mutating func readDependencies(hasNames: Bool) throws(CodingError) -> [ViewDefinition.Dependency] {
    try readArray { reader throws(CodingError) in
      var dependency = ViewDefinition.Dependency(
        relation: try reader.readTableID(),
        columns: try reader.readArray { reader throws(CodingError) in try reader.readNarrow() })
      guard hasNames, try reader.readBool() else { return dependency }
      dependency.names = try reader.readArray { reader throws(CodingError) in
        ViewDefinition.ColumnName(written: try reader.readString(), current: try reader.readString())
      }
      return dependency
    }
  }

  package mutating func readObjectPart() throws(CodingError) -> ObjectPart {
    switch try readByte() {
    case 1: .whole
    case 2: .column(try readNarrow())
    case 3: .columnDefault(try readNarrow())
    case 4: .constraint(try readString())
    case 180: .policy(try readString())
    case 5: .primaryKeyIndex
    case 6: .rowType
    case 7: .rowArrayType
    case 8: .viewRule
    case 100: .trigger(try readString())
    default: throw .malformed(what: "part of an object")
    }
  }

  package mutating func readParts<Value>(
    _ body: (inout ByteReader) throws(CodingError) -> Value
  ) throws(CodingError) -> [ObjectPart: Value] {
    let entries = try readArray { reader throws(CodingError) in
      (part: try reader.readObjectPart(), value: try body(&reader))
    }
    var values: [ObjectPart: Value] = [:]
    for entry in entries { values[entry.part] = entry.value }
    return values
  }
}

extension ViewDefinition {
  fileprivate var hasNames: Bool { dependencies.contains { $0.names != nil } }
}
