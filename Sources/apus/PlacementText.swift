import Server

/// Placement for a person.
struct PlacementText {
  let status: StatusDocument
  init(_ status: StatusDocument) { self.status = status }

  func text(of plan: PlacementPlan) -> String {
    var text = ""
    if plan.isDone, plan.absences.isEmpty { text += "The cluster is as the file says.\n\n" }
    let statements = plan.changes.flatMap(\.shownStatements)
    if !statements.isEmpty { text += statements.map { "\($0)\n" }.joined() + "\n" }
    for (tablespace, rule) in plan.rules.sorted(by: { $0.key < $1.key }) { text += "\(tablespace): \(rule)\n" }
    if !plan.rules.isEmpty { text += "\n" }
    if !plan.separations.isEmpty {
      text += "Split from the tablets that they share with other tables, and then moved:\n"
      text +=
        StatusText.table(
          ["table", "nodes", "bytes at most"],
          plan.separations.map { copy in
            [copy.table, copy.nodes.map { list($0.map(\.rawValue)) }.joined(separator: "; "), Self.size(copy.bytesMax)]
          }) + "\n"
    }
    if !plan.moves.isEmpty {
      text += StatusText.table(
        ["tablet", "of", "new replica on", "given up on", "leader", "to copy"],
        plan.moves.map { move in
          let leader = move.oldLeader == move.newLeader ? "" : "\(name(move.oldLeader?.rawValue)) → "
          return [
            "\(move.tablet.rawValue)", owner(of: move.tablet.rawValue), list(move.added.map(\.rawValue)),
            list(move.removed.map(\.rawValue)), leader + name(move.newLeader?.rawValue), Self.size(move.bytesToCopy),
          ]
        })
      text += "\(Self.size(plan.bytesToCopy)) to copy\n\n"
    }
    if !plan.tables.isEmpty {
      text += StatusText.table(
        ["table", "tablespace", "survives the loss of any one: now", "meanwhile", "afterwards"],
        plan.tables.map {
          [$0.table, $0.tablespace, Self.domains($0.now), Self.domains($0.meanwhile), Self.domains($0.afterwards)]
        })
    }
    if !plan.regional.probedKeys.isEmpty {
      text += "\nA new value of these keys asks all regions, and fails while one is lost:\n"
      text += StatusText.table(
        ["table", "key", "which values"],
        plan.regional.probedKeys.map { [$0.table, $0.key, $0.isGenerated ? "those that a client gives" : "all"] })
    }
    text += plan.absences.map { "\($0)\n" }.joined()
    return text + catalog(plan) + obstacles(plan)
  }

  private func catalog(_ plan: PlacementPlan) -> String {
    let (now, afterwards) = (
      list(plan.catalogVoters.now.map(\.rawValue)), list(plan.catalogVoters.afterwards.map(\.rawValue))
    )
    if plan.catalogVoters.now.isEmpty { return "" }
    let needs = plan.catalogNeeds.map { " The loss of \($0) stops all tables, wherever they lie." }
    return
      "\nEvery statement needs a majority of the catalog's voters: nodes \(now)\(now == afterwards ? "" : " → \(afterwards)").\(needs.joined())\n"
  }

  private func obstacles(_ plan: PlacementPlan) -> String {
    plan.obstacles.sorted { $0.key < $1.key }.map { "\nThe rule of \($0) cannot be kept now: \($1).\n" }.joined()
  }

  func text(of explanation: PlacementExplanation) -> String {
    """
    \(explanation.table) lies in tablespace \(explanation.tablespace): \(explanation.rule).
    Its data survives the loss of any one: \(Self.domains(explanation.survives)).\
    \(explanation.obstacle.map { "\nThe rule cannot be kept now: \($0)." } ?? "")


    """
      + StatusText.table(
        ["relation", "tablet", "node", "place", "role", "because"],
        explanation.replicas.map {
          [$0.relation, "\($0.tablet)", "\($0.node)", $0.place, $0.role, $0.reason]
        })
  }

  func text(of outage: Outage) -> String {
    let start = "Without \(outage.losses.joined(separator: ", "))"
    if outage.stopsCatalog {
      return """
        \(start), the catalog has no majority: all tables and sequences stop, wherever they lie.
        With nodes in three zones, regions or clouds, the catalog survives the loss of any one.

        """
    }
    let effects = outage.effects + outage.effectsOnDatabases
    if effects.isEmpty { return "\(start), all tables and sequences serve.\n" }
    return "\(start), the catalog, all sequences and all tables but these serve:\n\n"
      + StatusText.table(
        ["table", "what stops", "through"], effects.map { [$0.table, $0.extent.rawValue, $0.reason] })
  }

  func text(of audit: PlacementAudit) -> String {
    var text = "\(audit.goodCount) replicas are where their rules allow them\n"
    text +=
      "also audited: \(audit.checkpointCount) checkpoints, \(audit.spillFileCount) spill files, and the log of each node\n"
    if let backups = status.backups {
      let hasBackups = backups.schedule != nil || backups.record.newest != nil
      for (tablespace, destination) in backups.tablespaces.sorted(by: { $0.key < $1.key })
      where hasBackups || destination != nil {
        text +=
          destination.map { "new backups of \(tablespace) go to \($0) alone\n" }
          ?? "warning: backups of \(tablespace) go with all others, as it has no backup_destination\n"
      }
    }
    if !audit.findings.isEmpty {
      text +=
        "\n"
        + StatusText.table(
          ["finding", "node", "tablet", "of", ""],
          audit.findings.map { finding in
            [
              finding.kind.rawValue, "\(finding.node)", finding.tablet.map { "\($0)" } ?? "",
              finding.tablet.map(owner) ?? "", finding.text,
            ]
          })
    }
    return text
  }

  private func owner(of tablet: UInt64) -> String {
    guard let known = status.tablets.first(where: { $0.id == tablet }) else { return "" }
    return known.table ?? "(shared)"
  }

  private func list(_ nodes: [UInt32]) -> String { nodes.isEmpty ? "-" : nodes.map { "\($0)" }.joined(separator: ", ") }
  private func name(_ node: UInt32?) -> String { node.map { "node \($0)" } ?? "none" }

  static func domains(_ domains: [some RawRepresentable<String>]) -> String {
    domains.isEmpty ? "nothing" : domains.map(\.rawValue).joined(separator: ", ")
  }

  static func size(_ bytes: UInt64) -> String {
    let units = ["B", "KiB", "MiB", "GiB", "TiB"]
    var (value, unit) = (Double(bytes), 0)
    while value >= 1024, unit < units.count - 1 { (value, unit) = (value / 1024, unit + 1) }
    return "\(unit == 0 || value >= 100 ? "\(Int(value))" : "\(Double(Int(value * 10)) / 10)") \(units[unit])"
  }
}
