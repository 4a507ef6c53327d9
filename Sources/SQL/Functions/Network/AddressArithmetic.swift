import Expressions
import Values

extension FunctionLibrary {
  /// Bits and sums of `inet`, `macaddr` and `macaddr8` (PostgreSQL manual, 9.12).
  mutating func defineAddressArithmetic() {
    unary("inetnot") { (a) throws(SQLError) in
      var value = try a.network()
      value.address = value.address.map { ~$0 }
      return .bytes(value.held)
    }
    for (routine, isAnd) in [("inetand", true), ("inetor", false)] as [(Routine, Bool)] {
      binary(routine) { (a, b) throws(SQLError) in
        let (a, b) = (try a.network(), try b.network())
        guard a.isV6 == b.isV6 else {
          throw SQLError(
            .invalidParameterValue, "cannot \(isAnd ? "AND" : "OR") inet values of different sizes")
        }
        let address = zip(a.address, b.address).map { isAnd ? $0 & $1 : $0 | $1 }
        return .bytes(NetworkAddress(address: address, bits: max(a.bits, b.bits)).held)
      }
    }
    binary("inetpl") { (a, b) throws(SQLError) in .bytes(try a.network().adding(Int128(try b.integer())).held) }
    binary(2631) { (a, b) throws(SQLError) in .bytes(try b.network().adding(Int128(try a.integer())).held) }
    binary("inetmi_int8") { (a, b) throws(SQLError) in .bytes(try a.network().adding(-Int128(try b.integer())).held) }
    binary("inetmi") { (a, b) throws(SQLError) in
      let (a, b) = (try a.network(), try b.network())
      guard a.isV6 == b.isV6 else {
        throw SQLError(.invalidParameterValue, "cannot subtract inet values of different sizes")
      }
      // Both are numbers without a sign: their distance is right as long as it fits 64 bits.
      let distance = Int128(truncatingIfNeeded: a.number &- b.number)
      let isNegative = a.number < b.number
      guard let result = Int64(exactly: distance), result == 0 || (result < 0) == isNegative else {
        throw SQLError(.numericValueOutOfRange, "result is out of range")
      }
      return .int8(result)
    }
    binary("inet_merge") { (a, b) throws(SQLError) in
      let (a, b) = (try a.network(), try b.network())
      guard a.isV6 == b.isV6 else {
        throw SQLError(.invalidParameterValue, "cannot merge addresses from different families")
      }
      let common = (a.number ^ b.number).leadingZeroBitCount - (128 - a.bitsMax)
      return .bytes(NetworkAddress(address: a.address, bits: min(a.bits, b.bits, common)).network.held)
    }
    unary("cidr_abbrev") { (a) throws(SQLError) in .text(try a.network().abbreviated) }
    defineHardwareAddresses()
  }

  private mutating func defineHardwareAddresses() {
    for (prefix, width) in [("macaddr", 6), ("macaddr8", 8)] {
      unary(Routine(name: prefix + "_not")) { (a) throws(SQLError) in .bytes(try a.byteArray().map { ~$0 }) }
      binary(Routine(name: prefix + "_and")) { (a, b) throws(SQLError) in
        .bytes(zip(try a.byteArray(), try b.byteArray()).map { $0 & $1 })
      }
      binary(Routine(name: prefix + "_or")) { (a, b) throws(SQLError) in
        .bytes(zip(try a.byteArray(), try b.byteArray()).map { $0 | $1 })
      }
      unary(Routine(name: prefix + "_trunc")) { (a) throws(SQLError) in
        .bytes(Array(try a.byteArray().prefix(3)) + [UInt8](repeating: 0, count: width - 3))
      }
    }
    unary("macaddr8_set7bit") { (a) throws(SQLError) in
      var bytes = try a.byteArray()
      if !bytes.isEmpty { bytes[0] |= 0x02 }
      return .bytes(bytes)
    }
  }
}

extension NetworkAddress {
  fileprivate var number: UInt128 { address.reduce(0) { $0 << 8 | UInt128($1) } }

  /// - Throws: 22003 beyond the family's addresses.
  fileprivate func adding(_ distance: Int128) throws(SQLError) -> NetworkAddress {
    let (sum, overflow) = number.addingReportingOverflow(UInt128(truncatingIfNeeded: distance))
    let limit: UInt128 = isV6 ? .max : UInt128(UInt32.max)
    guard overflow == (distance < 0), sum <= limit else {
      throw SQLError(.numericValueOutOfRange, "result is out of range")
    }
    let count = address.count
    return NetworkAddress(
      address: (0..<count).map { UInt8(truncatingIfNeeded: sum >> UInt128(8 * (count - 1 - $0))) }, bits: bits)
  }

  /// A network without the octets that are behind it: `10.1/16`.
  fileprivate var abbreviated: String {
    if isV6 { return "\(bits == 0 ? "::" : abbreviatedV6)/\(bits)" }
    let shown = address.prefix(max(1, (bits + 7) / 8)).map(String.init).joined(separator: ".")
    return "\(shown)/\(bits)"
  }

  /// The words that the prefix reaches, and at least two. PostgreSQL chooses the zeros to leave out otherwise than in a whole address.
  private var abbreviatedV6: String {
    let words = (0..<max(2, (bits + 15) / 16)).map { Int(address[2 * $0]) << 8 | Int(address[2 * $0 + 1]) }
    var (zeros, run) = (0..<0, 0..<0)
    for place in 0...words.count {
      if place < words.count, words[place] == 0 {
        run = run.isEmpty ? place..<place + 1 : run.lowerBound..<run.upperBound + 1
      } else if run.count > zeros.count {
        (zeros, run) = (run, 0..<0)
      }
    }
    let endsInV4 =
      zeros.lowerBound == 0 && zeros.count != words.count
      && (zeros.count == 6 || zeros.count == 5 && words[5] == 0xffff
        || zeros.count == 7 && address[14] != 0 && address[15] != 1)
    var text = ""
    for (place, word) in words.enumerated() {
      if zeros.contains(place) {
        text += (place == zeros.lowerBound ? ":" : "") + (place == words.count - 1 ? ":" : "")
      } else if endsInV4, place > 5 {
        text += (place == 6 ? ":" : ".") + "\(word >> 8)" + (place == 6 || bits > 120 ? ".\(word & 0xff)" : "")
      } else {
        text += (text.isEmpty ? "" : ":") + String(word, radix: 16)
      }
    }
    return text
  }
}
