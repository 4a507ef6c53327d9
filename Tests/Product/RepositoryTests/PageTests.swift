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

  /// Comments, such as the marks of the tests, do not count.
  private static func wordCount(of text: String) -> Int {
    text.replacing(/(?s)<!--.*?-->/, with: "").split(whereSeparator: \.isWhitespace).count
  }

  private static func followLinks(on page: URL, named name: String) throws {
    for link in try links(on: page) {
      let parts = link.split(separator: "#", maxSplits: 1, omittingEmptySubsequences: false)
      let target = parts[0].isEmpty ? page : page.deletingLastPathComponent().appending(path: parts[0])
      let exists = FileManager.default.fileExists(atPath: target.path)
      #expect(exists, "\(name) links to \(link), which does not exist")
      guard exists, parts.count == 2 else { continue }
      let hasHeading = try anchors(of: target).contains(String(parts[1]))
      #expect(hasHeading, "\(name) links to \(link), which is no heading")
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
      try Self.followLinks(on: Self.root.appending(path: path), named: path)
    }
  }

  @Test("the user's pages have at most 60,000 words, without the generated refusals")
  func manualIsShort() throws {
    let others = ["Refusals.md", "Architecture.md", "Testing.md"]
    let pages = RepositoryTests.files(under: "Sources/apus/apus.docc", ending: ".md")
      .map { Self.root.appending(path: $0.path) }
      .filter { !others.contains($0.lastPathComponent) }
    try #require(!pages.isEmpty)
    let words = try pages.map { Self.wordCount(of: try String(contentsOf: $0, encoding: .utf8)) }.reduce(0, +)
    #expect(words <= 60_000)
  }

  @Test("the README has under 1,200 words before its table of pages")
  func readmeIsShort() throws {
    let text = try String(contentsOf: Self.root.appending(path: "README.md"), encoding: .utf8)
    let table = try #require(text.firstRange(of: "\n## The manual\n"))
    let words = Self.wordCount(of: String(text[..<table.lowerBound]))
    #expect(words < 1_200)
  }

  @Test("the chart of the benchmarks shows the figures of their page")
  func chartIsCurrent() throws {
    let tool = try Process.run(Self.root.appending(path: "tools/bench"), arguments: ["chart", "--check"])
    tool.waitUntilExit()
    #expect(tool.terminationStatus == 0)
  }

  @Test("the links of the packaged manual stay in it and resolve, and its pages have no marks of the tests")
  func packagedLinksResolve() throws {
    let directory = FileManager.default.temporaryDirectory.appending(path: "apus-pages-\(UUID())")
    defer { try? FileManager.default.removeItem(at: directory) }
    let tool = try Process.run(Self.root.appending(path: "tools/manual"), arguments: ["--assemble", directory.path])
    tool.waitUntilExit()
    try #require(tool.terminationStatus == 0)

    let names = try FileManager.default.contentsOfDirectory(atPath: directory.path).filter { $0.hasSuffix(".md") }
    try #require(names.contains("Installation.md"))
    for name in names {
      let page = directory.appending(path: name)
      try Self.followLinks(on: page, named: name)
      let leaving = try Self.links(on: page).filter { $0.contains("/") }
      #expect(leaving.isEmpty, "\(name) has links that leave the manual")
      let marks = try Self.prose(of: page).filter { $0.contains("<!--") && !$0.contains("`<!--") }
      #expect(marks.isEmpty, "\(name) has marks")
    }
  }
}
