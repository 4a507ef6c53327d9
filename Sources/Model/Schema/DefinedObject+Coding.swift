import Coding
import Expressions
import Keys
import Values

// Domains and functions that users defined, with the conventions of descriptors.

extension ByteWriter {
  mutating func write(_ domain: DomainDescriptor) {
    write(domain.type)
    writeOptional(domain.base) { $0.write($1) }
    writeOptional(domain.defaultValue) { $0.write($1) }
    write(domain.isNotNull)
    writeArray(domain.checks) { $0.write($1) }
  }

  mutating func write(_ domain: ColumnDomain) {
    write(domain.type)
    writeArray(domain.rules) { writer, rule in
      writer.writeVarint(UInt64(rule.domain.rawValue))
      writer.writeOptional(rule.check) { $0.write($1) }
      writer.write(rule.isForElements)
    }
    writeOptional(domain.defaultValue) { $0.write($1) }
  }

  mutating func write(_ function: FunctionDescriptor) {
    write(function.name)
    write(function.parameters)
    write(function.result)
    write(function.returnsSet)
    write(function.columns)
    write(function.body)
    write(function.isStrict)
    write(function.volatility.rawValue)
    write(function.isVariadic)
    writeOptional(function.declaredResult) { $0.write($1) }
  }

  private mutating func write(_ type: DeclaredType) {
    writeVarint(UInt64(type.id.rawValue))
    write(type.isArray)
  }

  private mutating func write(_ parameters: [FunctionDescriptor.Parameter]) {
    writeArray(parameters) { writer, parameter in
      writer.write(parameter.name)
      writer.write(parameter.type)
      writer.writeOptional(parameter.defaultValue) { $0.write($1) }
      writer.writeOptional(parameter.declared) { $0.write($1) }
    }
  }
}

extension ByteReader {
  mutating func readDomainDescriptor() throws(CodingError) -> DomainDescriptor {
    DomainDescriptor(
      type: try readSQLType(), base: try readOptional { reader throws(CodingError) in try reader.readDeclaredType() },
      defaultValue: try readOptional { reader throws(CodingError) in try reader.readDefaultValue() },
      isNotNull: try readBool(),
      checks: try readArray { reader throws(CodingError) in try reader.readCheckConstraint() })
  }

  mutating func readColumnDomain() throws(CodingError) -> ColumnDomain {
    ColumnDomain(
      try readDeclaredType(),
      rules: try readArray { reader throws(CodingError) in
        ColumnDomain.Rule(
          domain: try reader.readTableID(),
          check: try reader.readOptional { reader throws(CodingError) in try reader.readCheckConstraint() },
          isForElements: try reader.readBool())
      },
      defaultValue: try readOptional { reader throws(CodingError) in try reader.readDefaultValue() })
  }

  mutating func readFunctionDescriptor() throws(CodingError) -> FunctionDescriptor {
    var function = FunctionDescriptor(
      name: try readString(), parameters: try readParameters(), result: try readSQLType(), returnsSet: try readBool(),
      columns: try readParameters(), body: try readString(), isStrict: try readBool(), volatility: .volatile)
    guard let volatility = Volatility(rawValue: try readByte()) else { throw .malformed(what: "volatility") }
    function.volatility = volatility
    function.isVariadic = try readBool()
    function.declaredResult = try readOptional { reader throws(CodingError) in try reader.readDeclaredType() }
    return function
  }

  private mutating func readDeclaredType() throws(CodingError) -> DeclaredType {
    DeclaredType(try readTableID(), isArray: try readBool())
  }

  private mutating func readParameters() throws(CodingError) -> [FunctionDescriptor.Parameter] {
    try readArray { reader throws(CodingError) in
      FunctionDescriptor.Parameter(
        name: try reader.readString(), type: try reader.readSQLType(),
        defaultValue: try reader.readOptional { reader throws(CodingError) in try reader.readStoredSQL() },
        declared: try reader.readOptional { reader throws(CodingError) in try reader.readDeclaredType() })
    }
  }
}
