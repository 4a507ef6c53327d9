import Foundation
import Testing

extension ClusterTests {
  @Suite("COPY in dialect 18")
  struct CopyOptionTests {
    @Test("skips and fills in rows as PostgreSQL 18 does", .enabled(if: ReferenceServer.offers18))
    func options() throws {
      let script = """
        PATH=$4/bin:$PATH
        said() {
          psql -Xq "$1" -c 'CREATE DATABASE copied_18' -c 'ALTER DATABASE copied_18 SET apus.postgres_version = 18'
          psql -X "$1 dbname=copied_18" -f "$2" 2>&1
          psql -Xq "$1" -c 'DROP DATABASE copied_18'
        }
        expected=$(said "$1" "$3")
        grep -q '3 rows were skipped' <<< "$expected" && diff <(echo "$expected") <(said "$2" "$3")
        """
      let arguments = [
        "host=\(try ReferenceServer.running18().host) user=apus dbname=postgres",
        "host=127.0.0.1 port=\(try SharedCluster.running().sqlPort) user=apus dbname=apus",
        SharedCluster.repository.appending(path: "Tests/Product/ClusterTests/Fixtures/dump/copy-18.sql").path,
        ReferenceServer.home18,
      ]
      let done = try Program.run("/bin/bash", ["-c", script, "copy"] + arguments)
      #expect(done.status == 0, "\(done.text)")
    }
  }
}
