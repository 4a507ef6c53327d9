import Coding
import Keys
import Schema
import Values

/// The state of one time, as a chain of backups has it.
package struct RestorePoint: Sendable {
  package var time: HybridTime
  /// Newest first.
  package var manifests: [Manifest]

  /// - Parameter wanted: nil for the newest backup.
  package init(at wanted: HybridTime?, in repository: Repository) throws {
    let chains = try repository.names()
    guard let oldest = chains.all.first, let newest = chains.all.last else { throw repository.noBackups }
    var chosen: Manifest?
    for name in wanted.map(chains.candidates) ?? [newest] where chosen == nil {
      let manifest = try repository.manifest(name)
      if name.time.microseconds == (wanted ?? name.time).microseconds || manifest.isContinuous { chosen = manifest }
    }
    guard let chosen else {
      let time = wanted ?? newest.time
      let nearest = [chains.all.last { $0.time < time }, chains.all.first { $0.time > time }].compactMap {
        $0?.time.utc
      }
      throw SQLError(
        .invalidParameterValue, "no backup covers \(time.utc)",
        hint: "Nearest: \(nearest.joined(separator: " and ")). apus backup list shows all times."
      ).with(.uncoveredTime)
    }
    time = wanted.flatMap { $0.microseconds == chosen.name.time.microseconds ? nil : $0 } ?? chosen.name.time
    manifests = [chosen] + (try chains.chain(of: chosen.name).dropFirst().map(repository.manifest))
    let lineage = (try? repository.manifest(oldest))?.lineage ?? chosen.lineage
    if let other = manifests.first(where: { $0.lineage != lineage }) {
      throw Repository.foreign(other.name, to: oldest)
    }
  }

  /// Takes the files of tablespaces from other destinations than the manifests record, where these have copies of them.
  package mutating func preferCopies(at destinations: Set<String>, in repository: Repository) {
    func isElsewhere(_ file: DataFile) -> Bool { file.location.map { !destinations.contains($0) } ?? false }
    for destination in destinations.sorted() where manifests.contains(where: { $0.files.contains(where: isElsewhere) })
    {
      // One that cannot be listed has no copies to offer.
      let names = Set(((try? repository.dataFiles(at: destination)) ?? [:]).values.joined())
      for manifest in manifests.indices {
        for (index, file) in manifests[manifest].files.enumerated() where isElsewhere(file) && names.contains(file.name)
        {
          manifests[manifest].files[index].location = destination
        }
      }
    }
  }

  /// The runs of the catalog's records that make up its state, newest first.
  package var catalogRuns: [[UInt8]] {
    manifests[...(manifests.firstIndex(where: \.isCatalogWhole) ?? manifests.count - 1)].map(\.catalog)
  }

  package func covers(_ range: KeyRange) -> Bool { manifests[0].ranges.intersection(range) == [range] }

  /// The files that have the rows of sorted ranges.
  package func files(for ranges: [KeyRange]) -> FileSet {
    var (set, open) = (FileSet(time: time), ranges)
    for manifest in manifests where !open.isEmpty {
      var closed: [KeyRange] = []
      for file in manifest.files {
        let shared = file.ranges.flatMap { open.intersection($0) }
        if shared.isEmpty { continue }
        set.parts.append(FileSet.Part(file: file, ranges: shared))
        if file.isWhole { closed += shared }
      }
      open = open.subtracting(closed.merged)
    }
    return set
  }
}

/// Files with the keys for which each counts.
package struct FileSet: Sendable {
  package struct Part: Sendable {
    package var file: DataFile
    var ranges: [KeyRange]
  }

  /// Later versions do not count.
  var time: HybridTime
  /// Those of newer backups come first. No two whole files count for the same key.
  package var parts: [Part] = []
}

extension FileSet {
  /// For a check of one file.
  package init(of file: DataFile) { self.init(time: .zero, parts: [Part(file: file, ranges: file.ranges)]) }
}

extension FileSet: Record {
  package static var blank: Self { Self(time: .zero) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&time)
    try coder.field(&parts)
  }
}

extension FileSet.Part: Record {
  package static var blank: Self { Self(file: .blank, ranges: []) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&file)
    try coder.field(&ranges)
  }
}
