import Coding
import Expressions
import Keys
import Values

extension ObjectKind: Coded {
  package init(from reader: inout ByteReader) throws(CodingError) {
    let tag = try reader.readByte()
    guard tag == 100 else {
      self = try Self.read(tag: tag, from: &reader)
      return
    }
    // A function's traits stand before the function.
    let traits = try RoutineTraits(from: &reader)
    guard case .function(var function) = try Self.read(tag: try reader.readByte(), from: &reader) else {
      throw .malformed(what: "function")
    }
    function.traits = traits
    self = .function(function)
  }

  private static func read(tag: UInt8, from reader: inout ByteReader) throws(CodingError) -> Self {
    switch tag {
    case 1: return .table
    case 2, 10: return .view(try reader.readView(hasNames: tag == 10))
    case 3: return .sequence(owner: try reader.read())
    case 4: return .schema
    case 5: return .enumeration(try reader.readArray(minimumSize: 2, EnumerationLabel.init(from:)))
    case 6: return .partition(try reader.read())
    case 7, 11: return .materializedView(try reader.readView(hasNames: tag == 11), isPopulated: try reader.read())
    case 8, 143:
      var domain = try DomainDescriptor(from: &reader)
      if tag == 143 { domain.collation = try TableID(from: &reader).rawValue }
      return .domain(domain)
    case 9, 12, 21, 22:
      var function = try FunctionDescriptor(from: &reader)
      if tag == 12 || tag == 22 {
        // Its body is stored SQL. Any other body is its author's text.
        function.body = reader.renumbering?.applied(to: function.body) ?? function.body
        function.dependencies = try reader.readDependencies(hasNames: true)
      }
      if tag == 21 || tag == 22 {
        function.isSecurityDefiner = try reader.read()
        function.searchPath = try reader.read()
      }
      return .function(function)
    case 20: return .shared(try reader.read())
    case 140: return .composite
    case 141:
      let definition = try reader.readCollation()
      return .collation(
        CollationDescriptor(definition, provider: try reader.readBool() ? .icu : .libc, localeName: try reader.read()))
    case 142: return .installedExtension(try reader.read())
    case 150: return .auxiliary(try reader.read())
    case 151: return .range(try reader.read())
    case 152:
      return .installedExtension(
        try reader.read(), immutable: try reader.readArray { reader throws(CodingError) in try reader.readFixed() })
    default: throw .malformed(what: "kind of an object")
    }
  }

  package func write(to writer: inout ByteWriter) {
    switch self {
    case .table: writer.write(tag: 1)
    case .view(let view):
      writer.write(tag: view.hasNames ? 10 : 2, view.sql)
      writer.write(view.dependencies, withNames: view.hasNames)
    case .sequence(let owner): writer.write(tag: 3, owner)
    case .schema: writer.write(tag: 4)
    case .enumeration(let labels): writer.write(tag: 5, labels)
    case .partition(let partition): writer.write(tag: 6, partition)
    case .materializedView(let view, let isPopulated):
      writer.write(tag: view.hasNames ? 11 : 7, view.sql)
      writer.write(view.dependencies, withNames: view.hasNames)
      writer.write(isPopulated)
    case .domain(let domain):
      writer.write(tag: domain.collation == nil ? 8 : 143, domain)
      domain.collation?.write(to: &writer)
    case .function(let function):
      if function.traits != RoutineTraits() { writer.write(tag: 100, function.traits) }
      let tags: (plain: UInt8, stored: UInt8) = function.hasOwnContext ? (21, 22) : (9, 12)
      writer.write(tag: function.dependencies == nil ? tags.plain : tags.stored, function)
      if let dependencies = function.dependencies { writer.write(dependencies, withNames: true) }
      guard function.hasOwnContext else { return }
      writer.write(function.isSecurityDefiner)
      writer.write(function.searchPath)
    case .shared(let shared): writer.write(tag: 20, shared)
    case .composite: writer.write(tag: 140)
    case .collation(let collation):
      writer.write(tag: 141)
      writer.write(collation.definition)
      writer.write(collation.provider == .icu)
      writer.write(collation.localeName)
    case .installedExtension(let name, let immutable):
      writer.write(tag: immutable.isEmpty ? 142 : 152, name)
      if !immutable.isEmpty { writer.writeArray(immutable) { $0.writeFixed($1) } }
    case .auxiliary(let auxiliary): writer.write(tag: 150, auxiliary)
    case .range(let range): writer.write(tag: 151, range)
    }
  }
}

extension ByteWriter {
  fileprivate mutating func write(_ dependencies: [ViewDefinition.Dependency], withNames: Bool) {
    writeArray(dependencies) { writer, dependency in
      writer.write(dependency.relation)
      writer.write(dependency.columns)
      if withNames { writer.write(dependency.names) }
    }
  }
}

extension ByteReader {
  fileprivate mutating func readStoredSQL() throws(CodingError) -> String {
    let sql = try readString()
    return renumbering?.applied(to: sql) ?? sql
  }

  fileprivate mutating func readView(hasNames: Bool) throws(CodingError) -> ViewDefinition {
    ViewDefinition(sql: try readStoredSQL(), dependencies: try readDependencies(hasNames: hasNames))
  }

  /// - Parameter hasNames: directory format 9 lacks the names of columns.
  fileprivate mutating func readDependencies(hasNames: Bool) throws(CodingError) -> [ViewDefinition.Dependency] {
    try readArray { reader throws(CodingError) in
      var dependency = ViewDefinition.Dependency(relation: try reader.read(), columns: try reader.read())
      if hasNames { dependency.names = try reader.read() }
      return dependency
    }
  }
}

extension ViewDefinition.ColumnName: Record {
  package static var blank: Self { Self(written: "", current: "") }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&written)
    try coder.field(&current)
  }
}

extension SequenceOwner: Record {
  package static var blank: Self { Self(table: TableID(0), column: 0, isIdentity: false) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&table)
    try coder.field(&column)
    try coder.field(&isIdentity)
  }
}

extension EnumerationLabel: Record {
  package static var blank: Self { Self(number: 0, name: "") }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&number)
    try coder.field(&name)
  }
}

extension DefaultValue: Coded {
  package init(from reader: inout ByteReader) throws(CodingError) {
    switch try reader.readByte() {
    case 1: self = .expression(try reader.read(), sql: try reader.readStoredSQL())
    case 2: self = .nextValue(of: try reader.read())
    case 3: self = .identity(always: try reader.read(), sequence: try reader.read())
    case 4: self = .rowID
    case 5: self = .generated(try reader.read(), sql: try reader.readStoredSQL())
    default: throw .malformed(what: "default value")
    }
  }

  package func write(to writer: inout ByteWriter) {
    switch self {
    case .expression(let expression, let sql): writer.write(tag: 1, expression, sql)
    case .nextValue(let sequence): writer.write(tag: 2, sequence)
    case .identity(let always, let sequence): writer.write(tag: 3, always, sequence)
    case .rowID: writer.write(tag: 4)
    case .generated(let expression, let sql): writer.write(tag: 5, expression, sql)
    }
  }
}

extension ObjectPart: Coded {
  package init(from reader: inout ByteReader) throws(CodingError) {
    switch try reader.readByte() {
    case 1: self = .whole
    case 2: self = .column(try reader.read())
    case 3: self = .columnDefault(try reader.read())
    case 4: self = .constraint(try reader.read())
    case 5: self = .primaryKeyIndex
    case 6: self = .rowType
    case 7: self = .rowArrayType
    case 8: self = .viewRule
    case 100: self = .trigger(try reader.read())
    case 180: self = .policy(try reader.read())
    default: throw .malformed(what: "part of an object")
    }
  }

  package func write(to writer: inout ByteWriter) {
    switch self {
    case .whole: writer.write(tag: 1)
    case .column(let id): writer.write(tag: 2, id)
    case .columnDefault(let id): writer.write(tag: 3, id)
    case .constraint(let name): writer.write(tag: 4, name)
    case .primaryKeyIndex: writer.write(tag: 5)
    case .rowType: writer.write(tag: 6)
    case .rowArrayType: writer.write(tag: 7)
    case .viewRule: writer.write(tag: 8)
    case .trigger(let name): writer.write(tag: 100, name)
    case .policy(let name): writer.write(tag: 180, name)
    }
  }
}

extension ViewDefinition {
  fileprivate var hasNames: Bool { dependencies.contains { $0.names != nil } }
}
