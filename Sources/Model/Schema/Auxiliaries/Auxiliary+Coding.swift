import Coding
import Expressions
import Keys
import Values

extension ByteWriter {
  mutating func write(_ auxiliary: Auxiliary) {
    write(auxiliary.name)
    writeArray(auxiliary.needs) { $0.write(object: $1) }
    switch auxiliary.definition {
    case .configuration(let mappings):
      write(UInt8(1))
      for kind in TokenKind.allCases { writeArray(mappings[kind] ?? []) { $0.write(object: $1) } }
    case .dictionary(let dictionary, let options):
      write(UInt8(2))
      write(dictionary)
      writeArray(options) { writer, option in
        writer.write(option.name)
        writer.write(option.value)
      }
    case .operator(let own):
      write(UInt8(3))
      writeOptional(own.left) { $0.write($1) }
      write(own.right)
      write(object: own.function)
      for name in [own.commutator, own.negator] { write(name) }
      for function in [own.restriction, own.join] { writeVarint(UInt64(function)) }
      for flag in [own.hashes, own.merges] { write(flag) }
    case .cast(let own):
      write(UInt8(4))
      write(own.source)
      write(own.target)
      writeOptional(own.function) { $0.write(object: $1) }
      write(own.context.rawValue)
    case .publication(let own):
      write(UInt8(5))
      write(own)
    case .publicationMember(let own):
      write(UInt8(6))
      write(own)
    case .subscription(let own):
      write(UInt8(7))
      write(own)
    case .statistics(let own):
      write(UInt8(8))
      write(own)
    case .eventTrigger(let own):
      write(UInt8(9))
      write(own)
    }
  }

  mutating func write(_ range: RangeDescriptor) {
    write(range.subtype)
    writeOptional(range.difference) { $0.write(object: $1) }
    write(range.multirangeName)
  }

  private mutating func write(object id: TableID) { writeVarint(UInt64(id.rawValue)) }
}

extension ByteReader {
  mutating func readAuxiliary() throws(CodingError) -> Auxiliary {
    let (name, needs) = (try readString(), try readObjects())
    return Auxiliary(name: name, try readAuxiliaryDefinition(), needs: needs)
  }

  private mutating func readAuxiliaryDefinition() throws(CodingError) -> Auxiliary.Definition {
    switch try readByte() {
    case 1:
      var mappings: [TokenKind: [TableID]] = [:]
      for kind in TokenKind.allCases { mappings[kind] = try readObjects() }
      return .configuration(mappings.filter { !$0.value.isEmpty })
    case 2:
      let dictionary = try readSearchDictionary()
      let options = try readArray(minimumSize: 2) { reader throws(CodingError) -> Auxiliary.Option in
        (try reader.readString(), try reader.readString())
      }
      return .dictionary(dictionary, options: options)
    case 3:
      let left = try readOptional { reader throws(CodingError) in try reader.readSQLType() }
      var own = OperatorDescriptor(left: left, right: try readSQLType(), function: try readTableID())
      (own.commutator, own.negator) = (try readString(), try readString())
      own.restriction = try readNarrow()
      own.join = try readNarrow()
      (own.hashes, own.merges) = (try readBool(), try readBool())
      return .operator(own)
    case 4:
      let (source, target, function) = (try readSQLType(), try readSQLType(), try readOptionalObject())
      guard let context = CastContext(rawValue: try readByte()) else { throw .malformed(what: "context of a cast") }
      return .cast(CastDescriptor(source: source, target: target, function: function, context: context))
    case 5: return .publication(try readPublication())
    case 6: return .publicationMember(try readPublicationMember())
    case 7: return .subscription(try readSubscription())
    case 8: return .statistics(try readStatisticsObject())
    case 9: return .eventTrigger(try readEventTrigger())
    default: throw .malformed(what: "kind of an auxiliary object")
    }
  }

  mutating func readRangeDescriptor() throws(CodingError) -> RangeDescriptor {
    let subtype = try readTypeKind()
    guard TypeKind.ownSubtypes.contains(subtype) else { throw .malformed(what: "subtype of a range") }
    return RangeDescriptor(subtype: subtype, difference: try readOptionalObject(), multirangeName: try readString())
  }

  private mutating func readObjects() throws(CodingError) -> [TableID] {
    try readArray { reader throws(CodingError) in try reader.readTableID() }
  }

  private mutating func readOptionalObject() throws(CodingError) -> TableID? {
    try readOptional { reader throws(CodingError) in try reader.readTableID() }
  }
}
