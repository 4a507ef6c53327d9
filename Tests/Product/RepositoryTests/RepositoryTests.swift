import Foundation
import Testing

/// The rules of the house that a machine can check.
@Suite("The repository")
struct RepositoryTests {
  static let root = URL(fileURLWithPath: #filePath)
    .deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent()

  struct File: Sendable, CustomStringConvertible {
    var path: String
    var text: String
    var description: String { path }

    /// By bytes: `String.contains` takes many seconds for all sources.
    func has(_ word: String) -> Bool { text.withCString { strstr($0, word) != nil } }
  }

  static func files(under folder: String, ending: String = ".swift") -> [File] {
    guard
      let walker = FileManager.default.enumerator(
        at: root.appendingPathComponent(folder), includingPropertiesForKeys: nil)
    else { return [] }
    var files: [File] = []
    for case let url as URL in walker where url.lastPathComponent.hasSuffix(ending) {
      guard let text = try? String(contentsOf: url, encoding: .utf8) else { continue }
      files.append(File(path: String(url.path.dropFirst(root.path.count + 1)), text: text))
    }
    return files.sorted { $0.path < $1.path }
  }

  /// The folders of the Swift modules under `Sources`, in the order of `Package.swift`.
  static func modules() throws -> [String] {
    let manifest = try String(contentsOf: root.appendingPathComponent("Package.swift"), encoding: .utf8)
    let module = try Regex(#"\bmodule\(\s*"([\w/]+)""#, as: (Substring, Substring).self)
    return manifest.matches(of: module).map { String($0.output.1) }
  }

  static func name(of module: String) -> String { String(module.split(separator: "/").last ?? "") }

  @Test("imports go down only")
  func importsGoDown() throws {
    let modules = try Self.modules()
    #expect(modules.count > 20, "the modules of Package.swift were not found")
    for (position, module) in modules.enumerated() {
      let later = Set(modules[position...].map(Self.name))
      let files = Self.files(under: "Sources/\(module)")
      #expect(!files.isEmpty, "\(module) has no files")
      for file in files {
        for line in file.text.split(separator: "\n")
        where ["import ", "package import ", "@preconcurrency import "].contains(where: line.hasPrefix) {
          let name = String(line.split(separator: " ").last ?? "")
          #expect(!later.contains(name), "\(file.path) imports \(name), which Package.swift lists later")
        }
      }
    }
  }

  @Test("the modules that store and route rows cannot see expressions", arguments: ["MVCC", "Tablet", "Transactions"])
  func storageEvaluatesNothing(module: String) {
    let files = Self.files(under: "Sources/KeyValue/\(module)")
    #expect(!files.isEmpty)
    #expect(files.filter { $0.has("import Expressions") }.map(\.path) == [])
  }

  /// The modules of `Package.swift` that a module's files import.
  private static func imports(of module: String, among modules: [String]) -> [String] {
    let files = files(under: "Sources/\(module)")
    return modules.filter { other in files.contains { $0.has("import \(name(of: other))\n") } }
  }

  @Test(
    "the key-value database needs no module of SQL",
    arguments: ["Cluster/Node", "Cluster/Backups", "Fronts/RedisServer"])
  func sqlIsOnTop(module: String) throws {
    let modules = try Self.modules()
    try #require(modules.contains(module))
    var needed: Set = [module]
    // Imports go down only, so one pass from the top finds them all.
    for user in modules.reversed() where needed.contains(user) {
      for imported in Self.imports(of: user, among: modules) {
        #expect(!imported.hasPrefix("SQL/"), "\(user) imports \(imported)")
        needed.insert(imported)
      }
    }
    #expect(needed.contains("KeyValue/Raft"))
  }

  @Test("the modules of a group stand together, so the groups are layers too")
  func groups() throws {
    let groups = try Self.modules().map { $0.prefix { $0 != "/" } }
    let runs = zip(groups, groups.dropFirst()).count { $0 != $1 } + 1
    #expect(runs == Set(groups).count)
  }

  /// What would reach past `Runtime` to the world's clock, randomness, tasks or sockets.
  static let forbidden = [
    "Task.sleep", "Date()", "Date.now", "SystemRandomNumberGenerator", "Task.detached", "DispatchQueue",
    "clock_gettime",
    "gettimeofday", "ContinuousClock", "SuspendingClock", "UUID()", ".random(in:", "Thread.sleep", "usleep(",
  ]

  /// Whether the code has the name, not as the end of a longer one (`parseDate()` is not `Date()`).
  static func mentions(_ code: String, _ name: String) -> Bool {
    var rest = code[...]
    while let found = rest.range(of: name) {
      let before = found.lowerBound > code.startIndex ? code[code.index(before: found.lowerBound)] : " "
      if !before.isLetter && !before.isNumber && before != "_" { return true }
      rest = rest[found.upperBound...]
    }
    return false
  }

  /// Shells at the rim, which no simulation runs: the executable, the client programs that talk to real clusters, and the
  /// real half of `Runtime`.
  static func isRim(_ path: String) -> Bool {
    [
      "apus", "Fronts/PostgresClient", "Fronts/RedisImport", "Fronts/SQLShell", "Verification/LiveWorkloads",
      "Cluster/S3Client", "Process/Operator/Shell",
      "Base/Runtime/Real",
    ].contains { path.hasPrefix("Sources/\($0)/") }
  }

  @Test("time, chance and tasks come from Runtime")
  func worldOnlyThroughRuntime() {
    for file in Self.files(under: "Sources") where !Self.isRim(file.path) {
      guard Self.forbidden.contains(where: file.has) else { continue }
      for (number, line) in file.text.split(separator: "\n", omittingEmptySubsequences: false).enumerated() {
        let code = line.components(separatedBy: "//")[0]
        for name in Self.forbidden where Self.mentions(code, name) {
          Issue.record("\(file.path):\(number + 1) uses \(name); take it from Runtime")
        }
      }
    }
  }

  @Test("the commands write only through Output, which escapes control characters")
  func commandsUseOutput() {
    for file in Self.files(under: "Sources/apus") where file.path != "Sources/apus/Output.swift" {
      for name in ["print(", "FileHandle.standardOutput", "FileHandle.standardError", "fputs("] where file.has(name) {
        #expect(!Self.mentions(file.text, name), "\(file.path) uses \(name)")
      }
    }
  }

  @Test("tests wait for conditions, they do not sleep")
  func testsDoNotSleep() {
    // Other processes can only be asked again and again: `ClusterTests` polls for its conditions, with a pause.
    for file in Self.files(under: "Tests")
    where !file.path.hasPrefix("Tests/Product/RepositoryTests") && !file.path.hasPrefix("Tests/Product/ClusterTests") {
      for name in ["Task.sleep", "Thread.sleep", "usleep("] where file.has(name) {
        #expect(!Self.mentions(file.text, name), "\(file.path) sleeps")
      }
    }
  }

  @Test("files end with one newline and have no tabs or trailing blanks")
  func fileEndings() {
    for file in Self.files(under: "Sources") + Self.files(under: "Tests") {
      #expect(file.text.hasSuffix("\n") && !file.text.hasSuffix("\n\n"), "\(file.path) does not end with one newline")
      #expect(!file.has("\t"), "\(file.path) has tabs")
      // Expected output in tests may have such blanks: PostgreSQL's does.
      if file.path.hasPrefix("Sources/") {
        #expect(!file.has(" \n"), "\(file.path) has blanks at the end of a line")
      }
    }
  }

  @Test("every module has a page")
  func pages() throws {
    for module in try Self.modules() {
      let name = Self.name(of: module)
      let page = Self.root.appendingPathComponent("Sources/\(module)/\(name).docc/\(name).md")
      #expect(FileManager.default.fileExists(atPath: page.path), "\(name) has no page")
    }
  }

  @Test("nothing is left unfinished in the sources")
  func unfinished() {
    for file in Self.files(under: "Sources") {
      for word in ["TODO", "FIXME", "XXX:", "HACK", "try!", "fatalError("] {
        #expect(!file.has(word), "\(file.path) has \(word)")
      }
    }
  }

  @Test("the top level holds what it should")
  func topLevel() throws {
    let names = try FileManager.default.contentsOfDirectory(atPath: Self.root.path).filter { !$0.hasPrefix(".") }
    let allowed: Set = ["Package.swift", "Package.resolved", "README.md", "Sources", "Tests", "cluster", "tools"]
    #expect(Set(names).subtracting(allowed).isEmpty)
  }
}
