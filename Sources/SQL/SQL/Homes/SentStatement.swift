import Coding
import Keys
import Operations
import Schema
import SessionState
import Values

/// One execution of a statement, as a session sends it to its home.
package struct SentStatement: Sendable {
  /// Of `SessionProfile`.
  var login: [UInt8]
  var ownSettings: [UInt8]
  /// A `StatementForm`.
  var form: [UInt8]
  /// With the values of the plan's slots.
  var parameters: [Datum]
  var characteristics: TransactionCharacteristics
  var transactionTime: Int64
  var statementTime: Int64
  /// The values of `askedFacts`, for a statement that runs functions.
  var facts: [Datum] = []

  package func encoded() -> [UInt8] {
    var writer = ByteWriter(reservingCapacity: login.count + form.count + 256, writesBinaryJSON: true)
    writer.write(login)
    writer.write(ownSettings)
    writer.write(form)
    writer.write([parameters, facts])
    writer.write(characteristics.level.rawValue)
    writer.write(characteristics.isDeferrable)
    writer.writeSigned(transactionTime)
    writer.writeSigned(statementTime)
    return writer.bytes
  }
}

extension SentStatement {
  package init(decoding bytes: [UInt8]) throws(CodingError) {
    var reader = ByteReader(bytes)
    login = try reader.readBytes()
    ownSettings = try reader.readBytes()
    form = try reader.readBytes()
    let lists = try reader.readRows()
    guard lists.count == 2 else { throw .malformed(what: "values of a statement") }
    parameters = lists[0]
    facts = lists[1]
    characteristics = TransactionCharacteristics()
    characteristics.set(.level, to: try reader.readString())
    characteristics.isDeferrable = try reader.readBool()
    transactionTime = try reader.readSigned()
    statementTime = try reader.readSigned()
  }
}
