import Coding
import Foundation
import Tablet
import Testing

/// Run with `APUS_RECORD_FORMATS=1` to record today's samples. The page of `Coding` says how to change a format.
@Suite("Stored and wire formats")
struct FormatSampleTests {
  @Test("write the recorded bytes, and read them back", arguments: Format.allCases)
  func today(format: Format) throws {
    let samples = try Sample.all(of: format)
    #expect(!samples.isEmpty && Set(samples.map(\.name)).count == samples.count, "each sample needs a name of its own")
    if ProcessInfo.processInfo.environment["APUS_RECORD_FORMATS"] != nil { try Recording.record(samples, of: format) }
    let recordings = try Recording.all(of: format).filter { $0.version == format.version }
    for sample in samples {
      let found = recordings.flatMap { recording in
        recording.samples.filter { $0.name == sample.name }.map { (recording.release, $0.bytes) }
      }
      guard let (release, recorded) = found.first else {
        Issue.record("\"\(sample.name)\" of version \(format.version) is not recorded; run with APUS_RECORD_FORMATS=1")
        continue
      }
      let advice =
        release < Format.directory.version
        ? "raise Format.\(format).version, and record" : "this sample is not released, so record it again"
      #expect(
        Recording.hexadecimal(sample.bytes) == Recording.hexadecimal(recorded),
        "\"\(sample.name)\" has changed: \(advice)")
      #expect(try sample.rewrite(sample.bytes) == sample.bytes, "\"\(sample.name)\" does not come back as it was")
    }
  }

  @Test("read a whole statement of cluster version 11 as one to decline")
  func wholeStatementsOfVersion11() throws {
    let recorded = try Recording.all(of: .nodeProtocol).filter { $0.release == 11 }.flatMap(\.samples)
    let requests = try recorded.filter { $0.name.contains("whole statement") }.map {
      try MutateRequest(decoding: $0.bytes)
    }
    #expect(requests.map(\.whole?.mustDecline) == [true, true, true])
  }

  @Test("read the SQL programs of cluster version 12 as requests to decline")
  func programsOfVersion12() throws {
    let recorded = try Recording.all(of: .nodeProtocol).filter { $0.release == 12 }.flatMap(\.samples)
    let requests = try recorded.filter { ["step with a program", "held keys with an upsert"].contains($0.name) }.map {
      try MutateRequest(decoding: $0.bytes)
    }
    #expect(requests.map(\.whole?.mustDecline) == [true, true])
  }

  @Test("read what every earlier release has stored", arguments: Format.allCases.filter(\.isStored))
  func earlier(format: Format) throws {
    let samples = try Sample.all(of: format)
    let recordings = try Recording.all(of: format)
    #expect(zip(recordings, recordings.dropFirst()).allSatisfy { $0.version <= $1.version })
    for recording in recordings {
      for (name, bytes) in recording.samples {
        let sample = try #require(samples.first { $0.name == name }, "the sample \"\(name)\" is gone")
        #expect(throws: Never.self, "\"\(name)\" of version \(recording.version)") { try sample.rewrite(bytes) }
      }
    }
  }
}
