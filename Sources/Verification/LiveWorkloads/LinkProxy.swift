import Foundation
import Glibc
import Synchronization

/// Stands between the nodes of a local cluster, so that links can be cut and slowed down without the right to change the machine's
/// network.
///
/// Nodes are told its ports in place of each other's. The first frame of a connection says which node has dialed it. What a cut
/// link has taken waits until it is healed, as with TCP; nodes give such a connection up before that.
package final class LinkProxy: @unchecked Sendable {
  // `@unchecked`: all but `state` is touched by the proxy's own thread alone, once that runs.

  /// What one node sends to another.
  package struct Link: Hashable, Sendable {
    package var from: Int
    package var to: Int
    package init(from: Int, to: Int) { (self.from, self.to) = (from, to) }
  }
  package struct Faults: Sendable {
    package var cut: Set<Link> = []
    package var delays: [Link: Duration] = [:]
    package init() {}
  }
  private struct State {
    var faults = Faults()
    var isStopped = false
  }
  private let state = Mutex(State())
  private var listeners: [(node: Int, socket: Int32, target: Int)] = []
  private var pairs: [Pair] = []

  /// - Parameter ports: for each node the port to listen on, and the node's own.
  package init(_ ports: [Int: (proxy: Int, node: Int)]) throws {
    for (node, ports) in ports.sorted(by: { $0.key < $1.key }) {
      listeners.append((node, try Self.listen(on: ports.proxy), ports.node))
    }
    Thread.detachNewThread { self.run() }
  }

  package var faults: Faults {
    get { state.withLock { $0.faults } }
    set { state.withLock { $0.faults = newValue } }
  }

  package func stop() { state.withLock { $0.isStopped = true } }

  // MARK: The thread

  /// Bytes that one side has sent and the other has not got.
  private struct Flow {
    var waiting: [(due: ContinuousClock.Instant, bytes: [UInt8])] = []
    var byteCount = 0
    static let byteCountMax = 8 << 20

    mutating func add(_ bytes: [UInt8], due: ContinuousClock.Instant) {
      waiting.append((due, bytes))
      byteCount += bytes.count
    }
  }
  private struct Pair {
    var dialer: Int32
    var target: Int32
    var dialedNode: Int
    var dialingNode: Int?
    var there = Flow()
    var back = Flow()
    var isOver = false
  }

  private func run() {
    while true {
      let (faults, isStopped) = state.withLock { ($0.faults, $0.isStopped) }
      if isStopped { break }
      wait()
      for listener in listeners { accept(listener) }
      for index in pairs.indices { step(&pairs[index], faults) }
      for pair in pairs where pair.isOver {
        close(pair.dialer)
        close(pair.target)
      }
      pairs.removeAll { $0.isOver }
    }
    for pair in pairs {
      close(pair.dialer)
      close(pair.target)
    }
    for listener in listeners { close(listener.socket) }
  }

  /// Until something can be read, or a moment has passed: what is delayed or held is looked at again then.
  private func wait() {
    let sockets = listeners.map(\.socket) + pairs.flatMap { [$0.dialer, $0.target] }
    var polled = sockets.map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
    let isHolding = pairs.contains { $0.there.byteCount + $0.back.byteCount > 0 }
    _ = poll(&polled, nfds_t(polled.count), isHolding ? 1 : 20)
  }

  private func accept(_ listener: (node: Int, socket: Int32, target: Int)) {
    while case let dialer = Glibc.accept(listener.socket, nil, nil), dialer >= 0 {
      guard let target = Self.connect(to: listener.target) else {
        close(dialer)
        continue
      }
      for socket in [dialer, target] { Self.prepare(socket) }
      pairs.append(Pair(dialer: dialer, target: target, dialedNode: listener.node))
    }
  }

  private func step(_ pair: inout Pair, _ faults: Faults) {
    let there = pair.dialingNode.map { Link(from: $0, to: pair.dialedNode) }
    let back = pair.dialingNode.map { Link(from: pair.dialedNode, to: $0) }
    let reads =
      read(pair.dialer, into: &pair.there, delay: there.flatMap { faults.delays[$0] })
      && read(pair.target, into: &pair.back, delay: back.flatMap { faults.delays[$0] })
    if pair.dialingNode == nil {
      guard let node = Self.sender(of: pair.there.waiting.flatMap(\.bytes)) else {
        pair.isOver = !reads
        return
      }
      pair.dialingNode = node
    }
    // Of a link that was cut just now the next step knows.
    let writes =
      (there.map(faults.cut.contains) ?? true || write(&pair.there, to: pair.target))
      && (back.map(faults.cut.contains) ?? true || write(&pair.back, to: pair.dialer))
    pair.isOver = !reads || !writes
  }

  /// - Returns: false where the connection has ended.
  private func read(_ socket: Int32, into flow: inout Flow, delay: Duration?) -> Bool {
    var buffer = [UInt8](repeating: 0, count: 64 << 10)
    while flow.byteCount < Flow.byteCountMax {
      let count = recv(socket, &buffer, buffer.count, 0)
      if count == 0 { return false }
      if count < 0 { return errno == EAGAIN || errno == EINTR }
      flow.add(Array(buffer[..<count]), due: .now + (delay ?? .zero))
    }
    return true
  }

  private func write(_ flow: inout Flow, to socket: Int32) -> Bool {
    let now = ContinuousClock.now
    while let first = flow.waiting.first, first.due <= now {
      let count = send(socket, first.bytes, first.bytes.count, Int32(MSG_NOSIGNAL))
      if count < 0 { return errno == EAGAIN || errno == EINTR }
      flow.byteCount -= count
      if count < first.bytes.count {
        flow.waiting[0].bytes.removeFirst(count)
      } else {
        flow.waiting.removeFirst()
      }
    }
    return true
  }

  /// Who introduces itself: the number behind magic, versions and cluster in the first frame (see the page of `Transport`).
  private static func sender(of bytes: [UInt8]) -> Int? {
    let place = 40 + 5 + 4 + 16
    guard bytes.count >= place + 4 else { return nil }
    return bytes[place..<place + 4].reversed().reduce(0) { $0 << 8 | Int($1) }
  }

  // MARK: Sockets

  package struct SocketError: Error, CustomStringConvertible { package var description: String }

  private static func withAddress<T>(_ port: Int, _ body: (UnsafePointer<sockaddr>, socklen_t) -> T) -> T {
    var address = sockaddr_in()
    address.sin_family = sa_family_t(AF_INET)
    address.sin_port = in_port_t(port).bigEndian
    address.sin_addr.s_addr = in_addr_t(0x7f00_0001).bigEndian
    return withUnsafePointer(to: &address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { body($0, socklen_t(MemoryLayout<sockaddr_in>.size)) }
    }
  }

  private static func listen(on port: Int) throws -> Int32 {
    let listener = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
    var yes: Int32 = 1
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &yes, socklen_t(MemoryLayout<Int32>.size))
    guard withAddress(port, { bind(listener, $0, $1) }) == 0, Glibc.listen(listener, 64) == 0 else {
      defer { close(listener) }
      throw SocketError(description: "port \(port) cannot be listened on: \(String(cString: strerror(errno)))")
    }
    prepare(listener)
    return listener
  }

  private static func connect(to port: Int) -> Int32? {
    let connection = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
    if withAddress(port, { Glibc.connect(connection, $0, $1) }) == 0 { return connection }
    close(connection)
    return nil
  }

  private static func prepare(_ socket: Int32) {
    _ = fcntl(socket, F_SETFL, fcntl(socket, F_GETFL) | O_NONBLOCK)
    // The cluster's scripts start programs, which must not keep it.
    _ = fcntl(socket, F_SETFD, FD_CLOEXEC)
    var yes: Int32 = 1
    setsockopt(socket, Int32(IPPROTO_TCP), TCP_NODELAY, &yes, socklen_t(MemoryLayout<Int32>.size))
  }
}
