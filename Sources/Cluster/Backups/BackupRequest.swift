import BackupFiles
import Foundation
import Values

/// What the commands ask of a node, through the SQL function `apus_backup`. Requests and answers are JSON.
package enum BackupRequest: Codable, Sendable {
  /// Answers a `BackupOutcome`.
  case create(BackupOrder)
  /// Answers a `RestoreOutcome`.
  case restore(BackupAccess, time: UInt64?, RestoreScope, defersPlacement: Bool)
  /// Answers a `RestoreOutcome`.
  case branch(String, from: String, time: UInt64?)
  /// Answers `[Branch]`.
  case branches
  /// Nil ends the schedule. Answers a `BackupStatus`.
  case schedule(BackupSchedule?)
  /// Answers a `BackupStatus`.
  case status
  /// Answers the `JobProgress` of each job that this node coordinates.
  case jobs
}

package struct BackupOrder: Codable, Sendable, Equatable {
  package var access: BackupAccess
  /// Nil for the whole cluster.
  package var database: String?
  package var isFull = false
  /// Of rows, before they are compressed; 0 for no limit.
  package var bytesPerSecond = 0

  package init(access: BackupAccess, database: String? = nil) { (self.access, self.database) = (access, database) }
}

/// The catalog stores it.
package struct BackupSchedule: Codable, Sendable, Equatable {
  package var order: BackupOrder
  package var intervalSeconds: Int
  package var fullSeconds: Int
  package var keepSeconds: Int

  package init(order: BackupOrder, intervalSeconds: Int, fullSeconds: Int, keepSeconds: Int) {
    (self.order, self.intervalSeconds) = (order, intervalSeconds)
    (self.fullSeconds, self.keepSeconds) = (fullSeconds, keepSeconds)
  }
}

/// How the cluster is backed up. It has no secret. Times are raw hybrid times.
package struct BackupStatus: Codable, Sendable {
  /// The catalog stores it.
  package struct Record: Codable, Sendable, Equatable {
    /// Of the newest backup that has come to write its manifest.
    var attempted: UInt64?
    /// Counts the backups that have written their manifests. An earlier release leaves it out.
    var count: UInt64?
    /// Of the newest complete backup, to any destination.
    package var newest: UInt64?
    /// Of the schedule's newest backup.
    package var scheduled: UInt64?
    /// Why the schedule's last attempt has failed.
    package var failure: String?
  }

  package struct Schedule: Codable, Sendable {
    package var location: String
    package var database: String?
    package var isEncrypted: Bool
    package var intervalSeconds: Int
    package var fullSeconds: Int
    package var keepSeconds: Int
  }

  package var record: Record
  package var schedule: Schedule?
  /// Seconds since the time of the schedule's newest backup; without a schedule, of any.
  package var ageSeconds: Double?
  /// For each tablespace with a rule that names places, or with a destination: that destination.
  package var tablespaces: [String: String?]

  /// Whether the schedule has fallen behind.
  package var isLate: Bool {
    schedule.map { record.failure != nil || ageSeconds ?? 0 > Double(2 * $0.intervalSeconds + 60) } ?? false
  }
}

package struct BackupOutcome: Codable, Sendable {
  package var name: String
  package var time: UInt64
  package var isFull: Bool
  package var contentBytes: Int
  package var storedBytes: Int
  package var warnings: [String]
}

package enum RestoreScope: Codable, Sendable {
  /// What the backup has: the whole cluster, or its one database.
  case all
  case database(String, as: String)
  case table(database: String, schema: String, name: String, into: String, newSchema: String, newName: String)
}

package struct RestoreOutcome: Codable, Sendable {
  package var time: UInt64
  package var tableCount: Int
  package var contentBytes: Int
  package var warnings: [String]
  /// Of the files that a branch shares with its origin; nil where it shares none.
  package var linkedBytes: Int?
}

package struct Branch: Codable, Sendable {
  package var name: String
  /// Empty where that database is not there any more.
  package var origin: String
  package var time: UInt64
}

package struct JobProgress: Codable, Sendable {
  package var id: UInt64
  /// The backup that it writes, if it does.
  var backup: String?
  package var phase: String
  package var doneBytes = 0
  /// Nil where it is not known.
  package var totalBytes: Int?
}

extension Encodable {
  package var json: [UInt8] {
    get throws {
      let encoder = JSONEncoder()
      encoder.outputFormatting = .sortedKeys
      return Array(try encoder.encode(self))
    }
  }
}

extension Decodable {
  package init(json: [UInt8]) throws(SQLError) {
    do { self = try JSONDecoder().decode(Self.self, from: Data(json)) } catch {
      throw SQLError(.invalidParameterValue, "this is no message of this release's backup commands")
    }
  }
}

extension SQLError {
  /// Any failure of a job, as its client hears of it.
  package init(wrapping error: any Error) { self = error as? SQLError ?? SQLError(.ioError, "\(error)") }
}
