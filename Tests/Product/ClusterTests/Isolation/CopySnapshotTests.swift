import PostgresClient
import Testing

extension ClusterTests {
  @Test("A STABLE function in a default reads the snapshot with which COPY has begun")
  func copySnapshot() throws {
    let targets = try IsolationTarget.chosen().inDatabase("copy_snapshot")
    let loader = try PostgresConnection(targets[0])
    let other = try PostgresConnection(targets[targets.count - 1])
    try other.execute(
      """
      DROP TABLE IF EXISTS copied, dial;
      CREATE TABLE dial AS SELECT 0 AS n;
      CREATE OR REPLACE FUNCTION dialled() RETURNS int STABLE LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT n FROM dial); END';
      CREATE TABLE copied (id int PRIMARY KEY, seen int DEFAULT dialled())
      """)
    try loader.send("COPY copied (id) FROM STDIN")
    #expect(try loader.nextResult(timeout: .seconds(30))?.kind == .copyIn)
    try other.execute("UPDATE dial SET n = 1")
    try loader.sendCopy(Array("1\n".utf8))
    try loader.finishCopy()
    while try loader.nextResult(timeout: .seconds(30)) != nil {}
    #expect(try other.execute("SELECT seen FROM copied").rows == [["0"]])
  }
}
