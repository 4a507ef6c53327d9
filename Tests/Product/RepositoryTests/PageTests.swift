import Foundation
import Testing

@Suite("The pages")
struct PageTests {
  private static let root = RepositoryTests.root

  /// The lines of a page outside of its code blocks.
  private static func prose(of page: URL) throws -> [Substring] {
    var isCode = false
    return try String(contentsOf: page, encoding: .utf8).split(separator: "\n").filter { line in
      let isFence = line.drop { $0 == " " }.hasPrefix("```")
      if isFence { isCode.toggle() }
      return !isCode && !isFence
    }
  }

  /// The targets of the links and pictures on a page, apart from web addresses.
  private static func links(on page: URL) throws -> [Substring] {
    try prose(of: page).filter { $0.contains("](") }
      .flatMap { $0.replacing(/`[^`]*`/, with: "").matches(of: /\]\(([^)\s]+)\)/).map(\.1) }
      .filter { !$0.contains("://") }
  }

  /// The anchors of a page's headings, as GitHub spells them.
  private static func anchors(of page: URL) throws -> [String] {
    try prose(of: page).filter { $0.hasPrefix("#") }.map { heading in
      heading.drop { $0 == "#" }.dropFirst().lowercased()
        .filter { $0.isLetter || $0.isNumber || " -_".contains($0) }.replacing(" ", with: "-")
    }
  }

  @Test(
    "the README lists every page of the manual, and the page on testing every tool",
    arguments: [("README.md", "Sources/apus/apus.docc"), ("Sources/apus/apus.docc/Testing.md", "tools")])
  func listsAreWhole(page: String, directory: String) throws {
    let text = try String(contentsOf: Self.root.appending(path: page), encoding: .utf8)
    let names = try FileManager.default.contentsOfDirectory(atPath: Self.root.appending(path: directory).path)
    let unlisted = names.filter { $0.first?.isLetter == true && !text.contains("\(directory)/\($0)") }
    #expect(unlisted.isEmpty)
  }

  @Test("every relative link leads to a file, and to a heading where it names one")
  func linksResolve() throws {
    let others = ["Sources", "Tests", "cluster", "tools"].flatMap { RepositoryTests.files(under: $0, ending: ".md") }
    try #require(!others.isEmpty)
    for path in ["README.md"] + others.map(\.path) {
      let page = Self.root.appending(path: path)
      for link in try Self.links(on: page) {
        let parts = link.split(separator: "#", maxSplits: 1, omittingEmptySubsequences: false)
        let target = parts[0].isEmpty ? page : page.deletingLastPathComponent().appending(path: parts[0])
        let exists = FileManager.default.fileExists(atPath: target.path)
        #expect(exists, "\(path) links to \(link), which does not exist")
        guard exists, parts.count == 2 else { continue }
        let hasHeading = try Self.anchors(of: target).contains(String(parts[1]))
        #expect(hasHeading, "\(path) links to \(link), which is no heading")
      }
    }
  }
}
