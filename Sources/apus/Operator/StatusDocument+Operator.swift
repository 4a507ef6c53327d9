import Operator
import Server

extension StatusDocument: StatusPage {
  /// Under load a follower is always some entries behind.
  private static let lagMax: UInt64 = 1000

  package init(json: String) throws { self = try JSON.read(json) }

  package var view: ClusterView {
    var view = ClusterView()
    let holders = Set(tablets.flatMap(\.replicas).map(\.node))
    var sound: Set<Int> = []
    for node in nodes {
      var member = ClusterView.Member()
      member.silentSeconds = node.live && node.silentSeconds == 0 ? nil : node.silentSeconds
      member.isDrained = node.leaving
      member.drainWaitsFor = node.drainWaitsFor ?? []
      member.isEmpty = !holders.contains(node.id) && node.votesOnCatalog != true && member.drainWaitsFor.isEmpty
      view.members[Int(node.id)] = member
      if member.silentSeconds == nil, node.damaged == 0 { sound.insert(Int(node.id)) }
    }
    func numbers(_ replicas: [Replica]) -> Set<Int> { Set(replicas.filter { !$0.reader }.map { Int($0.node) }) }
    view.groups = tablets.map { tablet in
      let voters = tablet.replicas.filter { !$0.joining }
      return ClusterView.Group(
        name: "tablet \(tablet.id)", voters: numbers(voters),
        current: sound.intersection(numbers(voters.filter { $0.lag ?? .max <= Self.lagMax })),
        joining: numbers(tablet.replicas.filter(\.joining)))
    }
    let voters = Set(nodes.filter { $0.votesOnCatalog == true }.map { Int($0.id) })
    view.groups.append(ClusterView.Group(name: "the catalog", voters: voters, current: sound.intersection(voters)))
    view.places = Dictionary(placement.nodes.map { (Int($0.id.rawValue), $0.place) }) { first, _ in first }
    view.alarms = ClusterDocument(self).alarms.map(\.text)
    return view
  }

  package static func demands(of spec: ClusterSpec, on page: (any StatusPage)?) -> Demands {
    let status = page as? StatusDocument
    var demands = Demands()
    demands.rules = status?.placement.rules ?? [:]
    do {
      if let file = try spec.placement.map({ try PlacementFile(yaml: $0, named: "placement") }) {
        for tablespace in file.tablespaces { demands.rules[tablespace.name] = tablespace.rule }
        demands.isPlacementApplied =
          status.flatMap { try? PlacementPlan(file, for: $0, listsTables: false) }?.changes.isEmpty ?? false
      }
    } catch {
      demands.fault = "\(error)"
    }
    return demands
  }

  package static func fault(ofSettings settings: [String: String]) -> String? {
    if let unknown = Set(settings.keys).subtracting(NodeConfiguration.flagHelp.map(\.name)).min() {
      return "there is no setting \(unknown)"
    }
    do {
      try NodeConfiguration.load(file: nil, environment: [:], flags: settings).checkTraceSettings()
      return nil
    } catch {
      return "\(error)"
    }
  }
}
