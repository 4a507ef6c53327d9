import Keys
import PlacementRules

/// Holds what the nodes have on their disks against the rules of the tablets.
package struct PlacementAudit: Sendable {
  package struct Finding: Sendable, Equatable {
    package enum Kind: String, Sendable {
      /// The rule forbids that the node has it.
      case forbidden
      /// The catalog names a replica that the node has not.
      case missing
      /// Its replica went elsewhere, or its table was dropped.
      case leftOver = "left over"
      /// Files may have values that a rule forbids on the node. The node is about to erase them.
      case notErased = "not erased"
      /// A statement has put a value into the catalog, which every node has.
      case inCatalog = "in the catalog"
      case notAudited = "not audited"
    }

    package var kind: Kind
    package var node: UInt32
    package var tablet: UInt64?
    package var text: String
  }

  /// Replicas that were found where their rules allow them.
  package var goodCount = 0
  package var checkpointCount = 0
  package var spillFileCount = 0
  package var findings: [Finding] = []

  /// Whether every node was asked, and has just what it should. What is left over goes by itself.
  package var isGood: Bool { findings.allSatisfy { $0.kind == .leftOver || $0.kind == .inCatalog } }

  /// Whether the nodes are at work on some of the findings, which takes seconds.
  package var isErasing: Bool { findings.contains { $0.kind == .notErased } }

  /// - Parameter folders: those of the nodes that answered.
  package init(_ status: StatusDocument, folders: [FolderDocument]) {
    let placement = status.placement
    let dropped = Set(status.droppedTablets ?? [])
    let moves = (try? PlacementPlan(nil, for: status))?.moves ?? []
    for node in status.nodes {
      guard let folder = folders.first(where: { $0.node == node.id }) else {
        findings.append(Finding(kind: .notAudited, node: node.id, tablet: nil, text: "it does not answer"))
        continue
      }
      // Where the node itself says that it is.
      let place = Place(cloud: folder.cloud, region: folder.region, zone: folder.zone)
      for held in folder.tablets where TabletID(held.id) != .catalog && !dropped.contains(held.id) {
        guard let tablet = status.tablets.first(where: { $0.id == held.id }) else {
          findings.append(
            Finding(kind: .leftOver, node: node.id, tablet: held.id, text: Self.rest(held, "is not in the catalog")))
          continue
        }
        let named = tablet.replicas.first { $0.node == node.id }
        let isNamed = named != nil
        let isAllowed =
          placement.rules[tablet.tablespace]?.admits(place, asReader: named?.reader ?? false) ?? false
        // See below.
        if isNamed, held.stores.isEmpty { continue }
        if isAllowed, isNamed {
          goodCount += 1
        } else if !held.stores.isEmpty, !isAllowed {
          let move = moves.first { $0.tablet.rawValue == held.id && $0.removed.contains(NodeID(node.id)) }
          let future =
            !isNamed ? "it is being removed" : move == nil ? "no other node can take it now" : "it is to move"
          findings.append(
            Finding(
              kind: .forbidden, node: node.id, tablet: held.id,
              text: "the rule of \(tablet.tablespace) allows no replica in \(place); \(future)"))
        } else {
          findings.append(
            Finding(
              kind: .leftOver, node: node.id, tablet: held.id, text: Self.rest(held, "has its replicas elsewhere")))
        }
      }
      auditValues(in: folder, status)
      auditOtherRows(in: folder, status) { tablespace in
        placement.rules[tablespace].map { !$0.admits(place) && !$0.admits(place, asReader: true) } ?? false
      }
      for rows in status.formerRows {
        let table = status.tables.first { $0.qualifiedName == rows.table }
        let tablet = status.tablets.first { $0.id == rows.tablet }
        guard tablet?.replicas.contains(where: { $0.node == node.id }) == true,
          table.flatMap({ placement.rules[$0.tablespace] })?.admits(place) == false
        else { continue }
        findings.append(
          Finding(
            kind: .leftOver, node: node.id, tablet: rows.tablet,
            text: "rows that \(rows.table) had here before it moved are kept for readers of earlier times"))
      }
      for tablet in status.tablets where tablet.replicas.contains(where: { $0.node == node.id && !$0.joining }) {
        guard !folder.tablets.contains(where: { $0.id == tablet.id && !$0.stores.isEmpty }) else { continue }
        findings.append(
          Finding(kind: .missing, node: node.id, tablet: tablet.id, text: "the node has no data of this replica"))
      }
    }
  }

  /// Values that are on a node beside any row.
  private mutating func auditValues(in folder: FolderDocument, _ status: StatusDocument) {
    func find(_ kind: Finding.Kind, _ tablet: UInt64?, _ text: String) {
      findings.append(Finding(kind: kind, node: folder.node, tablet: tablet, text: text))
    }
    for id in folder.toErase ?? [] {
      if TabletID(id) == .catalog {
        find(.notErased, nil, "earlier versions of the catalog may have statistics of tables that have a rule")
      } else {
        find(.notErased, id, "its files may have values of relations that it shared a tablet with")
      }
    }
    if folder.erasesLog == true { find(.notErased, nil, "the log may have values of rows that are not here any more") }
    for value in status.exposedValues ?? [] where value.nodes.contains(folder.node) {
      let bound =
        "it begins at a value of \(value.relation), which the catalog has; merging it with the tablet before removes that"
      switch value.source {
      case .statistics: find(.notErased, nil, "the catalog has statistics with values of \(value.relation)")
      case .automaticSplit: find(.forbidden, value.tablet, bound)
      case .requestedSplit: find(.inCatalog, value.tablet, bound)
      }
    }
  }

  /// Rows that are on a node, and not in a replica of their own tablespace.
  /// - Parameter forbids: whether the rule of a tablespace allows nothing at the node's place.
  private mutating func auditOtherRows(in folder: FolderDocument, _ status: StatusDocument, forbids: (String) -> Bool) {
    func find(_ kind: Finding.Kind, _ tablet: UInt64, _ text: String) {
      findings.append(Finding(kind: kind, node: folder.node, tablet: tablet, text: text))
    }
    checkpointCount += folder.tablets.flatMap(\.stores).count { $0.name.hasPrefix("checkpoint") }
    spillFileCount += folder.spillFiles.count
    for table in status.tables where forbids(table.tablespace) {
      for held in folder.tablets where !held.stores.isEmpty && table.tabletsToLeave.contains(held.id) {
        find(
          .forbidden, held.id, "\(table.qualifiedName) has yet to be split from it, and to move to \(table.tablespace)")
      }
    }
    for tablet in folder.untrimmed {
      find(.leftOver, tablet, "its store still has rows of other tablets, since a split")
    }
    for tablet in status.tablets where forbids(tablet.tablespace) {
      let names = folder.spillFiles.filter { $0.tablets.contains(tablet.id) }.map(\.name).joined(separator: ", ")
      if names.isEmpty { continue }
      find(
        .forbidden, tablet.id, "a query here has read rows of \(tablet.tablespace), and has the spill files \(names)")
    }
  }

  private static func rest(_ held: FolderDocument.Tablet, _ reason: String) -> String {
    let places = [
      held.stores.isEmpty ? nil : held.stores.map(\.name).joined(separator: ", "),
      held.logSegments == 0 ? nil : "\(held.logSegments) segment\(held.logSegments == 1 ? "" : "s") of the log",
    ]
    return "the tablet \(reason); its data is still in \(places.compactMap(\.self).joined(separator: " and "))"
  }
}
