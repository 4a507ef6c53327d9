import Expressions
import Values

/// The functions of `bit` and `bit varying` (PostgreSQL manual, 9.6).
extension FunctionLibrary {
  mutating func defineBitFunctions() {
    for (routine, operation) in [("bit_and", IntegerOperation.and), ("bit_or", .or), ("bitxor", .xor)] {
      binary(Routine(name: routine)) { (a, b) throws(SQLError) in try a.combiningBits(with: b, operation) }
    }
    unary("bitnot") { (a) throws(SQLError) in try bitString(try a.bits().map { !$0 }) }
    binary("bitcat") { (a, b) throws(SQLError) in try bitString(try a.bits() + b.bits()) }
    binary("bitcmp") { a, b in .int4(Int32(Datum.compare(a, b))) }
    for (routine, sign) in [("bitshiftleft", 1), ("bitshiftright", -1)] {
      binary(Routine(name: routine)) { (a, b) throws(SQLError) in
        let (bits, shift) = (try a.bits(), try b.int4() * sign)
        return try bitString(bits.indices.map { bits.indices.contains($0 + shift) && bits[$0 + shift] })
      }
    }
    unary("bitlength", 1812) { (a) throws(SQLError) in .int4(Int32(clamping: try a.bits().count)) }
    unary("bitoctetlength") { (a) throws(SQLError) in .int4(Int32(clamping: (try a.bits().count + 7) / 8)) }
    unary("bit_bit_count") { (a) throws(SQLError) in .int8(Int64(try a.bits().count { $0 })) }
    defineBitParts()
  }

  private mutating func defineBitParts() {
    general("bitsubstr", "bitsubstr_no_len") { (arguments, _) throws(SQLError) in
      let bits = try arguments.argument(0).bits()
      let length = arguments.count > 2 ? try arguments[2].int4() : nil
      return try bitString(
        bits[try substringRange(count: bits.count, from: try arguments.argument(1).int4(), length: length)])
    }
    general("bitoverlay", "bitoverlay_no_len") { (arguments, _) throws(SQLError) in
      let (bits, new) = (try arguments.argument(0).bits(), try arguments.argument(1).bits())
      let start = try arguments.argument(2).int4()
      guard start > 0 else { throw .negativeSubstring }
      let end = start - 1 + (arguments.count > 3 ? try arguments[3].int4() : new.count)
      return try bitString(Array(bits.prefix(start - 1)) + new + bits.dropFirst(max(0, end)))
    }
    binary("bitposition") { (a, b) throws(SQLError) in
      func digits(_ bits: [Bool]) -> Scalars { bits.map { $0 ? "1" : "0" } }
      let (bits, wanted) = (digits(try a.bits()), digits(try b.bits()))
      if bits.isEmpty || wanted.isEmpty { return .int4(bits.isEmpty ? 0 : 1) }
      return .int4(Int32(clamping: (Needle(wanted).first(in: bits, from: 0) ?? -1) + 1))
    }
    binary("bitgetbit") { (a, b) throws(SQLError) in
      let bits = try a.bits()
      return .int4(bits[try place(b, in: bits)] ? 1 : 0)
    }
    general("bitsetbit") { (arguments, _) throws(SQLError) in
      var bits = try arguments.argument(0).bits()
      let (place, value) = (try place(try arguments.argument(1), in: bits), try arguments.argument(2).int4())
      guard value == 0 || value == 1 else { throw SQLError(.invalidParameterValue, "new bit must be 0 or 1") }
      bits[place] = value == 1
      return try bitString(bits)
    }
  }
}

private func place(_ index: Datum, in bits: [Bool]) throws(SQLError) -> Int {
  let place = try index.int4()
  guard bits.indices.contains(place) else {
    throw SQLError(.arraySubscriptError, "bit index \(place) out of valid range (0..\(bits.count - 1))")
  }
  return place
}

private func bitString(_ bits: some Collection<Bool>) throws(SQLError) -> Datum {
  guard bits.count <= BitString.countMax else { throw .resultTooLarge }
  return .bytes(BitString(Array(bits)).held)
}
