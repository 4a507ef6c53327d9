import Coding
import Foundation
import LiveWorkloads
import Testing

@Suite("A release")
struct ReleaseTests {
  private static let repository = SharedCluster.repository

  @Test("names its number and its commit, and the changelog says what it asks of its users")
  func version() throws {
    let said = try Program.run(SharedCluster.binary.path, ["--version"]).text
    let form = /apus (\d+\.\d+\.\d+) \(commit (?:[0-9a-f]{8,}(?:-dirty)?|unknown)(?:, unoptimized)?\)\n/
    let number = try #require(said.wholeMatch(of: form), "\(said)").1
    let page = Self.repository.appending(path: "Sources/apus/apus.docc/Changelog.md")
    let changelog = try String(contentsOf: page, encoding: .utf8)
    #expect(changelog.contains("\n## \(number)\n"))
    // Each cluster version has a row and a release of its own, so the version cannot rise without the number.
    let releases = changelog.matches(of: /\n\| \[([\w.]+)\]\(#\w+\) \| (\d+) \|/).map(\.output)
    #expect(releases.first?.1 == number)
    #expect(releases.map { UInt8($0.2) } == (11...Format.directory.version).reversed())
    #expect(Set(releases.map(\.1)).count == releases.count)
    let chart = try String(contentsOf: Self.repository.appending(path: "cluster/chart/Chart.yaml"), encoding: .utf8)
    #expect(chart.contains("\nversion: \(number)\nappVersion: \(number)\n"))
  }

  /// The build for a package takes too long for a test, so this compiles `Mutants` and one use of each rule.
  @Test("has neither a broken branch nor a rule's name in the build for a package", arguments: [false, true])
  func mutants(isPackage: Bool) throws {
    let output = try run(
      #"""
      grep -rhoE --exclude-dir=Mutants '\bRule\.\w+\.holds' "$repository/Sources" | sort -u |
        sed 's/.*/if !& { print("this is a broken branch") }/' >main.swift
      echo 'import Mutants' >>main.swift
      swiftc="swiftc -O -wmo -swift-version 6 -warnings-as-errors -package-name apus \#(isPackage ? "-DPACKAGE" : "")"
      $swiftc -c -emit-module -parse-as-library -module-name Mutants "$repository"/Sources/Base/Mutants/*.swift -o Mutants.o
      $swiftc -c -I . main.swift -o main.o
      grep -ahoE 'a broken branch|validatesReads|apus_without_mutants' main.o Mutants.o | sort -u | wc -l
      """#)
    #expect(output.text == (isPackage ? "0\n" : "3\n"))
  }

  @Test("is measured only with an optimized program")
  func benchmarks() throws {
    let output = try run(
      #"""
      printf '#!/bin/sh\necho "apus 1.2.3 (commit unknown, unoptimized)"' >apus
      chmod +x apus
      APUS_BINARY=$PWD/apus "$repository/tools/bench" size --no-build
      """#)
    #expect(output.status == 1 && output.text.contains("is not optimized"), "\(output.text)")
  }

  /// Runs a script in an empty directory.
  private func run(_ script: String) throws -> Program.Output {
    let prelude = #"home=$(mktemp -d); trap 'rm -r "$home"' EXIT; cd "$home"; "#
    return try Program.run("/bin/bash", ["-ec", prelude + script], ["repository": Self.repository.path])
  }
}
