/// How large a tablet is, and for how long its leader has had few requests.
package struct TabletUse: Hashable, Sendable {
  package var bytes: UInt64
  /// How often in a row its leader has looked back on few requests (`TabletSettings.workTicks`). A new leader knows of none.
  package var quietLooks: UInt64

  package init(bytes: UInt64, quietLooks: UInt64) {
    self.bytes = bytes
    self.quietLooks = quietLooks
  }
}

/// Which neighbours are merged by themselves: those that are small and quiet.
package struct MergePolicy: Sendable {
  /// What both may have together; 0 for no merges.
  package var bytesMax: UInt64
  /// The size from which on a tablet is cut in two; 0 for none.
  package var splitBytes: UInt64
  package var quietLooksMin: UInt64

  package init(bytesMax: UInt64, splitBytes: UInt64, quietLooksMin: UInt64) {
    self.bytesMax = bytesMax
    self.splitBytes = splitBytes
    self.quietLooksMin = quietLooksMin
  }

  /// What comes of a merge must grow fourfold before it is cut again, and what comes of a cut must lose as much before it is
  /// merged: so tablets do not go back and forth.
  private static var distance: UInt64 { 4 }

  package func merges(_ one: TabletUse, _ other: TabletUse) -> Bool {
    let bytesMax = splitBytes > 0 ? min(bytesMax, splitBytes / Self.distance) : bytesMax
    return bytesMax > 0 && min(one.quietLooks, other.quietLooks) >= quietLooksMin
      && one.bytes <= bytesMax && other.bytes <= bytesMax - one.bytes
  }
}
