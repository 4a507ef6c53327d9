import Schema

extension RedisSchemaFormat {
  /// Schemas from before cluster version 14 state no number, so only their texts tell whether they follow an `Origin`.
  init(ofUnnumbered objects: [TableDescriptor], _ definition: DatabaseDefinition) {
    let getter = definition.getter
    let followsOrigins = ["strings", "hashes", "lists", "sets", "sorted_sets"].allSatisfy { name in
      objects.contains { $0.name == name && $0.view?.sql.contains("abs(") == true }
    }
    self = followsOrigins && objects.contains { $0.function?.body == getter } ? .spreadKeys : .wholeKeys
  }
}
