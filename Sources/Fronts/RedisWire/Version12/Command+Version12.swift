extension Command {
  /// Whether a leader of the release with cluster version 12 can run it in a batch.
  var isInBatchesOfVersion12: Bool { Self.namesOfVersion12.contains(name[...]) }

  private static let namesOfVersion12 = Set(
    """
    *watch *unchanged *expire *purge append bitcount blmove blmpop blpop brpop brpoplpush bzmpop bzpopmax bzpopmin
    copy decr decrby del exists expire expireat expiretime get getbit getdel getex getrange getset hdel hexists hget
    hgetall hincrby hincrbyfloat hkeys hlen hmget hmset hrandfield hscan hset hsetnx hstrlen hvals incr incrby
    incrbyfloat lindex linsert llen lmove lmpop lpop lpos lpush lpushx lrange lrem lset ltrim mget move mset msetnx
    persist pexpire pexpireat pexpiretime psetex pttl rename renamenx rpop rpoplpush rpush rpushx sadd scard sdiff
    sdiffstore set setbit setex setnx setrange sinter sintercard sinterstore sismember smembers smismember smove spop
    srandmember srem sscan strlen substr sunion sunionstore touch ttl type unlink xadd xdel xlen xrange xread
    xrevrange xsetid xtrim zadd zcard zcount zdiff zdiffstore zincrby zinter zintercard zinterstore zlexcount zmpop
    zmscore zpopmax zpopmin zrandmember zrange zrangebylex zrangebyscore zrangestore zrank zrem zremrangebylex
    zremrangebyrank zremrangebyscore zrevrange zrevrangebylex zrevrangebyscore zrevrank zscan zscore zunion
    zunionstore
    """.split(whereSeparator: \.isWhitespace))
}
