import Coding
import PlacementRules

extension ByteReader {
  package mutating func readNodeLoad() throws(CodingError) -> NodeLoad { try read() }
  package mutating func readTabletLoad() throws(CodingError) -> TabletLoad { try read() }
  package mutating func readSessions() throws(CodingError) -> [SessionStatus] { try read(SessionList.self).sessions }
}

extension ByteWriter {
  package mutating func write(_ sessions: [SessionStatus]) { write(SessionList(sessions)) }
}
