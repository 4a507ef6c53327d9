import Plan
import SessionState
import Syntax
import Values

extension StatementBinder {
  func explainOptions(_ options: [OptionSyntax]) throws(SQLError) -> (
    format: ExplainFormat, switches: [String: Bool], columns: [ResultColumn]
  ) {
    var format = ExplainFormat.text
    var switches: [String: Bool] = [:]
    for option in options {
      switch option.name {
      case "format":
        guard case .text(let name) = option.value else { throw Self.badOption(option) }
        switch name {
        case "text": format = .text
        case "json": format = .json
        case "yaml": format = .yaml
        case "xml": format = .xml
        default:
          throw SQLError(
            .invalidParameterValue, "unrecognized value for EXPLAIN option \"format\": \"\(name)\"", at: option.location
          )
        }
      case "analyze", "verbose", "costs", "timing", "summary", "buffers", "settings", "wal", "dist", "generic_plan":
        switches[option.name] = try Self.isOn(option)
      case "memory" where context.dialect >= .postgres18: switches[option.name] = try Self.isOn(option)
      case "serialize" where context.dialect >= .postgres18:
        let word = if case .text(let text) = option.value { text.lowercased() } else { "text" }
        guard ["text", "binary", "none", "off"].contains(word) else { throw Self.badOption(option) }
        switches[option.name] = word == "text" || word == "binary"
      default:
        throw SQLError(.syntaxError, "unrecognized EXPLAIN option \"\(option.name)\"", at: option.location)
      }
    }
    return (format, switches, [ResultColumn(name: "QUERY PLAN", type: format == .json ? .json : .text)])
  }

  mutating func bindExplain(
    _ inner: StatementSyntax, _ options: [OptionSyntax]
  ) throws(SQLError) -> (ExplainPlan<SelectPlan>, [ResultColumn]) {
    let (format, switches, columns) = try explainOptions(options)
    switch inner {
    case .select, .insert, .update, .delete, .merge: break
    default: throw .unsupported("EXPLAIN of this statement")
    }
    let statement = try plan(inner)
    let isAnalyze = switches["analyze"] ?? false
    for name in ["wal", "timing", "serialize"] where switches[name] == true && !isAnalyze {
      throw SQLError(.invalidParameterValue, "EXPLAIN option \(name.uppercased()) requires ANALYZE")
    }
    let isGeneric = switches["generic_plan"] ?? false
    if isGeneric, isAnalyze {
      throw SQLError(.invalidParameterValue, "EXPLAIN options ANALYZE and GENERIC_PLAN cannot be used together")
    }
    var plan = ExplainPlan(
      statement: statement, format: format, isAnalyze: isAnalyze, isVerbose: switches["verbose"] ?? false,
      showsCosts: switches["costs"] ?? true, showsTiming: switches["timing"] ?? isAnalyze,
      showsSummary: switches["summary"] ?? isAnalyze, showsBuffers: switches["buffers"] ?? false)
    plan.isGeneric = isGeneric
    return (plan, columns)
  }

  package static func isOn(_ option: OptionSyntax) throws(SQLError) -> Bool {
    switch option.value {
    case .none: return true
    case .number(let number) where number == 0 || number == 1: return number == 1
    case .text(let text):
      switch text.lowercased() {
      case "true", "on": return true
      case "false", "off": return false
      default: throw badOption(option)
      }
    default: throw badOption(option)
    }
  }

  private static func badOption(_ option: OptionSyntax) -> SQLError {
    SQLError(.syntaxError, "\(option.name) requires a Boolean value", at: option.location)
  }
}
