import Values

/// Where a value stands in the text of a rule: the option that has the text, then fields and elements.
package struct PlacementPath: Hashable, Sendable, CustomStringConvertible {
  package enum Step: Hashable, Sendable {
    case field(String)
    case element(Int)
  }

  /// What has the rule: an option of a tablespace, or an entry of a file.
  package var option: String
  package var steps: [Step] = []

  package init(option: String) { self.option = option }

  func field(_ name: String) -> PlacementPath { adding(.field(name)) }
  func element(_ position: Int) -> PlacementPath { adding(.element(position)) }

  private func adding(_ step: Step) -> PlacementPath {
    var longer = self
    longer.steps.append(step)
    return longer
  }

  /// As in `replica_placement.placement_blocks[0].zone`.
  package var description: String {
    steps.reduce(into: option) { text, step in
      switch step {
      case .field(let name): text += ".\(name)"
      case .element(let position): text += "[\(position)]"
      }
    }
  }

  /// - Parameter problem: what is wrong with the value; it follows the path in the message.
  func fault(_ problem: String, hint: String? = nil) -> PlacementFault {
    PlacementFault(path: self, error: SQLError(.invalidParameterValue, "\(self)\(problem)", hint: hint))
  }
}

/// Why a text is no rule, and which part of it is wrong.
package struct PlacementFault: Error, Sendable {
  package var path: PlacementPath
  package var error: SQLError
}
