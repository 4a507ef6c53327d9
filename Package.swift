// swift-tools-version: 6.2
import PackageDescription

/// Settings of every Swift target: language mode 6, an async call stays on its loop, warnings are errors.
let common: [SwiftSetting] = [
  .swiftLanguageMode(.v6),
  .enableUpcomingFeature("NonisolatedNonsendingByDefault"),
  .enableUpcomingFeature("ExistentialAny"),
  .treatAllWarnings(as: .error),
]

/// In release, exclusive access is not checked at run time, which takes some 5 % of a transaction's CPU; a debug build has it.
let strict: [SwiftSetting] =
  common + [.unsafeFlags(["-enforce-exclusivity=unchecked"], .when(configuration: .release))]

/// Settings of tests whose time goes into what they test: not optimized, they are built in half the time.
let tests: [SwiftSetting] = strict + [.unsafeFlags(["-Onone"], .when(configuration: .release))]

/// Settings of targets that hold raw pointers: each use of one must say `unsafe`, and exclusive access is always checked.
let strictMemory: [SwiftSetting] =
  common + [
    .strictMemorySafety(),
    .enableExperimentalFeature("Lifetimes"),
  ]

/// Links Swift's runtime into the program: a statement then takes a tenth less CPU, as it calls the runtime thousands of times.
/// SwiftPM has a flag for this and no setting, so the list names what Foundation's archives need.
let staticRuntime: [LinkerSetting] =
  [.unsafeFlags(["-static-stdlib"])]
  + [
    "CoreFoundation", "FoundationEssentials", "FoundationInternationalization", "_FoundationICU", "_FoundationCShims",
    "_FoundationCollections", "_CFXMLInterface", "xml2", "swiftSynchronization",
  ].map { .linkedLibrary($0) }

/// Aligns the program's code so that a node can map it with huge pages (`ProgramCode`).
let hugePages: LinkerSetting = .unsafeFlags(["-Xlinker", "-z", "-Xlinker", "max-page-size=2097152"])

let nio: Target.Dependency = .product(name: "NIOCore", package: "swift-nio")
let nioPosix: Target.Dependency = .product(name: "NIOPosix", package: "swift-nio")
let nioHTTP: Target.Dependency = .product(name: "NIOHTTP1", package: "swift-nio")
let logging: Target.Dependency = .product(name: "Logging", package: "swift-log")
let deque: Target.Dependency = .product(name: "DequeModule", package: "swift-collections")
let heap: Target.Dependency = .product(name: "HeapModule", package: "swift-collections")

// Targets are listed floor by floor; a target imports only from floors below its own.
// `Tests/RepositoryTests` holds this file to that.
let package = Package(
  name: "apus",
  products: [.executable(name: "apus", targets: ["apus"])],
  dependencies: [
    .package(url: "https://github.com/apple/swift-nio", from: "2.101.0"),
    .package(url: "https://github.com/apple/swift-log", from: "1.16.0"),
    .package(url: "https://github.com/apple/swift-collections", from: "1.6.0"),
    .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.0"),
    .package(url: "https://github.com/jpsim/Yams", from: "6.2.0"),
  ],
  targets: [
    // Floor 0: libraries of the system, and bytes in and out.
    .systemLibrary(name: "CRocksDB", providers: [.apt(["librocksdb-dev"])]),
    .systemLibrary(name: "CPGQuery", providers: [.apt(["libpg-query-dev"])]),
    .systemLibrary(name: "CEditLine", pkgConfig: "libedit", providers: [.apt(["libedit-dev"])]),
    .systemLibrary(name: "CXXHash", pkgConfig: "libxxhash", providers: [.apt(["libxxhash-dev"])]),
    .systemLibrary(name: "CStemmer", providers: [.apt(["libstemmer-dev"])]),
    .systemLibrary(name: "CISAL", pkgConfig: "libisal", providers: [.apt(["libisal-dev"])]),
    .systemLibrary(name: "CLibPQ", pkgConfig: "libpq", providers: [.apt(["libpq-dev"])]),
    .systemLibrary(name: "COpenSSL", pkgConfig: "libcrypto", providers: [.apt(["libssl-dev"])]),
    .systemLibrary(name: "CLibSSL", pkgConfig: "libssl", providers: [.apt(["libssl-dev"])]),
    .systemLibrary(name: "CCrypt", pkgConfig: "libxcrypt", providers: [.apt(["libcrypt-dev"])]),
    .systemLibrary(name: "CZstd", pkgConfig: "libzstd", providers: [.apt(["libzstd-dev"])]),
    .systemLibrary(name: "CCurl", pkgConfig: "libcurl", providers: [.apt(["libcurl4-openssl-dev"])]),
    // RocksDB is linked statically: as a shared library it pays for each inner call and thread-local counter, a fifth of a scan.
    .target(
      name: "CRocksDBFiles",
      linkerSettings: [
        .linkedLibrary(":librocksdb.a"), .linkedLibrary("snappy"), .linkedLibrary("lz4"), .linkedLibrary("zstd"),
        .linkedLibrary("bz2"), .linkedLibrary("z"),
      ]),
    .target(name: "CICU", linkerSettings: [.linkedLibrary("icui18n"), .linkedLibrary("icuuc")]),
    .target(name: "CCatalogData", exclude: ["tables"]),
    .target(name: "Coding", swiftSettings: strict),
    .target(name: "Encodings", swiftSettings: strict),
    .target(name: "Mutants", swiftSettings: strict),

    // Floor 1
    .target(name: "Values", dependencies: ["Coding", "CCatalogData", "CICU"], swiftSettings: strict),
    .target(
      name: "Runtime", dependencies: ["Mutants", nio, nioPosix, logging, deque, heap], swiftSettings: strict),
    .target(name: "PostgresClient", dependencies: ["CLibPQ", "Encodings"], swiftSettings: strict),
    .target(name: "Checkers", swiftSettings: strict),
    .target(name: "Histograms", dependencies: ["Coding"], swiftSettings: strict),
    .target(name: "Passwords", dependencies: ["COpenSSL"], swiftSettings: strict),

    // Floor 2
    .target(name: "Keys", dependencies: ["Coding", "Values", "CXXHash"], swiftSettings: strict),
    .target(name: "Security", dependencies: ["CLibSSL", "Passwords", "Runtime", nio, logging], swiftSettings: strict),
    .target(name: "S3Client", dependencies: ["CCurl", "Passwords"], swiftSettings: strict),
    .target(name: "Batches", dependencies: ["Coding", "Values"], swiftSettings: strict),
    .target(name: "Raft", dependencies: ["Mutants", "Coding", deque], swiftSettings: strict),
    .target(
      name: "SQLShell", dependencies: ["Encodings", "Mutants", "PostgresClient", "CEditLine"], swiftSettings: strict),

    // Floor 3
    .target(name: "PlacementRules", dependencies: ["Values", "Keys"], swiftSettings: strict),
    .target(
      name: "Storage", dependencies: ["Mutants", "Coding", "Keys", "CRocksDB", "CRocksDBFiles", "CXXHash"],
      swiftSettings: strictMemory),
    .target(
      name: "WriteAheadLog", dependencies: ["Runtime", "Coding", "CISAL", deque, logging],
      swiftSettings: strict),
    .target(
      name: "Transport", dependencies: ["Mutants", "Runtime", "Coding", "Keys", "CISAL", nio, deque, logging],
      swiftSettings: strict),
    .target(
      name: "Expressions",
      dependencies: ["Mutants", "Values", "Coding", "Batches", "Encodings", "CCrypt", "CICU", "COpenSSL", "CStemmer"],
      swiftSettings: strict),

    // Floor 4
    .target(
      name: "Schema", dependencies: ["Coding", "Values", "Batches", "Keys", "Expressions", "PlacementRules"],
      swiftSettings: strict),

    // Floor 5
    .target(
      name: "Syntax",
      dependencies: ["CPGQuery", "Expressions", "Mutants", "Schema", "Values"],
      swiftSettings: strict),
    .target(
      name: "MVCC",
      dependencies: ["Coding", "Values", "Batches", "Keys", "Storage", "Expressions", "Schema", "CXXHash", deque],
      swiftSettings: strict),

    // Floor 6
    .target(
      name: "BackupFiles",
      dependencies: [
        "COpenSSL", "CZstd", "Coding", "Keys", "MVCC", "Passwords", "Runtime", "S3Client", "Schema", "Values",
      ],
      swiftSettings: strict),
    .target(
      name: "SessionState",
      dependencies: [
        "Coding", "Encodings", "Expressions", "Histograms", "Keys", "Mutants", "Schema", "Syntax", "Values",
      ],
      swiftSettings: strict),
    .target(
      name: "Tablet",
      dependencies: [
        "Mutants", "Coding", "Values", "Batches", "Keys", "PlacementRules", "Runtime", "Raft", "WriteAheadLog",
        "Storage", "Histograms",
        "Expressions",
        "Schema", "MVCC", "Transport", nio, deque, logging,
      ],
      swiftSettings: strict),

    // Floor 7
    .target(
      name: "Plan",
      dependencies: ["Coding", "Expressions", "Keys", "Schema", "SessionState", "Syntax", "Values"],
      swiftSettings: strict),
    .target(
      name: "Catalog",
      dependencies: [
        "Mutants", "Coding", "Values", "Keys", "PlacementRules", "Runtime", "Storage", "WriteAheadLog", "Schema",
        "MVCC", "Tablet", "Transport", nio, logging,
      ],
      swiftSettings: strict),

    // Floor 8
    .target(
      name: "Planner",
      dependencies: [
        "Batches", "Coding", "Expressions", "Keys", "Mutants", "PlacementRules", "Plan", "Schema", "SessionState",
        "Syntax", "Values",
      ],
      swiftSettings: strict),
    .target(
      name: "Transactions",
      dependencies: [
        "Mutants", "Coding", "Values", "Batches", "Keys", "Runtime", "Expressions", "Schema", "MVCC", "Tablet",
        "Catalog", "Histograms", "Transport", nio, deque, logging,
      ],
      swiftSettings: strict),

    // Floor 9
    .target(
      name: "Executor",
      dependencies: [
        "Batches", "COpenSSL", "Coding", "Expressions", "Keys", "MVCC", "Mutants", "Plan", "Planner", "Runtime",
        "Schema", "SessionState", "Values",
      ],
      swiftSettings: strict),
    .target(
      name: "SystemCatalog",
      dependencies: [
        "Expressions", "Keys", "PlacementRules", "Plan", "Planner", "Schema", "SessionState", "Syntax", "Values",
      ],
      swiftSettings: strict),
    .target(
      name: "Node",
      dependencies: [
        "Mutants", "Coding", "Values", "Keys", "PlacementRules", "Runtime", "Raft", "Schema", "Storage",
        "WriteAheadLog", "Transport", "Tablet", "Catalog", "Transactions", logging,
      ],
      swiftSettings: strict),

    // Floor 10
    .target(
      name: "Backups",
      dependencies: [
        "BackupFiles", "Catalog", "Coding", "Keys", "MVCC", "Node", "PlacementRules", "Runtime", "Schema",
        "SessionState", "Storage",
        "Tablet", "Transactions", "Transport", "Values", "WriteAheadLog", logging,
      ],
      swiftSettings: strict),
    .target(
      name: "Definitions",
      dependencies: [
        "Batches", "Coding", "Executor", "Expressions", "Keys", "MVCC", "Mutants", "Passwords", "PlacementRules",
        "Plan", "Planner", "Runtime", "Schema", "SessionState", "Syntax", "SystemCatalog", "Values",
      ],
      swiftSettings: strict),

    // Floor 11
    .target(
      name: "SQL",
      dependencies: [
        "Encodings", "Definitions", "Executor", "Expressions", "Keys", "MVCC", "Mutants", "Plan", "Planner", "Runtime",
        "Schema", "SessionState", "Syntax", "SystemCatalog", "Values",
      ],
      swiftSettings: strict),

    // Floor 12
    .target(
      name: "PostgresWire",
      dependencies: [
        "Encodings", "Mutants", "Passwords", "Security", "Values", "Schema", "SessionState", "SQL", "Runtime", nio,
        nioPosix, logging,
      ],
      swiftSettings: strict),

    // Floor 13
    .target(
      name: "Server",
      dependencies: [
        "Mutants", "Coding", "Values", "Keys", "PlacementRules", "Runtime", "Schema", "Storage", "WriteAheadLog",
        "Transport", "Tablet", "Catalog", "Transactions", "Node", "SessionState", "Executor", "SQL", "PostgresWire",
        "Histograms", "Passwords", "Security", "BackupFiles", "Backups", nio, nioPosix, nioHTTP,
        logging, .product(name: "Yams", package: "Yams"),
      ],
      swiftSettings: strict),
    .target(
      name: "Simulation",
      dependencies: [
        "Checkers", "Coding", "Values", "Keys", "Runtime", "Raft", "Schema", "Storage", "WriteAheadLog",
        "Transport", "Tablet", "Catalog", "Transactions", "Node", "SessionState", "SQL", "BackupFiles", "Backups",
        deque, heap, logging,
      ],
      swiftSettings: strict),

    // Floor 14
    .target(
      name: "LiveWorkloads", dependencies: ["Checkers", "PostgresClient", .product(name: "Yams", package: "Yams")],
      swiftSettings: strict),

    // Floor 15
    .executableTarget(
      name: "apus",
      dependencies: [
        "Mutants", "Schema", "Security", "Server", "Node", "Simulation", "PostgresClient", "SQLShell", "LiveWorkloads",
        "BackupFiles", "Backups", "S3Client", logging,
        .product(name: "ArgumentParser", package: "swift-argument-parser"),
      ],
      swiftSettings: strict,
      // Another `malloc` than the C library's: measured, a point read takes a quarter less CPU, a transaction a tenth.
      linkerSettings: [.linkedLibrary("tcmalloc_minimal"), hugePages] + staticRuntime),

    // Floor of its own: what several test targets share.
    .target(name: "TestSupport", path: "Tests/TestSupport", swiftSettings: strict),

    .testTarget(name: "CodingTests", dependencies: ["Coding"], swiftSettings: tests),
    .testTarget(name: "ValuesTests", dependencies: ["Values", "Coding"], swiftSettings: tests),
    .testTarget(name: "CheckersTests", dependencies: ["Checkers"], swiftSettings: strict),
    .testTarget(
      name: "SecurityTests", dependencies: ["Security", "Passwords", "Runtime", "TestSupport", nio],
      swiftSettings: tests),
    .testTarget(name: "RuntimeTests", dependencies: ["Runtime"], swiftSettings: tests),
    .testTarget(name: "KeysTests", dependencies: ["Keys", "Values", "TestSupport"], swiftSettings: strict),
    .testTarget(
      name: "PlacementRulesTests", dependencies: ["PlacementRules", "Keys", "Values", "TestSupport"],
      swiftSettings: strict),
    .testTarget(
      name: "RaftTests", dependencies: ["Raft", "TestSupport"], exclude: ["Scripts"], swiftSettings: strict),
    .testTarget(name: "StorageTests", dependencies: ["Storage", "Keys"], swiftSettings: tests),
    .testTarget(
      name: "WriteAheadLogTests", dependencies: ["WriteAheadLog", "Runtime"], swiftSettings: tests),
    .testTarget(
      name: "TransportTests", dependencies: ["Transport", "Runtime", "Keys"], swiftSettings: tests),
    .testTarget(
      name: "ExpressionsTests", dependencies: ["Expressions", "Batches", "Values", "Coding"], swiftSettings: tests),
    .testTarget(
      name: "SchemaTests", dependencies: ["Schema", "Coding", "Expressions", "Keys", "Values", "TestSupport"],
      swiftSettings: tests),
    .testTarget(
      name: "MVCCTests",
      dependencies: [
        "MVCC", "Batches", "Coding", "Expressions", "Schema", "Storage", "Keys", "Values",
        "TestSupport",
      ],
      swiftSettings: strict),
    .testTarget(
      name: "BackupFilesTests", dependencies: ["BackupFiles", "Keys", "MVCC", "Schema", "TestSupport", "Values"],
      swiftSettings: tests),
    .testTarget(
      name: "TabletTests",
      dependencies: [
        "Tablet", "Coding", "MVCC", "Raft", "Schema", "Storage", "Keys", "Values", "Runtime",
        "WriteAheadLog",
      ],
      swiftSettings: tests),
    .testTarget(
      name: "CatalogTests",
      dependencies: [
        "Catalog", "PlacementRules", "Tablet", "Schema", "Expressions", "Keys", "Values", "TestSupport",
      ],
      swiftSettings: tests),
    .testTarget(
      name: "TransactionsTests",
      dependencies: ["Transactions", "Tablet", "Coding", "Schema", "Keys", "Runtime", "Values"],
      swiftSettings: tests),
    .testTarget(
      name: "SQLTests",
      dependencies: [
        "SQL", "Syntax", "SessionState", "Executor", "Passwords", "Transactions", "Catalog", "Schema", "Expressions",
        "Keys",
        "Values", "Runtime",
        "Coding",
      ],
      exclude: ["Scripts"], swiftSettings: tests),
    .testTarget(
      name: "PostgresWireTests",
      dependencies: [
        "PostgresWire", "Passwords", "Security", "SessionState", "SQL", "Values", "Runtime", nio, nioPosix,
      ],
      swiftSettings: tests),
    .testTarget(
      name: "FormatTests",
      dependencies: [
        "Node", "Transactions", "Catalog", "Tablet", "MVCC", "Schema", "Expressions", "Transport", "WriteAheadLog",
        "Storage", "Raft", "Batches", "Keys", "Runtime", "Values", "Coding", "Histograms", "SessionState", "Server",
        "Plan", "BackupFiles", "Backups", nio,
      ],
      exclude: ["Samples"], swiftSettings: tests),
    .testTarget(
      name: "ServerTests", dependencies: ["Server", "Histograms", "PlacementRules", "Keys", "Runtime"],
      swiftSettings: tests),
    .testTarget(
      name: "SimulationTests",
      dependencies: [
        "Simulation", "Node", "Tablet", "Schema", "Expressions", "Keys", "Values", "Runtime", "Backups", "MVCC",
        "TestSupport", logging,
      ],
      swiftSettings: tests),
    .testTarget(name: "SQLShellTests", dependencies: ["SQLShell", "PostgresClient"], swiftSettings: tests),
    .testTarget(name: "LiveWorkloadsTests", dependencies: ["LiveWorkloads", "Checkers"], swiftSettings: tests),
    .testTarget(
      name: "ClusterTests", dependencies: ["Mutants", "PostgresClient", "LiveWorkloads", "TestSupport"],
      exclude: [
        "terminal.py", "Clients/Statements", "Differential/Scripts", "Fixtures", "Isolation/Scripts",
        "Monitoring/alerts-test.yml",
      ],
      swiftSettings: tests),
    .testTarget(name: "RepositoryTests", swiftSettings: tests),
  ]
)
