import ArgumentParser
import Foundation
import Security
import Tokens
import Values

/// `apus api`: what the API's port needs besides its settings. No command needs a running node.
struct APICommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "api", abstract: "Print the roles and the tokens for the API over HTTP.",
    subcommands: [Setup.self, NewToken.self])

  struct Setup: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Print SQL that creates Supabase's roles, its functions in schema auth, and its publication.",
      discussion: "Pipe it into apus sql. It leaves alone what exists. Only service_role gets privileges on tables.")

    func run() {
      let claims = "nullif(pg_catalog.current_setting('request.jwt.claims', true), '')::jsonb"
      say(
        """
        DO $setup$
        BEGIN
          IF to_regrole('\(TokenSettings.grantee)') IS NULL THEN CREATE ROLE \(TokenSettings.grantee) NOINHERIT; END IF;
          IF to_regrole('anon') IS NULL THEN
            CREATE ROLE anon ROLE \(TokenSettings.grantee);
            ALTER ROLE anon SET statement_timeout = '3s';
          END IF;
          IF to_regrole('authenticated') IS NULL THEN
            CREATE ROLE authenticated ROLE \(TokenSettings.grantee);
            ALTER ROLE authenticated SET statement_timeout = '8s';
          END IF;
          IF to_regrole('service_role') IS NULL THEN
            CREATE ROLE service_role BYPASSRLS ROLE \(TokenSettings.grantee);
          END IF;
          IF to_regnamespace('auth') IS NULL THEN
            CREATE SCHEMA auth;
            GRANT USAGE ON SCHEMA auth TO anon, authenticated, service_role;
            CREATE FUNCTION auth.jwt() RETURNS jsonb LANGUAGE sql STABLE RETURN \(claims);
            CREATE FUNCTION auth.uid() RETURNS uuid LANGUAGE sql STABLE
              RETURN coalesce(nullif(pg_catalog.current_setting('request.jwt.claim.sub', true), ''), auth.jwt() ->> 'sub')::uuid;
            CREATE FUNCTION auth.role() RETURNS text LANGUAGE sql STABLE RETURN auth.jwt() ->> 'role';
            GRANT ALL ON ALL TABLES IN SCHEMA public TO service_role;
            GRANT ALL ON ALL SEQUENCES IN SCHEMA public TO service_role;
            ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT ALL ON TABLES TO service_role;
            ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT ALL ON SEQUENCES TO service_role;
          END IF;
          IF NOT EXISTS (SELECT FROM pg_publication WHERE pubname = 'supabase_realtime') THEN
            CREATE PUBLICATION supabase_realtime;
          END IF;
        END
        $setup$;
        """)
    }
  }

  struct NewToken: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "token", abstract: "Print a token that is signed with a shared secret.")

    @Argument(help: "The role that it names.") var role: String
    @Option(help: "The file with the secret, as in the setting jwt_keys.") var keys: String
    @Option(help: "Further claims, as a JSON object. They replace those of the same names.") var claims = "{}"
    @Option(help: "How long it is valid.") var seconds: UInt32 = 3_600

    func run() throws {
      guard case .object(let given)? = try? JSONValue.parse(claims) else {
        throw ValidationError("--claims must be a JSON object, as '{\"sub\": \"alice\"}'")
      }
      let expiry = Int(Date().timeIntervalSince1970) + Int(seconds)
      let own = [
        JSONValue.Member(name: "role", value: .string(role)),
        JSONValue.Member(name: "exp", value: .number("\(expiry)")),
      ]
      do {
        let all = own.filter { member in !given.contains { $0.name == member.name } } + given
        say(try Token.sign(.object(all), withSecretIn: keys))
      } catch {
        throw CleanExit.failure("error: \(error)")
      }
    }
  }
}
