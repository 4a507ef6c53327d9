import Coding
import Keys
import PlacementRules
import Schema

extension ByteWriter {
  package mutating func write(_ load: NodeLoad) {
    write(load.machine)
    writeCount(load.busyPercent)
    writeCount(load.idlePercent)
  }

  package mutating func write(_ load: TabletLoad) {
    writeCount(load.requestsPerSecond)
    writeCount(load.busyPercent)
    write(load.isOverloaded)
    write(load.isRegional)
    writeOptional(load.mainOrigin) { $0.writeFixed($1.rawValue) }
    writeOptional(load.splitKey) { $0.write($1) }
  }
}

extension ByteReader {
  package mutating func readNodeLoad() throws(CodingError) -> NodeLoad {
    NodeLoad(machine: try readString(), busyPercent: try readNarrow(), idlePercent: try readNarrow())
  }

  package mutating func readTabletLoad() throws(CodingError) -> TabletLoad {
    var load = TabletLoad()
    load.requestsPerSecond = try readNarrow()
    load.busyPercent = try readNarrow()
    load.isOverloaded = try readBool()
    load.isRegional = try readBool()
    load.mainOrigin = try readOptional { reader throws(CodingError) in NodeID(try reader.readFixed()) }
    load.splitKey = try readOptional { reader throws(CodingError) in try reader.readBytes() }
    return load
  }
}
