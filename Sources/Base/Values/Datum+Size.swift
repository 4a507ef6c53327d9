extension Representation {
  /// Whether the `heapSizeEstimate` of its values may be above 0.
  package var usesHeap: Bool {
    switch self {
    case .text, .json, .jsonb, .bytes, .numeric, .array, .record, .range, .none: true
    case .boolean, .int2, .int4, .int8, .oid, .float4, .float8, .uuid, .date, .time, .timestamp, .timestampTZ,
      .interval:
      false
    }
  }
}

extension Datum {
  /// Bytes outside the value itself, roughly.
  @inline(__always)
  package var heapSizeEstimate: Int {
    switch self {
    case .text(let text): Self.heapSize(of: text)
    case .json, .jsonb, .bytes, .numeric, .array, .record, .range: rareHeapSize
    case .null, .bool, .int2, .int4, .int8, .oid, .float4, .float8, .uuid, .date, .time, .timestamp, .timestampTZ,
      .interval:
      0
    }
  }

  private static func heapSize(of text: String) -> Int { text.utf8.count > 15 ? text.utf8.count + 32 : 0 }

  @inline(never)
  private var rareHeapSize: Int {
    switch self {
    case .json(let text): Self.heapSize(of: text)
    case .jsonb(let document): document.byteCount + 32
    case .bytes(let bytes): bytes.count + 32
    case .numeric(let value): value.smallForm == nil ? value.baseDigits.count * 2 + 48 : 0
    case .array(let array): array.heapSizeEstimate
    case .record(let record): 64 * record.fields.count + record.values.sizeEstimate
    case .range(let range): 80 + (range.lower?.value.heapSizeEstimate ?? 0) + (range.upper?.value.heapSizeEstimate ?? 0)
    case .null, .bool, .int2, .int4, .int8, .oid, .float4, .float8, .text, .uuid, .date, .time, .timestamp,
      .timestampTZ, .interval:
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
    for place in values.indices { size += values[place].heapSizeEstimate }
    return size
  }

  /// That of the values at some positions.
  package func heapSizeEstimate(at positions: [Int]) -> Int {
    let values = span
    var size = 0
    for position in positions { size += values[position].heapSizeEstimate }
    return size
  }
}
