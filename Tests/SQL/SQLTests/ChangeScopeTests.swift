import CatalogChanges
import Definitions
import Keys
import Schema
import Testing
import Values

/// The changes here are those of an action that has forgotten its check.
@Suite struct ChangeScopeTests {
  private let catalog: CatalogSnapshot
  private let rights: Rights

  init() async throws {
    let admin = try await TestSession()
    let made = await admin.transcript(
      """
      CREATE ROLE tenant; CREATE TABLE own (id int PRIMARY KEY); ALTER TABLE own OWNER TO tenant;
      CREATE TABLE holder (id int PRIMARY KEY REFERENCES own); CREATE VIEW reader AS SELECT * FROM own;
      CREATE TABLE stranger (id int PRIMARY KEY)
      """)
    try #require(!made.contains("ERROR"), "\(made)")
    catalog = admin.plane.catalog
    rights = Rights(try #require(catalog.roleObject(named: "tenant")).id, in: catalog, database: "apus")
  }

  private func object(_ name: String) throws -> TableDescriptor {
    try #require(catalog.relation(schema: "public", name: name))
  }

  private func admits(_ changes: CatalogChange..., checked: [TableID] = []) -> Bool {
    var scope = ChangeScope(from: catalog)
    for id in checked { scope.add(checked: id) }
    return changes.allSatisfy { (try? scope.admit($0, by: rights, in: catalog)) != nil }
  }

  @Test("Another role's object changes only after a check, or as the consequence of a change")
  func definitions() throws {
    let own = CatalogChange.redefine(try object("own"))
    #expect(admits(own))
    #expect(!admits(.redefine(try object("reader"))))
    #expect(admits(own, .redefine(try object("reader"))))
    #expect(admits(own, .alterTable(try object("holder").id, .dropForeignKey("holder_id_fkey"))))
    #expect(!admits(own, .redefine(try object("stranger"))))
    #expect(!admits(own, .dropObjects([try object("stranger").id], cascade: false)))
    #expect(admits(.redefine(try object("stranger")), checked: [try object("stranger").id]))
  }

  @Test("A foreign key gives no right to empty its table")
  func truncation() throws {
    let both = [try object("own").id, try object("holder").id]
    #expect(!admits(.truncate(both)))
    #expect(admits(.truncate(both), checked: both))
  }

  @Test("An ordinary role's definition does not change the cluster")
  func cluster() { #expect(!admits(.balance(isOn: false))) }
}
