import Coding
import Keys
import Node
import Operations
import PostgresWire
import Schema
import SessionRegistry
import SessionState
import Tablet
import Transactions
import WebAPI

/// What other nodes ask of this one's SQL sessions: which there are, and to stop one.
enum SessionServices {
  static func serve(_ registry: SessionRegistry, of sql: PostgresServer, api: APIServer?, on node: NodeCore) {
    let loop = node.runtime.loops[0]
    node.transport.handle(NodeService.sessions.rawValue, on: loop) { _, _, _ in
      SessionList(registry.statuses).encoded()
    }
    node.transport.handle(NodeService.signalSession.rawValue, on: loop) { _, bytes, _ in
      let request = try SignalRequest(decodingStartOf: bytes)
      return [registry.signal(request.signal, to: request.processID) ? 1 : 0]
    }
    node.transport.handle(NodeService.channelMessages.rawValue, on: loop) { _, bytes, _ in
      let messages = try [ChannelMessage](decodingStartOf: bytes, minimumSize: 4)
      registry.deliver(messages)
      api?.hear(messages)
      return []
    }
    node.gateway.onMissedMessages { registry.endListeners(of: $0) }
    node.transport.handle(NodeService.cancelRequest.rawValue, on: loop) { _, bytes, _ in
      // The secret is compared here, and nobody is told how that went.
      sql.cancel(try CancelKey(decodingStartOf: bytes))
      return []
    }
  }

  /// Brings a client's cancel request to the node that gave the key out, once: like the client's own, it may get lost.
  static func forward(_ key: CancelKey, from node: NodeCore) {
    let owner = ProcessID.node(of: key.processID)
    guard owner != node.configuration.node, node.catalog.current.nodes[owner] != nil else { return }
    node.runtime.loops[0].spawn {
      _ = try? await node.transport.call(
        NodeService.cancelRequest.rawValue, key.encoded(), to: owner, timeoutNanoseconds: 1_000_000_000)
    }
  }
}

extension CancelKey: Record {
  package static var blank: Self { Self(processID: 0, secret: 0) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.fixed(&processID)
    try coder.fixed(&secret)
  }
}
