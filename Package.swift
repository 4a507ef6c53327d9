// swift-tools-version: 6.2
import PackageDescription

/// Set by `tools/package`: all modules are fully optimized, and the program has no mutants.
let isForPackage = Context.environment["APUS_PACKAGE"] == "1"

/// Settings of every Swift target: language mode 6, an async call stays on its loop, warnings are errors.
let common: [SwiftSetting] =
  [
    .swiftLanguageMode(.v6),
    .enableUpcomingFeature("NonisolatedNonsendingByDefault"),
    .enableUpcomingFeature("ExistentialAny"),
    .treatAllWarnings(as: .error),
    // Otherwise the program copies and destroys large values through their types' metadata, which takes more instructions.
    .unsafeFlags(["-Xfrontend", "-disable-type-layout"], .when(configuration: .release)),
  ] + (isForPackage ? [.define("PACKAGE")] : [])

/// In release, exclusive access is not checked at run time, which takes some 5 % of a transaction's CPU; a debug build has it.
/// `-enable-cmo-everything` is off: it spares only 3 % of the instructions, doubles the time of the build, and yields duplicate symbols.
let strict: [SwiftSetting] =
  common + [.unsafeFlags(["-enforce-exclusivity=unchecked"], .when(configuration: .release))]

/// Settings that shorten the optimized build, unless it is for a package.
func lessOptimized(_ flags: String...) -> [SwiftSetting] {
  isForPackage ? strict : strict + [.unsafeFlags(flags, .when(configuration: .release))]
}

/// For modules that no read or write of rows waits for, and for tests whose time goes into what they test. They are built in a quarter of
/// the time, by one job that emits the helper functions of all their files once.
let cold = lessOptimized(
  "-Onone", "-no-emit-module-separately-wmo", "-Xfrontend", "-enable-single-module-llvm-emission")

/// For modules that loop over rows or plan queries, and that a statement with a kept plan does not run. They inline less. Turning
/// the specializer off would gain more, but Swift 6.3.1 then crashes on some asynchronous functions. With LLVM's quick instruction
/// selection it makes code that crashes.
let compact = lessOptimized("-Osize")

/// For modules that must not use what their dependencies depend on: a file sees only the members of the modules that it imports.
let sealed = strict + [.enableUpcomingFeature("MemberImportVisibility")]

/// Settings of targets that hold raw pointers: each use of one must say `unsafe`, and exclusive access is always checked.
let strictMemory: [SwiftSetting] =
  common + [
    .strictMemorySafety(),
    // This form wins over the flag of `tools/build`.
    .unsafeFlags(["-Xfrontend", "-enforce-exclusivity=checked"]),
    .enableExperimentalFeature("Lifetimes"),
  ]

/// Links Swift's runtime into the program: a statement then takes a tenth less CPU, as it calls the runtime thousands of times.
/// SwiftPM has a flag for this and no setting, so the list names what Foundation's archives need. A debug build links sooner without it.
let staticRuntime: [LinkerSetting] =
  [.unsafeFlags(["-static-stdlib"], .when(configuration: .release))]
  + [
    "CoreFoundation", "FoundationEssentials", "FoundationInternationalization", "_FoundationICU", "_FoundationCShims",
    "_FoundationCollections", "_CFXMLInterface", "xml2", "swiftSynchronization",
  ].map { .linkedLibrary($0, .when(configuration: .release)) }

/// Aligns the program's code so that a node can map it with huge pages (`HugePage`).
let hugePages: LinkerSetting = .unsafeFlags(["-Xlinker", "-z", "-Xlinker", "max-page-size=2097152"])

/// Another `malloc` than the C library's: measured, a point read takes a quarter less CPU, a transaction a tenth.
let allocator: LinkerSetting = .linkedLibrary("tcmalloc_minimal")

let nio: Target.Dependency = .product(name: "NIOCore", package: "swift-nio")
let nioPosix: Target.Dependency = .product(name: "NIOPosix", package: "swift-nio")
let nioHTTP: Target.Dependency = .product(name: "NIOHTTP1", package: "swift-nio")
let nioWebSocket: Target.Dependency = .product(name: "NIOWebSocket", package: "swift-nio")
let logging: Target.Dependency = .product(name: "Logging", package: "swift-log")
let deque: Target.Dependency = .product(name: "DequeModule", package: "swift-collections")
let heap: Target.Dependency = .product(name: "HeapModule", package: "swift-collections")
let yams: Target.Dependency = .product(name: "Yams", package: "Yams")
let argumentParser: Target.Dependency = .product(name: "ArgumentParser", package: "swift-argument-parser")

/// The module in `Sources/PATH`, named after its folder.
func module(
  _ path: String, _ dependencies: [Target.Dependency] = [], exclude: [String] = [], settings: [SwiftSetting] = strict
) -> Target {
  .target(
    name: name(in: path), dependencies: dependencies, path: "Sources/\(path)", exclude: exclude, swiftSettings: settings
  )
}

/// The tests in `Tests/PATH`, named after their folder.
func suite(
  _ path: String, _ dependencies: [Target.Dependency] = [], exclude: [String] = [], settings: [SwiftSetting] = cold
) -> Target {
  .testTarget(
    name: name(in: path), dependencies: dependencies, path: "Tests/\(path)", exclude: exclude, swiftSettings: settings)
}

/// A C library of the system, with the Debian package that has its headers.
func library(_ name: String, pkgConfig: String? = nil, package: String) -> Target {
  .systemLibrary(name: name, path: "Sources/Base/C/\(name)", pkgConfig: pkgConfig, providers: [.apt([package])])
}

func name(in path: String) -> String { String(path.reversed().prefix { $0 != "/" }.reversed()) }

// A module imports only modules that are listed before it. `Tests/Product/RepositoryTests` holds the sources to that.
let libraries: [Target] = [
  library("CRocksDB", package: "librocksdb-dev"),
  library("CPGQuery", package: "libpg-query-dev"),
  library("CEditLine", pkgConfig: "libedit", package: "libedit-dev"),
  library("CXXHash", pkgConfig: "libxxhash", package: "libxxhash-dev"),
  library("CStemmer", package: "libstemmer-dev"),
  library("CISAL", pkgConfig: "libisal", package: "libisal-dev"),
  library("CLibPQ", pkgConfig: "libpq", package: "libpq-dev"),
  library("COpenSSL", pkgConfig: "libcrypto", package: "libssl-dev"),
  library("CLibSSL", pkgConfig: "libssl", package: "libssl-dev"),
  library("CCrypt", pkgConfig: "libxcrypt", package: "libcrypt-dev"),
  library("CZstd", pkgConfig: "libzstd", package: "libzstd-dev"),
  library("CZlib", package: "zlib1g-dev"),
  .systemLibrary(name: "CFloatText", path: "Sources/Base/C/CFloatText"),
  library("CCurl", pkgConfig: "libcurl", package: "libcurl4-openssl-dev"),
  // RocksDB is linked statically: as a shared library it pays for each inner call and thread-local counter, a fifth of a scan.
  .target(
    name: "CRocksDBFiles", path: "Sources/Base/C/CRocksDBFiles",
    linkerSettings: [
      .linkedLibrary(":librocksdb.a"), .linkedLibrary("snappy"), .linkedLibrary("lz4"), .linkedLibrary("zstd"),
      .linkedLibrary("bz2"), .linkedLibrary("z"), .linkedLibrary("crypto"),
    ]),
  .target(
    name: "CICU", path: "Sources/Base/C/CICU", linkerSettings: [.linkedLibrary("icui18n"), .linkedLibrary("icuuc")]),
  // Lua and its two libraries are linked statically, so the package depends on none of them. `string_table.c` replaces a function of Lua.
  .target(
    name: "CLua", path: "Sources/Base/C/CLua",
    linkerSettings: [":liblua5.1-cjson.a", ":liblua5.1-bitop.a", ":liblua5.1.a"].map { .linkedLibrary($0) }
      + [.unsafeFlags(["-Xlinker", "--wrap=luaS_newlstr"])]),
  // Optimized in a debug build, too: tests train indexes.
  .target(name: "CVectors", path: "Sources/Base/C/CVectors", cSettings: [.unsafeFlags(["-O3", "-fno-math-errno"])]),
  .target(
    name: "CMaps", path: "Sources/Base/C/CMaps", linkerSettings: [.linkedLibrary("geos_c"), .linkedLibrary("proj")]),
  // Every allocation passes through it, so it is optimized in a debug build, too.
  .target(
    name: "CHeap", path: "Sources/Base/C/CHeap", cSettings: [.unsafeFlags(["-O2", "-fno-builtin", "-fno-plt"])],
    linkerSettings: [allocator]),
  .target(name: "CTasks", path: "Sources/Base/C/CTasks"),
  .target(name: "CCatalogData", path: "Sources/Base/C/CCatalogData", exclude: ["tables"]),
  .target(name: "CConsoleFiles", path: "Sources/Base/C/CConsoleFiles"),
  // Only the module `apus` imports it, so a new commit compiles no other one again.
  .target(
    name: "CCommit", path: "Sources/Base/C/CCommit",
    cSettings: [.define("APUS_COMMIT", to: "\"\(Context.environment["APUS_COMMIT"] ?? "")\"")]),
]

let modules: [Target] = [
  // Base: bytes, values, keys, time and tasks, cryptography.
  module("Base/Coding"),
  module("Base/Encodings"),
  module("Base/Mutants"),
  module("Base/Values", ["CCatalogData", "CHeap", "CICU", "Coding"]),
  module("Base/Keys", ["CXXHash", "Coding", "Values"]),
  module("Base/Batches", ["Coding", "Values"]),
  module("Base/Histograms", ["Coding"]),
  module("Base/Runtime", ["CHeap", "CTasks", "Mutants", nio, nioPosix, logging, deque, heap]),
  module("Base/Scheduling", ["Runtime", deque]),
  module("Base/Traces"),
  module("Base/Crypto", ["COpenSSL"]),
  module("Base/Security", ["CLibSSL", "Encodings", "Crypto", "Runtime", nio, logging]),
  module("Base/HTTPClient", ["CCurl"], settings: cold),
  module("Base/Tokens", ["CLibSSL", "HTTPClient", "Crypto", "Runtime", "Security", "Values"], settings: compact),

  // Model: expressions, and the descriptions of tables and placement that all layers share.
  module("Model/PlacementRules", ["Keys", "Values"], settings: compact),
  module("Model/Expressions", ["Batches", "CHeap", "Coding", "Encodings", "Mutants", "Values"]),
  module("Model/Schema", ["Batches", "Coding", "Expressions", "Keys", "PlacementRules", "Values"]),
  module(
    "Model/CatalogChanges", ["Coding", "Expressions", "Keys", "PlacementRules", "Schema", "Values"], settings: cold),
  module("Model/Operations", ["Batches", "CatalogChanges", "Coding", "Expressions", "Keys", "Schema", "Values"]),
  module("Model/SessionRegistry", ["Coding", "Histograms", "Keys", "Operations", "Schema", "Values"]),
  module("Model/VectorIndex", ["Batches", "CVectors", "Coding", "Expressions", "Keys", "Schema", "Values"]),

  // KeyValue: replicated tablets, the map of them, and transactions across them.
  module("KeyValue/Raft", ["Coding", "Mutants", deque]),
  module(
    "KeyValue/Storage", ["CHeap", "CRocksDB", "CRocksDBFiles", "CXXHash", "Coding", "Keys", "Mutants"],
    settings: strictMemory),
  module("KeyValue/WriteAheadLog", ["CISAL", "Coding", "Runtime", deque, logging]),
  module(
    "KeyValue/Transport",
    ["CISAL", "Coding", "Keys", "Mutants", "Runtime", "Scheduling", "Traces", nio, deque, logging]),
  module(
    "KeyValue/MVCC",
    ["Batches", "CXXHash", "Coding", "Keys", "Operations", "Schema", "Storage", "Values", deque], settings: sealed),
  module(
    "KeyValue/Tablet",
    [
      "Batches", "CatalogChanges", "Coding", "Histograms", "Keys", "MVCC", "Mutants", "Operations", "PlacementRules",
      "Raft", "Runtime", "Schema", "Storage", "Traces", "Transport", "Values", "WriteAheadLog", nio, deque, logging,
    ], settings: sealed),
  module(
    "KeyValue/Catalog",
    [
      "CatalogChanges", "Coding", "Keys", "MVCC", "Mutants", "Operations", "PlacementRules", "Runtime", "Schema",
      "Storage", "Tablet", "Transport", "Values", "WriteAheadLog", nio, logging,
    ], settings: compact),
  module(
    "KeyValue/Transactions",
    [
      "Batches", "Catalog", "CatalogChanges", "Coding", "Histograms", "Keys", "MVCC", "Mutants", "Operations",
      "Runtime", "Scheduling", "Schema", "Tablet", "Traces", "Transport", "Values", nio, deque, logging,
    ], settings: sealed),
  module(
    "KeyValue/Pushdown",
    ["Batches", "Coding", "Expressions", "Keys", "MVCC", "Operations", "Schema", "Storage", "Tablet", "Values"]),
  module(
    "KeyValue/Encryption",
    ["COpenSSL", "Coding", "Encodings", "Crypto", "Runtime", "Security", "Storage", "WriteAheadLog", logging],
    settings: compact),
  module("KeyValue/KeyValueLayer", ["Expressions", "Keys", "Operations", "Schema", "Values"]),

  // SQL: from the text of a statement to its rows.
  module("SQL/Syntax", ["CPGQuery", "Coding", "Expressions", "Mutants", "Schema", "Values"], settings: compact),
  module(
    "SQL/SessionState",
    [
      "CatalogChanges", "Coding", "Encodings", "Expressions", "Keys", "Mutants", "Operations", "Schema",
      "SessionRegistry", "Syntax", "Traces", "Values",
    ]),
  module(
    "SQL/Plan",
    ["Coding", "Expressions", "Keys", "Operations", "Schema", "SessionRegistry", "SessionState", "Syntax", "Values"]),
  module(
    "SQL/Binder",
    [
      "Batches", "Coding", "Expressions", "Keys", "Mutants", "Operations", "PlacementRules", "Plan", "Schema",
      "SessionState", "Syntax", "Values",
    ], settings: compact),
  module(
    "SQL/Optimizer", ["Coding", "Expressions", "Keys", "Plan", "Schema", "SessionState", "Syntax", "Values"],
    settings: compact),
  module(
    "SQL/Executor",
    [
      "Batches", "COpenSSL", "CatalogChanges", "Coding", "Expressions", "KeyValueLayer", "Keys", "MVCC", "Mutants",
      "Operations", "PlacementRules", "Plan", "Runtime", "Schema", "SessionRegistry", "SessionState", "Values",
    ], settings: sealed),
  module("SQL/Spatial", ["CMaps", "Coding", "Expressions", "Schema", "Values"], settings: compact),
  module(
    "SQL/Functions",
    [
      "CCrypt", "CICU", "CLibSSL", "COpenSSL", "CStemmer", "CVectors", "CZlib", "Coding", "Encodings", "Executor",
      "Expressions", "Mutants", "Plan", "Spatial", "Values",
    ]),
  module(
    "SQL/Explain",
    ["Binder", "Executor", "Expressions", "Keys", "Operations", "Plan", "Schema", "SessionState", "Values"],
    settings: cold),
  module(
    "SQL/SystemCatalog",
    [
      "Binder", "Coding", "Encodings", "Expressions", "Histograms", "Keys", "Operations", "PlacementRules", "Plan",
      "Schema", "SessionRegistry", "SessionState", "Syntax", "Values", "VectorIndex",
    ], settings: cold),
  module(
    "SQL/Definitions",
    [
      "Batches", "Binder", "CatalogChanges", "Coding", "Executor", "Expressions", "KeyValueLayer", "Keys", "MVCC",
      "Mutants", "Operations", "Crypto", "PlacementRules", "Plan", "Runtime", "Schema", "SessionRegistry",
      "SessionState", "Syntax", "SystemCatalog", "Values", "VectorIndex",
    ], settings: cold),
  module("SQL/Routing", ["Plan", "Schema"]),
  module(
    "SQL/Sessions",
    [
      "Binder", "CatalogChanges", "Coding", "Definitions", "Encodings", "Executor", "Explain", "Expressions",
      "KeyValueLayer", "Keys", "MVCC", "Mutants", "Operations", "Optimizer", "Plan", "Routing", "Runtime", "Scheduling",
      "Schema", "SessionRegistry", "SessionState", "Syntax", "SystemCatalog", "Traces", "Values",
    ]),

  // Cluster: a node without its fronts, backups, and streams of changes.
  module(
    "Cluster/Migrations", ["Keys", "Runtime", "Schema", "Transactions", "Transport", "Values", logging],
    settings: cold),
  module(
    "Cluster/Node",
    [
      "Catalog", "Coding", "Encryption", "Keys", "Migrations", "Mutants", "Operations", "PlacementRules", "Pushdown",
      "Raft",
      "Runtime", "Scheduling", "Schema", "Storage", "Tablet", "Transactions", "Transport", "Values", "WriteAheadLog",
      logging,
    ], settings: compact),
  module("Cluster/S3Client", ["COpenSSL", "Encodings", "HTTPClient", "Crypto"], settings: cold),
  module(
    "Cluster/BackupFiles",
    ["COpenSSL", "CZstd", "Coding", "Keys", "MVCC", "Crypto", "Runtime", "S3Client", "Schema", "Values"]),
  module(
    "Cluster/Backups",
    [
      "BackupFiles", "Catalog", "CatalogChanges", "Coding", "Keys", "MVCC", "Node", "Operations", "PlacementRules",
      "Runtime", "Scheduling", "Schema", "SessionRegistry", "Storage", "Tablet", "Transactions", "Transport", "Values",
      "WriteAheadLog", logging,
    ], settings: compact),
  module(
    "Cluster/Standby",
    [
      "BackupFiles", "Backups", "Catalog", "CatalogChanges", "Coding", "KeyValueLayer", "Keys", "MVCC", "Mutants",
      "Node", "Operations", "PlacementRules", "Runtime", "Schema", "SessionState", "SystemCatalog", "Tablet",
      "Transactions",
      "Transport", "Values", logging,
    ], settings: compact),
  module(
    "Cluster/Changes",
    [
      "Binder", "Catalog", "CatalogChanges", "Coding", "Encodings", "Executor", "Expressions", "Keys", "MVCC", "Node",
      "Operations", "PlacementRules", "Plan", "Runtime", "Sessions", "Schema", "SessionRegistry", "SessionState",
      "SystemCatalog", "Tablet", "Transactions", "Values", logging,
    ], settings: compact),
  module(
    "Cluster/Upkeep",
    [
      "Keys", "Node", "Runtime", "Sessions", "Schema", "SessionRegistry", "SessionState", "Tablet", "Transactions",
      "Values",
    ],
    settings: cold),
  module(
    "Cluster/Cron",
    [
      "Keys", "Node", "Operations", "Runtime", "Sessions", "Schema", "SessionRegistry", "SessionState", "Transactions",
      "Upkeep", "Values",
    ],
    settings: cold),
  module(
    "Cluster/RowExpiry",
    [
      "Keys", "Node", "Runtime", "Sessions", "Scheduling", "Schema", "SessionRegistry", "SessionState", "Transactions",
      "Upkeep", "Values",
    ],
    settings: cold),

  // Fronts: the PostgreSQL and Redis protocols with their clients, and the API over HTTP.
  module(
    "Fronts/PostgresWire",
    [
      "Encodings", "Mutants", "Operations", "Crypto", "Runtime", "Sessions", "Schema", "Security", "SessionRegistry",
      "SessionState", "Tokens", "Values", nio, nioPosix, logging,
    ]),
  module(
    "Fronts/RestQueries",
    ["Binder", "Encodings", "Expressions", "Keys", "Schema", "SessionState", "SystemCatalog", "Values"],
    settings: compact),
  module(
    "Fronts/WebAPI",
    [
      "Binder", "Changes", "Executor", "Expressions", "Keys", "Node", "Operations", "PostgresWire", "RestQueries",
      "Runtime", "Sessions", "Schema", "Security", "SessionRegistry", "SessionState", "Tokens", "Transactions",
      "Values",
      nio, nioHTTP, nioWebSocket, deque,
    ], settings: compact),
  module("Fronts/RedisFiles", settings: compact),
  module(
    "Fronts/RedisServer",
    [
      "CFloatText", "CLua", "COpenSSL", "CXXHash", "Coding", "Expressions", "KeyValueLayer", "Keys", "MVCC", "Node",
      "Operations", "Crypto", "RedisFiles", "Runtime", "Scheduling", "Schema", "Security", "SessionRegistry",
      "Tablet", "Traces", "Transactions", "Transport", "Values", nio, nioPosix, deque, heap,
    ]),
  module("Fronts/RedisClient", ["Security", nio], settings: cold),
  module(
    "Fronts/RedisImport", ["Crypto", "RedisClient", "RedisFiles", "RedisServer", "Security", nio], settings: cold),
  module("Fronts/PostgresClient", ["CLibPQ", "Encodings"]),
  module("Fronts/SQLShell", ["CEditLine", "Encodings", "Mutants", "PostgresClient"], settings: compact),
  module(
    "Fronts/Subscriptions",
    [
      "Keys", "Node", "Operations", "PostgresClient", "PostgresWire", "Runtime", "Sessions", "Schema",
      "SessionRegistry",
      "SessionState", "Tablet", "Transactions", "Values", logging,
    ], settings: compact),

  // Process: settings, sockets and HTTP pages around a node.
  module("Process/TraceExport", ["Coding", "HTTPClient", "Runtime", "Traces", logging]),
  module(
    "Process/Console",
    ["CConsoleFiles", "Keys", "Operations", "Runtime", "Sessions", "Schema", "SessionState", "Syntax", "Values"],
    exclude: ["Web"], settings: cold),
  module(
    "Process/Server",
    [
      "BackupFiles", "Backups", "Catalog", "CatalogChanges", "Changes", "Coding", "Console", "Cron", "Encryption",
      "Executor", "Histograms", "Keys", "Mutants", "Node", "Operations", "Crypto", "PlacementRules", "PostgresWire",
      "RedisServer", "RowExpiry", "Runtime", "Sessions", "Scheduling", "Schema", "Security", "SessionRegistry",
      "SessionState",
      "Standby", "Storage", "Subscriptions", "Tablet", "Tokens", "TraceExport", "Traces", "Transactions", "Transport",
      "Upkeep", "Values", "WebAPI", "WriteAheadLog", nio, nioPosix, nioHTTP, logging, yams,
    ], settings: cold),
  module(
    "Process/Operator",
    [
      "Encryption", "HTTPClient", "Keys", "Crypto", "PlacementRules", "PostgresClient", "Runtime", "Security",
      "Values",
    ],
    settings: cold),

  // Verification: simulated clusters, and workloads that check real ones.
  module("Verification/Checkers", ["Coding"], settings: compact),
  module(
    "Verification/Simulation",
    [
      "BackupFiles", "Backups", "Catalog", "CatalogChanges", "Changes", "Checkers", "Coding", "Cron", "RowExpiry",
      "Upkeep", "Executor", "Keys",
      "Node", "Operations", "Raft", "RedisServer", "Runtime", "Sessions", "Scheduling", "Schema", "SessionState",
      "Standby",
      "Storage",
      "Tablet", "Traces", "Transactions", "Transport", "Values", "WriteAheadLog", deque, heap, logging,
    ], settings: compact),
  module(
    "Verification/UserScripts", ["Node", "Runtime", "Sessions", "SQLShell", "Simulation", "CatalogChanges", "Values"],
    settings: cold),
  module(
    "Verification/LiveWorkloads", ["Checkers", "Encodings", "HTTPClient", "PostgresClient", "RedisClient", yams],
    settings: cold),

  .executableTarget(
    name: "apus",
    dependencies: [
      "BackupFiles", "Backups", "CCommit", "Encodings", "Encryption", "Functions", "HTTPClient", "LiveWorkloads",
      "Mutants", "Node", "Operations", "Operator", "PostgresClient", "RedisClient", "RedisImport", "S3Client",
      "SQLShell", "Schema", "Security", "Server", "SessionState", "Simulation", "Spatial", "Standby", "Subscriptions",
      "Tokens", "UserScripts", "Values", logging, argumentParser,
    ],
    swiftSettings: cold,
    linkerSettings: [allocator, hugePages] + staticRuntime),
]

let suites: [Target] = [
  .target(name: "TestSupport", path: "Tests/TestSupport", swiftSettings: strict, linkerSettings: [allocator]),
  suite("Base/CodingTests", ["Coding"]),
  suite("Base/ValuesTests", ["Coding", "Values"]),
  suite("Base/KeysTests", ["Keys", "TestSupport", "Values"], settings: strict),
  suite("Base/RuntimeTests", ["Runtime"]),
  suite("Base/SchedulingTests", ["Runtime", "Scheduling"]),
  suite("Base/TracesTests", ["Traces"]),
  suite("Base/SecurityTests", ["Crypto", "Runtime", "Security", "TestSupport", nio]),
  suite("Base/TokensTests", ["Runtime", "Security", "TestSupport", "Tokens", "Values"]),
  suite("Model/PlacementRulesTests", ["Keys", "PlacementRules", "TestSupport", "Values"], settings: strict),
  suite("Model/ExpressionsTests", ["Batches", "CHeap", "Coding", "Expressions", "Functions", "TestSupport", "Values"]),
  suite(
    "Model/SchemaTests",
    ["CatalogChanges", "Coding", "Expressions", "Keys", "Operations", "Schema", "TestSupport", "Values"]),
  suite("KeyValue/RaftTests", ["Raft", "TestSupport"], exclude: ["Scripts"], settings: strict),
  suite("KeyValue/StorageTests", ["Keys", "Storage", "TestSupport"]),
  suite("KeyValue/WriteAheadLogTests", ["Runtime", "WriteAheadLog"]),
  suite("KeyValue/EncryptionTests", ["Encryption", "Keys", "Runtime", "Storage", "WriteAheadLog"]),
  suite("KeyValue/TransportTests", ["Coding", "Keys", "Runtime", "Transport"]),
  suite(
    "KeyValue/MVCCTests",
    [
      "Batches", "Coding", "Expressions", "Keys", "MVCC", "Operations", "Pushdown", "Schema", "Storage", "Tablet",
      "TestSupport", "Values",
    ],
    settings: strict
  ),
  suite(
    "KeyValue/TabletTests",
    [
      "Coding", "Keys", "MVCC", "Operations", "Pushdown", "Raft", "Runtime", "Schema", "Storage", "Tablet", "Values",
      "WriteAheadLog",
    ]),
  suite(
    "KeyValue/CatalogTests",
    [
      "Catalog", "CatalogChanges", "Expressions", "Keys", "MVCC", "PlacementRules", "Schema", "Tablet", "TestSupport",
      "Values",
    ]),
  suite(
    "KeyValue/TransactionsTests",
    ["Coding", "Keys", "Operations", "Runtime", "Schema", "Tablet", "Transactions", "Values"]),
  suite(
    "Cluster/BackupFilesTests",
    ["BackupFiles", "Keys", "MVCC", "Runtime", "S3Client", "Schema", "TestSupport", "Values"]),
  suite("SQL/SyntaxTests", ["CPGQuery", "Syntax", "Values"], exclude: ["Trees"]),
  suite("SQL/SpatialTests", ["Expressions", "Schema", "Spatial", "TestSupport", "Values"], exclude: ["stored.txt"]),
  suite("SQL/RoutingTests", ["Plan", "Routing", "Schema"]),
  suite(
    "SQL/SQLTests",
    [
      "Binder", "Catalog", "CatalogChanges", "Coding", "Executor", "Expressions", "KeyValueLayer", "Keys", "Operations",
      "Optimizer", "Crypto", "Plan", "Runtime", "Sessions", "Schema", "SessionRegistry", "SessionState", "Syntax",
      "TestSupport", "Transactions", "Values",
    ], exclude: ["Rules", "Scripts"]),
  suite(
    "Fronts/PostgresWireTests",
    [
      "Crypto", "PostgresWire", "Runtime", "Sessions", "Security", "SessionRegistry", "SessionState", "Values", nio,
      nioPosix,
    ]),
  suite("Fronts/RestQueriesTests", ["Keys", "RestQueries", "Schema", "SessionState", "TestSupport", "Values"]),
  suite("Fronts/RedisFilesTests", ["RedisFiles", "TestSupport"], exclude: ["Samples"]),
  suite("Fronts/RedisServerTests", ["CLua", "RedisServer", "Tablet", "TestSupport", nio]),
  suite("Fronts/SQLShellTests", ["PostgresClient", "SQLShell"]),
  suite("Fronts/SubscriptionsTests", ["Keys", "Schema", "Subscriptions", "TestSupport", "Values"]),
  suite(
    "Process/ServerTests",
    ["Histograms", "Keys", "PlacementRules", "Runtime", "Server", "SessionRegistry", "SessionState"]),
  suite("Process/OperatorTests", ["Operator", "Crypto", "PlacementRules", "TestSupport"]),
  suite("Verification/CheckersTests", ["Checkers", "TestSupport"], settings: strict),
  suite(
    "Verification/SimulationTests",
    [
      "BackupFiles", "Backups", "Coding", "Executor", "Expressions", "KeyValueLayer", "Keys", "MVCC", "Node",
      "Operations", "RedisServer", "Runtime", "Scheduling", "Schema", "SessionRegistry", "SessionState", "Simulation",
      "Tablet", "TestSupport", "Traces", "Transport", "Values", logging,
    ]),
  suite("Verification/UserScriptsTests", ["Simulation", "UserScripts"]),
  suite("Verification/LiveWorkloadsTests", ["Checkers", "LiveWorkloads"]),
  suite(
    "Product/ClusterTests", ["Coding", "LiveWorkloads", "Mutants", "PostgresClient", "RedisClient", "TestSupport"],
    exclude: [
      "terminal.py", "Clients/Statements", "Differential/Scripts", "Fixtures", "Isolation/Scripts",
      "Monitoring/alerts-test.yml", "Redis/Transcripts",
    ]),
  suite(
    "Product/FormatTests",
    [
      "BackupFiles", "Backups", "Batches", "Catalog", "CatalogChanges", "Coding", "Definitions", "Encryption",
      "Executor", "Expressions", "Histograms", "Keys", "MVCC", "Node", "Operations", "Plan", "Raft", "RedisFiles",
      "RedisServer", "Runtime", "Sessions", "Schema", "Server", "SessionRegistry", "SessionState", "Storage", "Tablet",
      "Traces", "Transactions", "Transport", "Values", "VectorIndex", "WriteAheadLog", nio,
    ], exclude: ["Samples"]),
  suite("Product/RepositoryTests"),
]

let package = Package(
  name: "apus",
  products: [.executable(name: "apus", targets: ["apus"])],
  dependencies: [
    .package(url: "https://github.com/apple/swift-nio", .upToNextMinor(from: "2.101.2")),
    .package(url: "https://github.com/apple/swift-log", .upToNextMinor(from: "1.16.2")),
    .package(url: "https://github.com/apple/swift-collections", .upToNextMinor(from: "1.6.0")),
    .package(url: "https://github.com/apple/swift-argument-parser", .upToNextMinor(from: "1.8.2")),
    .package(url: "https://github.com/jpsim/Yams", .upToNextMinor(from: "6.2.2")),
  ],
  targets: libraries + modules + suites
)
