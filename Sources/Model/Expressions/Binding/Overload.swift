import Values

/// A function or operator that a call may mean.
package protocol Overload {
  /// The type of the parameter that takes each argument.
  var types: [TypeKind] { get }
}

/// The pairs of types between which users have made implicit casts.
package typealias ImplicitCasts = [(from: TypeKind, to: TypeKind)]

extension Overload {
  fileprivate func accepts(_ arguments: [TypeKind], _ casts: ImplicitCasts) -> Bool {
    var isGeneric = false
    for (type, argument) in zip(types, arguments) {
      if type == .any { continue }
      if type.isPolymorphic {
        isGeneric = true
        continue
      }
      guard
        argument == .unknown || FunctionCatalog.canCoerce(argument, to: type, .implicit)
          || casts.contains(where: { $0.from == argument && $0.to == type })
      else { return false }
    }
    return !isGeneric || (try? Polymorphism(types, arguments)) != nil
  }
}

/// How many overloads fit a call best.
package enum OverloadSelection<Candidate> {
  case none
  case one(Candidate)
  case several

  init(_ candidates: [Candidate]) {
    self = candidates.isEmpty ? .none : candidates.count == 1 ? .one(candidates[0]) : .several
  }
}

/// The rules 10.2 (3) and 10.3 (4) of the PostgreSQL manual, in their order.
package func selectOverload<Candidate: Overload>(
  _ all: [Candidate], for arguments: [TypeKind], casts: ImplicitCasts = []
) -> OverloadSelection<Candidate> {
  var candidates = all.filter { $0.accepts(arguments, casts) }
  if candidates.count <= 1 { return OverloadSelection(candidates) }

  // Those with most exact matches, then those with most exact or preferred types.
  candidates = best(candidates) { candidate in
    zip(candidate.types, arguments).count { $0 == $1 && $1 != .unknown }
  }
  if candidates.count == 1 { return .one(candidates[0]) }
  candidates = best(candidates) { candidate in
    zip(candidate.types, arguments).count { type, argument in
      argument != .unknown && (type == argument || (type.isPreferred && type.category == argument.category))
    }
  }
  if candidates.count == 1 { return .one(candidates[0]) }

  let unknowns = arguments.indices.filter { arguments[$0] == .unknown }
  if unknowns.isEmpty { return .several }

  // For each unknown argument: strings if any candidate takes one, or the category that all agree on.
  var wanted: [(index: Int, category: Character, isPreferred: Bool)] = []
  for index in unknowns {
    let categories = Set(candidates.map { $0.types[index].category })
    guard let category = categories.contains("S") ? "S" : categories.count == 1 ? categories.first : nil else { break }
    let ofCategory = candidates.filter { $0.types[index].category == category }
    wanted.append((index, category, ofCategory.contains { $0.types[index].isPreferred }))
  }
  if wanted.count == unknowns.count {
    let kept = candidates.filter { candidate in
      wanted.allSatisfy { index, category, isPreferred in
        let type = candidate.types[index]
        return type.category == category && (!isPreferred || type.isPreferred)
      }
    }
    if !kept.isEmpty { candidates = kept }
    if candidates.count == 1 { return .one(candidates[0]) }
  }

  // If all the known arguments have one type, the unknown ones may have it too.
  let known = Set(arguments.filter { $0 != .unknown })
  if known.count == 1, let type = known.first {
    let assumed = Array(repeating: type, count: arguments.count)
    let fitting = candidates.filter { $0.accepts(assumed, casts) }
    if fitting.count == 1 { return .one(fitting[0]) }
  }
  return .several
}

private func best<Candidate>(_ candidates: [Candidate], _ score: (Candidate) -> Int) -> [Candidate] {
  let scores = candidates.map(score)
  let top = scores.max() ?? 0
  return zip(candidates, scores).filter { $1 == top }.map(\.0)
}
