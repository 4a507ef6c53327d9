import Schema

/// The body of a function, a procedure or `DO`, parsed. A body in SQL is a program without variables of its own.
package struct Program: Sendable {
  /// The parameters first, in the order in which they were written.
  package var variables: [Variable] = []
  package var block = Block()
  package var conflict = VariableConflict.error
  /// By their numbers.
  package var fragments: [Fragment] = []
  /// `FOUND`.
  package var found: Int?
  /// The first of `TriggerVariable.allCases`; the others follow it.
  package var firstOfTrigger: Int?

  package struct Variable: Sendable {
    package var name: String
    package var type: VariableType
    /// As `COLLATE` names it.
    package var collation: [String]?
    package var isConstant = false
    package var isNotNull = false
    package var initial: Fragment?
    package var cursor: Cursor?
    package var line = 0
  }

  package enum VariableType: Sendable {
    /// The caller sets the type, or each assignment does.
    case given
    /// The function's result: `$0`.
    case result
    /// A type's name, also `t%ROWTYPE` and `t.c%TYPE`.
    case named(TypeNameSyntax)
    /// `v%TYPE`.
    case like(Target)
  }

  /// A cursor variable that is declared with its query.
  package struct Cursor: Sendable {
    package var parameters: [Int]
    package var query: Fragment
    package var isScrolled: Bool?
  }

  /// A variable, or a field of one.
  package struct Target: Sendable {
    package var variable: Int
    package var fields: [String] = []

    package init(variable: Int, fields: [String] = []) { (self.variable, self.fields) = (variable, fields) }
  }

  package struct Block: Sendable {
    package var label: String?
    package var variables: [Int] = []
    package var body: [Statement] = []
    package var handlers: [Handler] = []
    /// `SQLSTATE`; `SQLERRM` follows it.
    package var errorVariable = 0
  }

  package struct Handler: Sendable {
    /// SQLSTATEs and their classes; the empty text is `OTHERS`.
    package var states: [String]
    package var body: [Statement]
  }

  package struct Statement: Sendable {
    package var action: Action
    package var line: Int
  }

  package indirect enum Action: Sendable {
    case block(Block)
    case assign(Target, Fragment)
    /// `IF`, and `CASE`, which fails where there is no branch.
    case choose([(condition: Fragment, body: [Statement])], otherwise: [Statement]?)
    case loop(label: String?, Loop, [Statement])
    case exit(isContinue: Bool, label: String?, condition: Fragment?)
    case `return`(Fragment?)
    case returnNext(Fragment?)
    case returnQuery(Query)
    case raise(Raise)
    case assert(Fragment, message: Fragment?)
    case execute(Query, into: [Target], isStrict: Bool)
    /// Drops the rows, if there are any.
    case perform(Fragment)
    /// The last statement of a function in SQL.
    case result(Fragment)
    case diagnostics(isStacked: Bool, [(target: Target, item: String)])
    /// Without a query, that of the declaration.
    case open(cursor: Int, Query?, isScrolled: Bool?, arguments: [Fragment])
    /// `count` takes the place of the motion's own. `MOVE` has no targets.
    case fetch(cursor: Int, CursorMotion, count: Fragment?, into: [Target])
    case close(cursor: Int)
    case endTransaction(commits: Bool, chains: Bool)
  }

  package enum Loop: Sendable {
    case `while`(Fragment?)
    case integers(variable: Int, from: Fragment, to: Fragment, step: Fragment?, isReverse: Bool)
    case rows([Target], Query)
    case cursor(variable: Int, cursor: Int, arguments: [Fragment])
    case elements([Target], slice: Int, Fragment)
  }

  package enum Query: Sendable {
    case written(Fragment)
    /// `EXECUTE text USING …`.
    case dynamic(Fragment, using: [Fragment])
  }

  package struct Raise: Sendable {
    package var level = "exception"
    package var condition: (name: String, state: String)?
    /// The texts around the places of the arguments.
    package var format: [String] = []
    package var arguments: [Fragment] = []
    package var options: [(name: String, value: Fragment)] = []

    /// `RAISE;` in a handler.
    package var repeatsError: Bool { condition == nil && format.isEmpty && options.isEmpty }
  }
}

/// What a name means that both a variable and a column have.
package enum VariableConflict: String, Sendable {
  case error
  case useVariable = "use_variable"
  case useColumn = "use_column"
}

/// The variables of a trigger function. The last two hold the rows of its transition tables.
package enum TriggerVariable: String, CaseIterable, Sendable {
  case new, old
  case name = "tg_name"
  case when = "tg_when"
  case level = "tg_level"
  case operation = "tg_op"
  case relationID = "tg_relid"
  case relationName = "tg_relname"
  case tableName = "tg_table_name"
  case tableSchema = "tg_table_schema"
  case argumentCount = "tg_nargs"
  case arguments = "tg_argv"
  case newTable = "new table"
  case oldTable = "old table"
}

/// An SQL statement in a program. An expression is a `SELECT` of it.
package final class Fragment: Sendable {
  /// Its place among the program's fragments.
  package let number: Int
  package let statement: ParsedScript.Statement
  package let names: VariableNames
  /// The variables that it may read: those whose names or numbers it has.
  package let mentioned: [Int]

  /// The expression of an assignment to an element or a slice is a call of this, with the target and the new value.
  package static let partName = "with part"

  init(number: Int, statement: ParsedScript.Statement, names: VariableNames, mentioned: [Int]) {
    self.number = number
    self.statement = statement
    self.names = names
    self.mentioned = mentioned
  }
}

/// The variables that are in reach at one place of a program.
package struct VariableNames: Sendable {
  /// The innermost last, each with the label of its block.
  var entries: [(label: String?, name: String, variable: Int)] = []

  package init() {}

  /// The parameters of a function in SQL.
  package init(of function: FunctionDescriptor) {
    entries = function.parameters.enumerated().map { (function.name, $1.name, $0) }
  }

  /// - Parameter hasFields: whether a variable may be a row.
  package func target(_ names: [String], hasFields: (Int) -> Bool) -> Program.Target? {
    for entry in entries.reversed() {
      if entry.name == names.first, names.count == 1 || hasFields(entry.variable) {
        return Program.Target(variable: entry.variable, fields: Array(names.dropFirst()))
      }
      if names.count > 1, entry.label == names[0], entry.name == names[1], names.count == 2 || hasFields(entry.variable)
      {
        return Program.Target(variable: entry.variable, fields: Array(names.dropFirst(2)))
      }
    }
    return nil
  }
}

extension Fragment {
  /// A query of which the program takes only the first rows. It must not compute, lock or call functions for the others.
  func limited(to count: Int32) -> Fragment {
    guard case .select(var query) = statement.syntax, query.limit == nil, !query.from.isEmpty else { return self }
    query.limit = .constant(.integer(count), at: nil)
    var limited = statement
    limited.syntax = .select(query)
    return Fragment(number: number, statement: limited, names: names, mentioned: mentioned)
  }
}
