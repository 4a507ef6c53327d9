import Tablet
import Testing

@Suite("Memtables and log")
struct TabletSettingsTests {
  @Test("grow with a node's memory, within bounds", arguments: [(256, 64, 3), (4_096, 256, 6), (65_536, 512, 10)])
  func scale(memoryMebibytes: Int, memtableMebibytes: Int, segments: Int) {
    var settings = TabletSettings()
    settings.scale(toMemoryBytes: memoryMebibytes << 20, logSegmentBytes: 64 << 20)
    #expect(settings.memtableBytesMax == memtableMebibytes << 20)
    #expect(settings.logSegmentsMax == segments)
  }
}
