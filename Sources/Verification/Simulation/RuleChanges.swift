import CatalogChanges
import Keys
import Node
import Runtime
import Schema
import Values

/// Operators change where data is to lie. A request is lost where no node can carry it out now.
extension SimulatedCluster {
  static let tablespace = "elsewhere"

  /// Confines the cluster's own tablespace, or a second one, to the zones of three nodes; or puts a table, an index or a partition
  /// from one of the two into the other. Some rules prefer leaders, and some leave one replica's zone open.
  func changePlacement(at place: UInt64) {
    var random = SeededRandom(seed: place)
    let nodes = members.filter { !changes.isLeaving($0) }.shuffled(using: &random)
    guard nodes.count >= 3, let core = nodes.lazy.compactMap({ self.registry.core(of: $0) }).first else { return }
    let catalog = core.catalog.current
    let rule = rule(
      zones: nodes.prefix(random.oneIn(3) ? 2 : 3), anyRegion: random.oneIn(2), preferences: Int(random.below(4)))
    let objects = catalog.tables.values.filter { !catalog.placedRanges(of: $0).isEmpty }.sorted { $0.id < $1.id }
    let other = catalog.tablespace(named: Self.tablespace)
    let change: CatalogChange
    if let other, random.oneIn(2), let object = objects.randomElement(using: &random) {
      let target = object.tablespace == other.id ? TablespaceDescriptor.clusterID : other.id
      change = .alterTable(object.id, .setTablespace(target))
    } else if other == nil {
      change = .tablespace(Self.tablespace, .create(rule))
    } else {
      change = .tablespace(random.oneIn(2) ? Self.tablespace : TablespaceDescriptor.clusterName, .set(rule))
    }
    core.runtime.loops[0].spawn {
      let soon = Deadline(nanoseconds: core.runtime.clock.monotonicNanoseconds() + 1_000_000_000)
      _ = try? await core.gateway.change(change, deadline: soon)
    }
  }

  /// Gives other zones to the rules that need a node which is to leave.
  func releaseLeavingNodes() {
    let staying = members.filter { !changes.isLeaving($0) }
    guard let core = staying.lazy.compactMap({ self.registry.core(of: $0) }).first else { return }
    let zones = staying.map { "z\($0)" }
    for name in [Self.tablespace, TablespaceDescriptor.clusterName] {
      let needed = core.catalog.current.tablespace(named: name)?.rule.blocks.compactMap(\.zone) ?? []
      if needed.allSatisfy(zones.contains) { continue }
      let rule = rule(zones: staying.prefix(3))
      core.runtime.loops[0].spawn { _ = try? await core.gateway.change(.tablespace(name, .set(rule)), deadline: nil) }
    }
    // The voters of global tables need three regions for as long as their rule says so.
    let name = TablespaceDescriptor.referenceName
    guard let reference = core.catalog.current.tablespace(named: name) else { return }
    let options = TablespaceDescriptor.referenceOptions(votersLike: [], nodeCount: staying.count)
    let needsZone = !reference.rule.blocks.compactMap(\.zone).allSatisfy(zones.contains)
    let needsRegion = Set(staying.map(region(of:))).count < Set(members.map(region(of:))).count
    guard needsZone || needsRegion, reference.options != options else { return }
    core.runtime.loops[0].spawn { _ = try? await core.gateway.change(.tablespace(name, .set(options)), deadline: nil) }
  }

  /// A rule of three replicas, with a wildcard block where fewer zones are given.
  /// - Parameters:
  ///   - anyRegion: whether that block leaves the region open, too.
  ///   - preferences: how many of the blocks, from the first one on, have a leader preference.
  private func rule(zones: ArraySlice<Int>, anyRegion: Bool = false, preferences: Int = 0) -> [TablespaceOption] {
    var places = zones.map { (region: region(of: $0), zone: "z\($0)") }
    // One of several regions may lose its last node, which could then never leave.
    if places.count < 3 { places.append((anyRegion || !regions.isEmpty ? "*" : "r", "*")) }
    let blocks = zip(1..., places).map { rank, place in
      let preference = rank <= preferences ? #", "leader_preference": \#(rank)"# : ""
      return
        #"{"cloud": "sim", "region": "\#(place.region)", "zone": "\#(place.zone)", "min_num_replicas": 1\#(preference)}"#
    }
    let text = #"{"num_replicas": 3, "placement_blocks": [\#(blocks.joined(separator: ", "))]}"#
    return [TablespaceOption(name: "replica_placement", value: text)]
  }
}
