import Schema
import Syntax

/// A program as a flat list of instructions. A call that has to wait is then only a position and its variables.
struct RoutineCode {
  /// Each has numbers for operands, so that the machine reads it without counting references.
  /// "The value" is `RoutineFrame.value`, which carries a result from one instruction to the next.
  enum Instruction {
    /// Computes the value by a fragment's formula, and skips the next instruction, which runs the fragment as a statement.
    case evaluate(fragment: Int)
    /// The same for `PERFORM`.
    case perform(fragment: Int)
    case initialize(variable: Int, getsValue: Bool)
    case store(variable: Int)
    /// By its place in `targets`.
    case storeField(target: Int)
    /// Makes the frame's `assignments`.
    case storeAll
    /// Adds the value to the frame's `operands`.
    case push
    case jump(to: Int)
    case jumpIf(Bool, to: Int)
    case jumpWithoutAsserts(to: Int)
    /// Converts the value to an integer that is not NULL. That bounds a counter, unless it is a cursor's position.
    case integer(IntegerUse, counter: Int)
    case count(counter: Int, variable: Int, end: Int)
    case endCount(counter: Int)
    /// Begins `FOREACH` over the value, by its place in `elementLoops`.
    case openElements(loop: Int)
    case nextElement(end: Int)
    case nextRow(end: Int)
    /// Begins a block with handlers, by its place in `protections`.
    case protect(block: Int)
    /// Ends the innermost of the frame's `scopes`.
    case closeScope
    case addResult
    case addOutputs
    case finish
    /// By its place in `commands`.
    case command(Int)
  }

  enum IntegerUse {
    case first, firstOfReverse, last, step, position
  }

  /// What the session does for a program. The values of its expressions are the frame's `operands`.
  enum Command {
    case query(Fragment)
    case perform(Fragment)
    case execute(Program.Query, into: [Program.Target], isStrict: Bool)
    case openLoop(Program.Query, RowLoop.Use)
    case openCursorLoop(variable: Int, cursor: Int)
    case open(cursor: Int, Program.Query?, isScrolled: Bool?)
    case fetch(cursor: Int, CursorMotion, into: [Program.Target])
    case close(cursor: Int)
    case raise(Program.Raise)
    case failAssertion
    case failCase
    case failWithoutReturn
    case diagnostics(isStacked: Bool, [(target: Program.Target, item: String)])
    case endTransaction(commits: Bool, chains: Bool)
  }

  /// An expression, or a statement that may be no more than one.
  struct Operand {
    var fragment: Fragment
    var isStatement = false
    /// The variable that gets its value.
    var target: Int?
  }

  struct Protection {
    var errorVariable: Int
    var handlers: [(states: [String], start: Int)] = []
    var catchesCancels = false
  }

  /// Where an instruction stands, for the context of an error.
  struct Place {
    var line: Int?
    var activity = ""
    /// Of a `PERFORM` that runs as a formula.
    var statement: String?
  }

  var instructions: [Instruction] = []
  /// One for each instruction.
  var places: [Place] = []
  /// By `Fragment.number`.
  var operands: [Operand?] = []
  var commands: [Command] = []
  var targets: [Program.Target] = []
  var elementLoops: [(targets: [Program.Target], slice: Int)] = []
  var protections: [Protection] = []
  var counterCount = 0
}
