import CMaps
import Expressions
import Values

/// The library GEOS for the time of one call of a function. It owns all geometries that it hands out, and stays on one thread.
final class GEOS {
  typealias Handle = OpaquePointer

  let context: OpaquePointer
  private let evaluation: EvaluationContext
  private let workspace: Workspace
  private var owned: [Handle] = []
  private var message = ""
  private var questionCount = 0
  /// What the process had allocated when the work turned out to be long.
  private var startBytes: Int?
  private var claim = MemoryClaim()
  private var interruption: SQLError?

  private init(_ evaluation: EvaluationContext) {
    context = GEOS_init_r()
    self.evaluation = evaluation
    workspace = Workspace(evaluation)
  }

  static func run<Result>(_ evaluation: EvaluationContext, _ work: (GEOS) throws -> Result) throws -> Result {
    let geos = GEOS(evaluation)
    let state = Unmanaged.passUnretained(geos).toOpaque()
    GEOSContext_setErrorMessageHandler_r(
      geos.context, { text, state in GEOS.at(state)?.message = text.map(String.init(cString:)) ?? "" }, state)
    apus_geos_stop_when({ GEOS.at($0)?.hasToStop() ?? false }, state)
    defer {
      apus_geos_stop_when(nil, nil)
      for handle in geos.owned { GEOSGeom_destroy_r(geos.context, handle) }
      GEOS_finish_r(geos.context)
    }
    return try work(geos)
  }

  private static func at(_ state: UnsafeMutableRawPointer?) -> GEOS? {
    state.map { Unmanaged.fromOpaque($0).takeUnretainedValue() }
  }

  /// GEOS asks this as it works. It does not tell how much memory it takes, so all that the process gains meanwhile counts as that.
  private func hasToStop() -> Bool {
    questionCount += 1
    do throws(SQLError) {
      try evaluation.checkCancellation()
      if questionCount % 8 == 0 {
        let bytes = apus_allocated_bytes()
        try claim.cover(2 * (bytes - (startBytes ?? bytes)))
        startBytes = startBytes ?? bytes
      }
    } catch { interruption = error }
    return interruption != nil
  }

  func failure() -> SQLError {
    if let interruption { return interruption }
    if message == "std::bad_alloc" { return SQLError(.outOfMemory, "GEOS needs more memory than memory_mib allows") }
    return .spatial("GEOS error: \(message)")
  }

  func own(_ handle: Handle?) throws -> Handle {
    guard let handle else { throw failure() }
    owned.append(handle)
    return handle
  }

  func handle(_ geometry: Geometry, isOnlyChecked: Bool = false) throws -> Handle {
    try handle(wkb: Self.bytes(of: geometry, isOnlyChecked: isOnlyChecked, in: workspace))
  }

  func handle(wkb: [UInt8]) throws -> Handle { try own(GEOSGeomFromWKB_buf_r(context, wkb, wkb.count)) }

  /// Without `m`, which GEOS lacks. A line of one vertex gets that twice, as in PostGIS. GEOS crashes on some empty parts, and on
  /// coordinates whose products are no numbers, so it gets neither.
  /// - Parameter isOnlyChecked: whether the caller only asks if the shape is valid.
  static func bytes(of geometry: Geometry, isOnlyChecked: Bool = false, in workspace: Workspace) throws -> [UInt8] {
    guard isOnlyChecked || geometry.shape.vertices.allSatisfy({ takes($0.x) && takes($0.y) }) else {
      throw SQLError.spatial("Geometry contains a coordinate that is NaN, or not of a size between 1e-100 and 1e100")
    }
    let shape = geometry.shape.compactMapLeaves {
      $0.kind == .line && $0.paths.first?.count == 1 ? Shape(line: $0.vertices + $0.vertices) : $0
    }
    return try WKBWriter.bytes(Geometry(shape: shape, hasZ: geometry.hasZ), isExtended: true, in: workspace)
  }

  static func takes(_ number: Double) -> Bool { number == 0 || (1e-100...1e100).contains(abs(number)) }

  func truth(_ result: CChar) throws -> Bool {
    guard result != 2 else { throw failure() }
    return result == 1
  }

  func text(_ result: UnsafeMutablePointer<CChar>?) throws -> String {
    guard let result else { throw failure() }
    defer { GEOSFree_r(context, result) }
    return String(cString: result)
  }
}
