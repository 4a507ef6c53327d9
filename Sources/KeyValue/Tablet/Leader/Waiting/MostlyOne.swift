/// A list that allocates nothing for its first element.
struct MostlyOne<Element: Sendable>: RandomAccessCollection, MutableCollection, RangeReplaceableCollection, Sendable {
  private var head: Element?
  /// Empty without a head.
  private var rest: [Element] = []

  init() {}

  var startIndex: Int { 0 }
  var endIndex: Int { head == nil ? 0 : 1 + rest.count }

  subscript(index: Int) -> Element {
    get { if index == 0, let head { head } else { rest[index - 1] } }
    set { if index == 0, head != nil { head = newValue } else { rest[index - 1] = newValue } }
  }

  mutating func append(_ element: Element) { if head == nil { head = element } else { rest.append(element) } }

  mutating func replaceSubrange(_ range: Range<Int>, with elements: some Collection<Element>) {
    var all = Array(self)
    all.replaceSubrange(range, with: elements)
    (head, rest) = (all.first, Array(all.dropFirst()))
  }
}
