/// What one client may ask for. The manual's page on keys and values lists these figures.
package enum RedisLimits {
  package static var databaseCount: Int { 16 }
  /// It holds the libraries of functions, and no client can select it.
  package static var functionDatabase: Int { databaseCount }
  /// A key, a hash's field, a member of a set or sorted set, a channel.
  package static var nameBytesMax: Int { 64 << 10 }
  /// A consumer group, a consumer.
  package static var groupNameBytesMax: Int { 16 << 10 }
  /// A string, and any other argument.
  package static var valueBytesMax: Int { 16 << 20 }
  package static var patternBytesMax: Int { 1 << 10 }
  package static var argumentsMax: Int { 1 << 20 }
  /// One command, and all commands of a `MULTI`.
  package static var requestBytesMax: Int { 64 << 20 }
  package static var inlineBytesMax: Int { 64 << 10 }
  /// Commands that a client has sent while it reads no replies.
  package static var pipelineBytesMax: Int { 64 << 20 }
  /// Messages that a subscriber has not read.
  package static var backlogBytesMax: Int { 32 << 20 }
  /// The names that one client watches, and those that it subscribes to.
  package static var keptNameBytesMax: Int { 16 << 20 }
  /// What one request keeps of the data: its reply, or the operands of a union.
  package static var heldBytesMax: Int { 512 << 20 }
  package static var scriptStepsMax: Int { 100_000_000 }
  /// Of the code that registers a library's functions.
  package static var libraryStepsMax: Int { 1_000_000 }
  package static var scriptBytesMax: Int { 64 << 20 }
  package static var scriptSecondsMax: Int { 30 }

  static var lockWaitMilliseconds: UInt64 { 30_000 }
  /// What an argument or a row takes in memory beside its bytes.
  static var overheadBytes: Int { 48 }
}
