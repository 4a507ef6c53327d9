import Coding
import Expressions
import Keys
import Values

extension Auxiliary: Record {
  package static var blank: Self { Self(name: "", .configuration([:])) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&name)
    try coder.field(&needs)
    try coder.field(&definition)
  }
}

extension Auxiliary.Definition: Coded {
  package init(from reader: inout ByteReader) throws(CodingError) {
    switch try reader.readByte() {
    case 1:
      var mappings: [TokenKind: [TableID]] = [:]
      for kind in TokenKind.allCases { mappings[kind] = try reader.read([TableID].self) }
      self = .configuration(mappings.filter { !$0.value.isEmpty })
    case 2:
      let dictionary = try SearchDictionary(from: &reader)
      let options = try reader.readArray(minimumSize: 2) { reader throws(CodingError) -> Auxiliary.Option in
        (try reader.readString(), try reader.readString())
      }
      self = .dictionary(dictionary, options: options)
    case 3: self = .operator(try reader.read())
    case 4: self = .cast(try reader.read())
    case 5: self = .publication(try reader.read())
    case 6: self = .publicationMember(try reader.read())
    case 7: self = .subscription(try reader.read())
    case 8: self = .statistics(try reader.read())
    case 9: self = .eventTrigger(try reader.read())
    default: throw .malformed(what: "kind of an auxiliary object")
    }
  }

  package func write(to writer: inout ByteWriter) {
    switch self {
    case .configuration(let mappings):
      writer.write(tag: 1)
      for kind in TokenKind.allCases { writer.write(mappings[kind, default: []]) }
    case .dictionary(let dictionary, let options):
      writer.write(tag: 2, dictionary)
      writer.writeArray(options) { writer, option in
        writer.write(option.name)
        writer.write(option.value)
      }
    case .operator(let own): writer.write(tag: 3, own)
    case .cast(let own): writer.write(tag: 4, own)
    case .publication(let own): writer.write(tag: 5, own)
    case .publicationMember(let own): writer.write(tag: 6, own)
    case .subscription(let own): writer.write(tag: 7, own)
    case .statistics(let own): writer.write(tag: 8, own)
    case .eventTrigger(let own): writer.write(tag: 9, own)
    }
  }
}

extension OperatorDescriptor: Record {
  package static var blank: Self { Self(left: nil, right: .unknown, function: TableID(0)) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&left)
    try coder.field(&right)
    try coder.field(&function)
    try coder.field(&commutator)
    try coder.field(&negator)
    try coder.field(&restriction)
    try coder.field(&join)
    try coder.field(&hashes)
    try coder.field(&merges)
  }
}

extension CastDescriptor: Record {
  package static var blank: Self { Self(source: .unknown, target: .unknown, function: nil, context: .explicit) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&source)
    try coder.field(&target)
    try coder.field(&function)
    try coder.byte(&context)
  }
}

extension RangeDescriptor: Record {
  package static var blank: Self { Self(subtype: .int8, difference: nil, multirangeName: "") }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&subtype)
    try coder.require(TypeKind.ownSubtypes.contains(subtype), "subtype of a range")
    try coder.field(&difference)
    try coder.field(&multirangeName)
  }
}
