import Runtime

/// Segments usually stay until they are in the way. These calls remove them early, because of what their entries hold.
extension WriteAheadLog {
  /// All segments that there are now, the current one included, are to go. The caller goes on with `goOnErasing`.
  package func beginErasing() {
    catalog.withLock { $0.lastToErase = $0.segments.last?.number ?? 0 }
  }

  /// As `beginErasing`, after the cipher has changed its key: it waits for the frame that is being written. Blocks.
  /// - Returns: the number of the last segment that may have records of an earlier key.
  package func beginErasingEarlierKeys() -> UInt64 {
    writer.withLock { writer in
      beginErasing()
      return writer.segment
    }
  }

  /// The size of the segments up to a number that are still on the disk; nil where all are durably gone. Blocks.
  package func byteCount(ofSegmentsThrough last: UInt64) throws(FileError) -> UInt64? {
    let names = try runtime.files.list(directory).filter { SegmentHeader.number(ofFile: $0) ?? .max <= last }
    guard names.isEmpty else { return names.reduce(0) { $0 + ((try? runtime.files.size("\(directory)/\($1)")) ?? 0) } }
    try runtime.files.syncDirectory(directory)
    return nil
  }

  package var isErasing: Bool { catalog.withLock { $0.segments.first?.number ?? .max <= $0.lastToErase } }

  /// Whether segments that are not to go yet have entries of groups that were removed.
  package var hasRemovedGroups: Bool {
    catalog.withLock { catalog in
      catalog.segments.contains { $0.number > catalog.lastToErase && !$0.removedGroups.isEmpty }
    }
  }

  /// Ends the current segment if it is to go.
  /// - Returns: the groups that have to be flushed before the oldest segment that is to go can be deleted.
  package func goOnErasing() -> [UInt64] {
    guard isErasing else { return [] }
    endSegment(through: catalog.withLock(\.lastToErase))
    return pinned.groups
  }
}
