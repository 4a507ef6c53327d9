extension Datum {
  @inline(__always)
  fileprivate var mayUseHeap: Bool {
    switch self {
    case .text, .json, .jsonb, .bytes, .numeric, .array, .record, .range: true
    default: false
    }
  }

  /// Bytes outside the value itself, roughly.
  package var heapSizeEstimate: Int {
    switch self {
    case .text(let text), .json(let text): text.utf8.count > 15 ? text.utf8.count + 32 : 0
    case .jsonb(let document): document.byteCount + 32
    case .bytes(let bytes): bytes.count + 32
    case .numeric(let value): value.smallForm == nil ? value.baseDigits.count * 2 + 48 : 0
    case .array(let array): array.heapSizeEstimate
    case .record(let record): 64 * record.fields.count + record.values.sizeEstimate
    case .range(let range): 80 + (range.lower?.value.heapSizeEstimate ?? 0) + (range.upper?.value.heapSizeEstimate ?? 0)
    case .null, .bool, .int2, .int4, .int8, .oid, .float4, .float8, .uuid, .date, .time, .timestamp, .timestampTZ,
      .interval:
      0
    }
  }
}

extension [Datum] {
  /// Bytes that the row takes in memory, roughly.
  package var sizeEstimate: Int {
    var size = 32 + count * MemoryLayout<Datum>.stride
    // A span lends its values, and the array's subscript would copy each.
    let values = span
    for place in values.indices where values[place].mayUseHeap { size += values[place].heapSizeEstimate }
    return size
  }
}
