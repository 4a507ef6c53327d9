extension RegisterOperation.Kind {
  /// The Redis command that does this to a string.
  package func command(onString key: String) -> [String] {
    switch self {
    case .read: ["GET", key]
    case .upsert(let new): ["SET", key, "\(new)"]
    case .insert(let new, _): ["SETNX", key, "\(new)"]
    case .update(let new, _): ["SET", key, "\(new)", "XX"]
    case .delete: ["DEL", key]
    case .compareAndSet(let expected, let new, _):
      [
        "EVAL",
        "if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end redis.call('set', KEYS[1], ARGV[2]) return 1",
        "1", key, "\(expected)", "\(new)",
      ]
    }
  }

  /// The operation with what its client was told.
  /// - Parameters:
  ///   - value: what a read has found.
  ///   - succeeded: whether a write has changed the register.
  package func told(value: Int64?, succeeded: Bool) -> Self {
    switch self {
    case .read: .read(value)
    case .upsert: self
    case .insert(let new, _): .insert(new, succeeded: succeeded)
    case .update(let new, _): .update(new, found: succeeded)
    case .compareAndSet(let expected, let new, _): .compareAndSet(expected: expected, new: new, succeeded: succeeded)
    case .delete: .delete(found: succeeded)
    }
  }
}
