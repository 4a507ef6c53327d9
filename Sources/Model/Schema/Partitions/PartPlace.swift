import Keys

/// A place in the list of a partitioned table's indexes and constraints.
///
/// A partition counts the places that cover it, and so finds the object ids of what it has from above. A new index or constraint goes to
/// the end of the list, and a dropped one leaves its place vacant. So the others keep their ids.
package enum PartPlace: Hashable, Sendable {
  /// By the object id of the index or constraint.
  case held(TableID)
  /// With the scope of what was there.
  case vacant(PartitionScope?)

  /// A partition has ids for 512 places. A new part takes a vacant place once its scope has this many.
  fileprivate static let vacanciesMax = 128
}

extension TableDescriptor {
  /// The recorded places; without a record, those of the descriptor's own order.
  /// - Parameter sources: its `partSources`.
  func places(of sources: [PartSource]) -> [PartPlace] {
    partPlaces.isEmpty ? sources.map { .held($0.id) } : partPlaces
  }

  /// Gives the indexes and constraints the places that they have in an earlier version. They need their ids first (`numberParts`).
  package mutating func keepPartPlaces(of earlier: TableDescriptor) {
    guard partitioning != nil, earlier.partitioning != nil else { return partPlaces = [] }
    let (before, now) = (earlier.partSources, partSources)
    let (kept, live) = (Set(now.map(\.id)), liveNumbers)
    let known = partPlaces.isEmpty ? earlier.places(of: before) : partPlaces
    var places: [PartPlace] = known.compactMap { place in
      switch place {
      case .held(let id): kept.contains(id) ? place : .vacant(before.first { $0.id == id }?.scope)
      case .vacant(let scope?): live?.isDisjoint(with: scope.numbers) == true ? nil : place
      case .vacant(nil): place
      }
    }
    let placed = Set(places)
    for source in now where !placed.contains(.held(source.id)) {
      let vacancies = places.indices.filter { places[$0] == .vacant(source.scope) }
      if vacancies.count < PartPlace.vacanciesMax {
        places.append(.held(source.id))
      } else {
        places[vacancies[0]] = .held(source.id)
      }
    }
    partPlaces = places == now.map { .held($0.id) } ? [] : places
  }
}
