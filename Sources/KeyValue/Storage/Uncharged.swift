import CHeap

/// Runs work that fills a cache of the node. The cache has a limit of its own, so the client whose read fills it does not pay.
package func uncharged<Result, Failure>(_ work: () throws(Failure) -> Result) throws(Failure) -> Result {
  let before = unsafe apus_heap_exempt_thread()
  defer { _ = unsafe apus_heap_charge_thread(before) }
  return try work()
}
