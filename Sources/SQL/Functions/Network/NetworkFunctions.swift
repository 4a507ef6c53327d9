import Expressions
import Values

extension FunctionLibrary {
  /// Functions and operators on `inet` and `cidr` (PostgreSQL manual, 9.12).
  mutating func defineNetworkFunctions() {
    func address(_ routine: Routine, _ body: @escaping @Sendable (NetworkAddress) -> NetworkAddress) {
      unary(routine) { (a) throws(SQLError) in .bytes(body(try a.network()).held) }
    }
    address("network_network") { $0.network }
    address("inet_to_cidr") { $0.network }
    address("network_broadcast") { $0.broadcast }
    address("network_netmask") { $0.netmask }
    address("network_hostmask") { $0.hostmask }
    unary("network_host") { (a) throws(SQLError) in .text(try a.network().host) }
    unary("network_show") { (a) throws(SQLError) in .text(try a.network().text(isNetwork: true)) }
    unary("inet_abbrev") { (a) throws(SQLError) in .text(try a.network().text(isNetwork: false)) }
    unary("network_family") { (a) throws(SQLError) in .int4(try a.network().isV6 ? 6 : 4) }
    unary("network_masklen") { (a) throws(SQLError) in .int4(Int32(try a.network().bits)) }
    binary("inet_same_family") { (a, b) throws(SQLError) in .bool(try a.network().isV6 == b.network().isV6) }
    for (routine, isNetwork) in [("inet_set_masklen", false), ("cidr_set_masklen", true)] as [(Routine, Bool)] {
      binary(routine) { (a, b) throws(SQLError) in
        var (address, bits) = (try a.network(), try b.int4())
        if bits == -1 { bits = address.bitsMax }
        guard (0...address.bitsMax).contains(bits) else {
          throw SQLError(.invalidParameterValue, "invalid mask length: \(bits)")
        }
        address.bits = bits
        return .bytes((isNetwork ? address.network : address).held)
      }
    }
    binary("network_sup") { (a, b) throws(SQLError) in
      let (a, b) = (try a.network(), try b.network())
      return .bool(a.contains(b) && a.bits < b.bits)
    }
    binary("network_supeq") { (a, b) throws(SQLError) in .bool(try a.network().contains(try b.network())) }
    binary("network_sub") { (a, b) throws(SQLError) in
      let (a, b) = (try a.network(), try b.network())
      return .bool(b.contains(a) && b.bits < a.bits)
    }
    binary("network_subeq") { (a, b) throws(SQLError) in .bool(try b.network().contains(try a.network())) }
    binary("network_overlap") { (a, b) throws(SQLError) in
      let (a, b) = (try a.network(), try b.network())
      return .bool(a.contains(b) || b.contains(a))
    }
  }
}
