import Values

/// Why a tablet has no majority.
package struct RegionLoss: Sendable {
  /// As `region aws.us-east-1 does not answer`.
  package var text: String
  /// False while its only node may just be restarting. Statements go on waiting then.
  package var failsStatements: Bool

  package init(_ text: String, failsStatements: Bool) {
    self.text = text
    self.failsStatements = failsStatements
  }

  package func error(detail: String) -> SQLError {
    SQLError(
      .cannotConnectNow, "the data is not available now: \(text)", detail: "\(detail) Nothing was changed.",
      hint: "\"apus status\" lists the tables that have stopped."
    ).with(.lostRegion)
  }
}
