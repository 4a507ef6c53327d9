import CatalogChanges
import Keys
import Schema
import Values

extension Selection {
  /// Otherwise a restore would delete the rows that it was made to rescue.
  /// - Parameter returning: a database that comes back under its name, which the jobs of other databases may have.
  mutating func turnJobsOff(returning: String? = nil) {
    let scheduled = adoption.objects.filter { $0.cronSchema != nil || $0.traits.expiryPolicy != nil }
    let off = StoredSetting(role: .everyone, name: DatabaseDescriptor.jobsSetting, value: "off")
    var names = Set(scheduled.map { $0.nameOfDatabase ?? DatabaseDescriptor.ownName })
    if let returning, !live.tables.ids(.cron).isEmpty { names.insert(returning) }
    for name in names.sorted() {
      let place = adoption.objects.firstIndex { $0.database != nil && $0.name == name }
      var record = place.map { adoption.objects[$0] } ?? live.databaseObject(named: name)
      record.database?.settings.removeAll { $0.name == off.name }
      record.database?.settings.append(off)
      if let place {
        adoption.objects[place] = record
      } else {
        ownRecord = live.tables[record.id] == nil ? .createObject(record) : .redefine(record)
      }
      warnings.append("jobs and expiry are off until ALTER DATABASE \(SQLText.identifier(name)) RESET \(off.name)")
    }
  }

  /// For a table that comes into a database whose other tables go on.
  mutating func pauseExpiry() {
    for (place, object) in adoption.objects.enumerated() where object.traits.expiryPolicy != nil {
      adoption.objects[place].traits.expiryPolicy?.expiry?.isPaused = true
      warnings.append("no row expires until ALTER TABLE \(SQLText.identifier(object.name)) RESET (ttl_pause)")
    }
  }
}
