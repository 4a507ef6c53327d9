import Expressions
import Values

/// How a node runs the work that other nodes ship to it. The bytes of such work have no versions, so they travel only within one build.
package struct ShippedWork: Sendable {
  package var plans: LeaderPlanDecoder
  package var programs: WriteProgramDecoder
  package var parts: PartRunner
  package var statements: HomeRunner

  package init(
    plans: @escaping LeaderPlanDecoder, programs: @escaping WriteProgramDecoder, parts: @escaping PartRunner,
    statements: @escaping HomeRunner
  ) {
    self.plans = plans
    self.programs = programs
    self.parts = parts
    self.statements = statements
  }
}

/// What a leader of another build gets in the place of a program. No build can decode it, so the leader declines the request.
package struct WithheldProgram: WriteProgram {
  package init() {}

  package var encoded: [UInt8] { [] }

  package func run(after result: MutationResult, over tablet: any LocalTransaction, _ context: EvaluationContext)
    throws(SQLError) -> MutationResult
  {
    throw .needsSteps
  }
}
