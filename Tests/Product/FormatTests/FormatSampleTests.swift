import Coding
import Foundation
import Keys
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

  @Test("have no gate that is older than the last release", arguments: ClusterVersion.Gate.allCases)
  func gates(gate: ClusterVersion.Gate) {
    #expect(ClusterVersion.known.count <= 2, "raise ClusterVersion.oldest to the version of the last release")
    #expect(gate.version > ClusterVersion.oldest, "every cluster has \(gate): delete the gate, and its fallback")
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
