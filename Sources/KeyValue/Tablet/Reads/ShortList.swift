/// A list whose first element needs no allocation.
struct ShortList<Element>: RandomAccessCollection {
  private var head: Element?
  private var tail: [Element] = []

  var startIndex: Int { 0 }
  var endIndex: Int { head == nil ? 0 : 1 + tail.count }

  subscript(place: Int) -> Element {
    if place == 0, let head { head } else { tail[place - 1] }
  }

  /// As `Collection.first(where:)`, without an iterator that copies the list.
  @inline(__always)
  func first(where test: (Element) -> Bool) -> Element? {
    guard let head else { return nil }
    return test(head) ? head : tail.first(where: test)
  }

  mutating func append(_ element: Element) {
    if head == nil { head = element } else { tail.append(element) }
  }
}
