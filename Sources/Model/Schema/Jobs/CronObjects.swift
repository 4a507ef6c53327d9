import Expressions
import Keys

/// The objects that belong to the extension `pg_cron`. They are known by their names.
package enum CronObjects {
  package static let schema = "cron"
  /// Those whose contents `pg_dump` writes.
  package static let dumped = ["job", "jobid_seq", "job_run_details", "runid_seq"]
  /// Each change of `cron.job` sends a notification on it.
  package static let channel = "apus_cron"

  fileprivate static let relations = dumped + ["job_progress"]
  fileprivate static let functions = [
    "schedule", "schedule_in_database", "unschedule", "alter_job", "job_cache_invalidate", "check_job", "store_job",
  ]
}

extension TableDescriptor {
  /// Of the extension `pg_cron`: the name of its members' schema in the same catalog.
  package var cronSchema: String? {
    guard extensionName == Extension.cron.name else { return nil }
    return (nameOfDatabase.map { $0 + "\u{1f}" } ?? "") + CronObjects.schema
  }
}

extension CatalogSnapshot {
  package func cronExtension(owning object: TableDescriptor) -> TableDescriptor? {
    let isListed =
      object.function.map { CronObjects.functions.contains($0.name) } ?? CronObjects.relations.contains(object.name)
    guard isListed || object.isSchema else { return nil }
    return tables.objects(.cron).first { $0.cronSchema == (object.isSchema ? object.name : object.schema) }
  }
}

extension DatabaseDescriptor {
  /// The setting that turns the jobs of a database and the expiry of its rows off.
  package static let jobsSetting = "apus.jobs"
}
