import Foundation
import PostgresClient
import Synchronization

/// A PostgreSQL 15 of the tests' own, to compare answers with.
enum ReferenceServer {
  struct StartError: Error, CustomStringConvertible { var description: String }

  private static let target = Mutex<PostgresConnection.Target?>(nil)

  /// Where it is; the first call starts it.
  static func running() throws -> PostgresConnection.Target {
    try target.withLock { started in
      if let started { return started }
      let new = try start()
      started = new
      return new
    }
  }

  /// The same for a PostgreSQL 18, which comes from conda-forge.
  static func running18() throws -> PostgresConnection.Target {
    try target18.withLock { started in
      if let started { return started }
      let new = try start(name: "reference-18", programs: home18 + "/bin")
      started = new
      return new
    }
  }

  /// Whether PostgreSQL 18 is there, or `micromamba` to fetch it.
  static var offers18: Bool {
    let path = (ProcessInfo.processInfo.environment["PATH"] ?? "").split(separator: ":")
    return ([home18 + "/bin/initdb"] + path.map { "\($0)/micromamba" }).contains(
      where: FileManager.default.isExecutableFile)
  }

  private static let target18 = Mutex<PostgresConnection.Target?>(nil)
  /// Not in the repository, which the server's user may be unable to read.
  static let home18 = "/tmp/apus-postgresql-18"

  /// A session of the PostgreSQL 15.
  static func connect() throws -> PostgresConnection { try PostgresConnection(try running(), timeoutSeconds: 20) }

  /// The shell that keeps the server stops it when its input ends, which it does with this process, however that ends.
  private static let keeper = """
    set -e
    run=""
    if [ "$(id -u)" = 0 ]; then chown postgres "$1"; run="runuser -u postgres --"; fi
    cd "$1"
    bin=$3
    case $bin in
      *postgresql-18/bin) [ -x $bin/initdb ] || micromamba create -q -y -p "${bin%/bin}" -c conda-forge postgresql=18.6 >&2 ;;
    esac
    $run $bin/initdb -D "$1/data" --no-sync -U apus -A trust -E UTF8 --locale=C.UTF-8 >&2
    printf '%s\\n' wal_level=logical wal_retrieve_retry_interval=200 "$2" >>"$1/data/postgresql.conf"
    $run $bin/pg_ctl -D "$1/data" -l "$1/log" -w -o "-k $1 -c listen_addresses= -c fsync=off -c jit=off" start >&2
    echo ready
    cat >/dev/null
    $run $bin/pg_ctl -D "$1/data" -m immediate stop >&2
    cd /
    rm -rf "$1"
    """

  /// Short, as the path of a socket has 107 characters at most.
  static func directory(of name: String) -> String { "/tmp/apus-\(name)-\(getpid())" }

  /// - Parameter name: tells a further server, with settings of its own, from the common one.
  static func start(
    name: String = "reference", settings: [String] = [], programs: String = "/usr/lib/postgresql/15/bin"
  ) throws -> PostgresConnection.Target {
    let directory = directory(of: name)
    try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
    let process = Process()
    process.executableURL = URL(fileURLWithPath: "/bin/sh")
    process.arguments = ["-c", keeper, "keeper", directory, settings.joined(separator: "\n"), programs]
    let (input, output) = (Pipe(), Pipe())
    process.standardInput = input
    process.standardOutput = output
    process.standardError = FileHandle.nullDevice
    try process.run()
    guard output.fileHandleForReading.availableData == Data("ready\n".utf8) else {
      throw StartError(
        description: "PostgreSQL of \(programs) does not start in \(directory); tools/test installs postgresql-15")
    }
    keptOpen.withLock { $0.append(input) }
    return PostgresConnection.Target(host: directory, port: 5432, user: "apus", database: "postgres")
  }

  private static let keptOpen = Mutex<[Pipe]>([])
}
