import Coding
import Testing

/// One value of a format, as this release writes it. A name stays for ever: recorded bytes of earlier releases are read by it.
struct Sample {
  var name: String
  var bytes: [UInt8]
  /// Decodes bytes of this kind, all of them, and encodes the value again.
  var rewrite: ([UInt8]) throws -> [UInt8]

  init(_ name: String, bytes: [UInt8], rewrite: @escaping ([UInt8]) throws -> [UInt8]) {
    self.name = name
    self.bytes = bytes
    self.rewrite = rewrite
  }

  init<Value>(
    _ name: String, _ value: Value, write: @escaping (inout ByteWriter, Value) throws -> Void,
    read: @escaping (inout ByteReader) throws -> Value
  ) throws {
    func encode(_ value: Value) throws -> [UInt8] {
      var writer = ByteWriter()
      try write(&writer, value)
      return writer.bytes
    }
    self.init(name, bytes: try encode(value)) { bytes in
      var reader = ByteReader(bytes)
      let value = try read(&reader)
      guard reader.isAtEnd else { throw CodingError.malformed(what: "length of the sample") }
      return try encode(value)
    }
  }

  /// A form that this release reads, and no longer writes. Its bytes are the recorded ones.
  init(old name: String, of format: Format, read: @escaping ([UInt8]) throws -> Void) throws {
    let recorded = try Recording.all(of: format).flatMap(\.samples).last { $0.name == name }
    self.init(name, bytes: try #require(recorded).bytes) { bytes in
      try read(bytes)
      return bytes
    }
  }

  static func all(of format: Format) throws -> [Sample] {
    switch format {
    case .directory: try identities()
    case .folderRecord: try folderRecords()
    case .reachedTime: try reachedTimes()
    case .logSegment: try logSegments()
    case .raftRecord: try raftRecords()
    case .logCommand: logCommands()
    case .tabletMeta: tabletMetas()
    case .encryption: try encryptedFiles()
    case .backlog: try backlogs()
    case .link: links()
    case .key: try keys()
    case .row: try rows() + redisRows() + steps()
    case .vectorModel: try vectorModels()
    case .descriptor: try catalogRecords() + globalRecords()
    case .operation: try mutationResults()
    case .backup: try backupFiles()
    case .nodeProtocol:
      try frames() + tabletMessages() + catalogMessages() + monitoringMessages() + homeMessages() + globalMessages()
    case .raftFrame: try raftFrames()
    case .pipeline: try pipelines()
    case .aggregateState: try aggregateStates()
    case .resumeToken: resumeTokens()
    }
  }
}
