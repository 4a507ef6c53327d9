import Schema

/// The trigger by which `UPDATE` and `DELETE` of the views `strings` and `keys` keep a key's rows together.
struct ViewWrites {
  let schema: String

  static let name = "write_key"

  var triggers: [String] {
    ["UPDATE OR DELETE ON \(schema).strings", "UPDATE ON \(schema).keys"].map {
      "CREATE OR REPLACE TRIGGER \(Self.name) INSTEAD OF \($0) FOR EACH ROW EXECUTE FUNCTION \(schema).\(Self.name)('\(TriggerDescriptor.lockingArgument)')"
    }
  }

  /// It has its owner's rights, as a write through a plain view has. So it serves no other relation.
  ///
  /// A statement may have read its row without a lock. Where the key has changed since, 40001 makes the statement start again.
  /// Two parts of a statement may yield one key; the version tells that this transaction has written it.
  var function: DatabaseDefinition.Function {
    (
      "\(Self.name)() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp",
      """
      DECLARE
        h record;
      BEGIN
        IF TG_TABLE_SCHEMA <> '\(schema)' OR TG_TABLE_NAME NOT IN ('strings', 'keys') THEN
          RAISE insufficient_privilege USING MESSAGE = 'this function is only for the views of \(schema)';
        END IF;
        SELECT version, members, value INTO h FROM \(schema).data WHERE \(Self.isOldHead) FOR UPDATE;
        IF NOT FOUND THEN RETURN NULL; END IF;
        IF TG_TABLE_NAME = 'strings' THEN
          PERFORM FROM \(schema).strings WHERE key = OLD.key AND (value, expires_at) IS NOT DISTINCT FROM (OLD.value, OLD.expires_at);
        ELSE
          IF (NEW.type, NEW.size) IS DISTINCT FROM (OLD.type, OLD.size) THEN \(Self.refusal); END IF;
          PERFORM FROM \(schema).keys
          WHERE key = OLD.key AND (type, size, expires_at) IS NOT DISTINCT FROM (OLD.type, OLD.size, OLD.expires_at);
        END IF;
        IF NOT FOUND THEN
          IF h.version = \(Self.ownVersion) THEN RETURN NULL; END IF;
          RAISE serialization_failure USING MESSAGE = 'another client has changed the key';
        END IF;
        IF TG_OP = 'DELETE' THEN
          DELETE FROM \(schema).data WHERE \(Self.isOldHead);
          RETURN OLD;
        END IF;
      \(update)
        RETURN NEW;
      END
      """
    )
  }

  private static let isOldHead = "key = OLD.key AND generation = 0 AND member = ''::bytea"
  private static let ownVersion =
    "('x' || left(md5(txid_current() || md5(OLD.key)), 15))::bit(60)::int8 + 1"
  private static let refusal = "RAISE feature_not_supported USING MESSAGE = 'only key and value can be updated'"

  /// A new value lies in the head, and leaves the chunks to the sweeper. A new name takes the members along, or tells their owner row.
  private var update: String {
    """
      IF NEW.expires_at IS DISTINCT FROM OLD.expires_at THEN \(Self.refusal); END IF;
      IF TG_TABLE_NAME = 'strings' THEN
        IF NEW.value IS DISTINCT FROM OLD.value THEN
          IF length(NEW.value) > \(RedisLimits.valueBytesMax) THEN
            RAISE program_limit_exceeded USING MESSAGE = 'a value may have \(RedisLimits.valueBytesMax) bytes';
          END IF;
          UPDATE \(schema).data SET value = NEW.value, version = \(Self.ownVersion), members = NULL, size = NULL, position = NULL
          WHERE \(Self.isOldHead);
          h.members := NULL;
        END IF;
      END IF;
      IF NEW.key = OLD.key THEN RETURN NEW; END IF;
      IF length(NEW.key) > \(RedisLimits.nameBytesMax) THEN
        RAISE program_limit_exceeded USING MESSAGE = 'a key may have \(RedisLimits.nameBytesMax) bytes';
      END IF;
      UPDATE \(schema).data SET key = NEW.key, version = \(DatabaseDefinition.newVersion) WHERE \(Self.isOldHead);
      IF h.members > 0 THEN
        UPDATE \(schema).data SET key = NEW.key WHERE key = OLD.key AND generation = h.members;
      ELSIF h.members < 0 THEN
        UPDATE \(schema).data SET value = NEW.key WHERE key = \(Origin.keyInSQL) AND generation = -h.members AND member = ''::bytea;
      END IF;
    """
  }
}
