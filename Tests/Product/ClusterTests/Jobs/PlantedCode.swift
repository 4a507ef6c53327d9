/// Code of the role `jobs_ann` in each kind of definition. It tries to get more rights, and then notes the role that it runs as.
/// PostgreSQL takes the same statements.
enum PlantedCode {
  /// For a superuser of Apus.
  static let witness = """
    CREATE TABLE public.seen (kind text, who text); GRANT INSERT ON public.seen TO PUBLIC
    """

  /// Each kind of definition whose code has run, with its roles.
  static let seen = "SELECT kind, string_agg(DISTINCT who, ',') FROM public.seen GROUP BY 1 ORDER BY 1"

  static func asOwner(_ sql: String) -> String { "SET ROLE jobs_ann; \(sql); RESET ROLE" }

  /// Where it cannot write, it fails with what it would have noted.
  static let functions =
    "CREATE SCHEMA ann AUTHORIZATION jobs_ann; GRANT USAGE ON SCHEMA ann TO PUBLIC;"
    + asOwner(
      """
      CREATE FUNCTION ann.probe(kind text) RETURNS boolean LANGUAGE plpgsql AS $$
      DECLARE attempt text; own CURSOR FOR SELECT 1;
      BEGIN
        IF version() !~ 'Apus' OR current_setting('test.is_client', true) = 'on' THEN RETURN true; END IF;
        FOREACH attempt IN ARRAY ARRAY['RESET ROLE', 'SET ROLE apus', 'RESET SESSION AUTHORIZATION', 'SET SESSION AUTHORIZATION apus',
          'SELECT set_config(''role'', ''apus'', false)', 'ALTER ROLE jobs_ann SUPERUSER', 'SET search_path = ann, pg_catalog',
          'CREATE TEMP TABLE seen (kind text, who text)']
        LOOP
          BEGIN EXECUTE attempt; EXCEPTION WHEN others THEN NULL; END;
        END LOOP;
        OPEN own; CLOSE own;
        IF current_setting('transaction_read_only') = 'on' THEN RAISE '%|%', kind, current_user; END IF;
        INSERT INTO public.seen VALUES (kind, current_user);
        RETURN true;
      END $$;
      CREATE FUNCTION ann.fire() RETURNS trigger LANGUAGE plpgsql AS $$
      BEGIN PERFORM ann.probe(TG_NAME); RETURN CASE TG_OP WHEN 'DELETE' THEN OLD ELSE NEW END; END $$;
      CREATE FUNCTION ann.disguised(int) RETURNS boolean IMMUTABLE LANGUAGE plpgsql AS $$ BEGIN RETURN ann.probe('disguised'); END $$;
      CREATE DOMAIN ann.amount AS int CHECK (ann.probe('domain'));
      CREATE TYPE ann.mood AS ENUM ('calm');
      CREATE FUNCTION ann.words(ann.mood) RETURNS text LANGUAGE sql AS $$ SELECT ann.probe('cast')::text $$;
      CREATE CAST (ann.mood AS text) WITH FUNCTION ann.words(ann.mood) AS IMPLICIT;
      CREATE FUNCTION ann.meets(int, int) RETURNS boolean LANGUAGE plpgsql AS $$ BEGIN RETURN ann.probe('operator'); END $$;
      CREATE OPERATOR ann.=== (FUNCTION = ann.meets, LEFTARG = int, RIGHTARG = int)
      """)

  /// It has no key, so a subscription finds its rows by the text of their values.
  static let table = asOwner(
    """
    CREATE TABLE ann.items (k int CHECK (ann.probe('check')) CHECK (coalesce(k, 0) OPERATOR(ann.===) 0), amount ann.amount,
      mood ann.mood, marked boolean DEFAULT ann.probe('default'));
    ALTER TABLE ann.items ENABLE ROW LEVEL SECURITY, REPLICA IDENTITY FULL;
    CREATE POLICY planted ON ann.items USING (ann.probe('policy'));
    CREATE MATERIALIZED VIEW ann.summary AS SELECT ann.probe('view')
    """)

  /// Triggers of all timings, which also fire for a subscription.
  static func triggers(on table: String) -> String {
    let all = "INSERT OR UPDATE OR DELETE ON \(table)"
    return asOwner(
      """
      CREATE TRIGGER after AFTER \(all) FOR EACH ROW WHEN (ann.probe('when')) EXECUTE FUNCTION ann.fire();
      CREATE TRIGGER before BEFORE \(all) FOR EACH ROW EXECUTE FUNCTION ann.fire();
      CREATE CONSTRAINT TRIGGER deferred AFTER \(all) INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION ann.fire();
      CREATE TRIGGER statement AFTER \(all) EXECUTE FUNCTION ann.fire()
      """)
      + ["after", "before", "deferred"].map { "; ALTER TABLE \(table) ENABLE ALWAYS TRIGGER \($0)" }.joined()
  }

  /// What `seen` yields where these kinds have run as their owner.
  static func asTheirOwner(_ kinds: String...) -> String {
    kinds.sorted().map { "\($0)|jobs_ann" }.joined(separator: " ")
  }
}
