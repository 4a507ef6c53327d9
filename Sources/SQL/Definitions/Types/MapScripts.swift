import Values

/// What `CREATE EXTENSION` runs for `postgis` and `earthdistance`. `Extension.members` lists what it makes. Each schema comes quoted.
enum MapScripts {
  static func postgis(in own: String) -> String {
    """
    CREATE TABLE \(own).spatial_ref_sys (
      srid integer CHECK (srid > 0 AND srid <= 998999), auth_name varchar(256), auth_srid integer, srtext varchar(2048),
      proj4text varchar(2048), PRIMARY KEY (srid ASC),
      CONSTRAINT built_in_systems_cannot_be_redefined CHECK (NOT \(own).apus_has_reference_system(srid) OR \(keepsAuthority)));
    INSERT INTO \(own).spatial_ref_sys SELECT * FROM \(own).apus_reference_systems();

    CREATE VIEW \(own).geometry_columns AS
    SELECT current_database()::varchar(256) AS f_table_catalog, n.nspname AS f_table_schema, c.relname AS f_table_name,
      a.attname AS f_geometry_column,
      coalesce(\(own).postgis_typmod_dims(a.atttypmod), \(checked("st_ndims", #"(\d+)"#))::integer, 2) AS coord_dimension,
      coalesce(nullif(\(own).postgis_typmod_srid(a.atttypmod), 0), \(checked("st_srid", #"(\d+)"#))::integer, 0) AS srid,
      replace(replace(coalesce(nullif(upper(\(own).postgis_typmod_type(a.atttypmod)), 'GEOMETRY'),
        \(checked("geometrytype", #"''(\w+)"#)), 'GEOMETRY'), 'ZM', ''), 'Z', '')::varchar(30) AS type
    \(columns(ofType: "geometry"));

    CREATE VIEW \(own).geography_columns AS
    SELECT current_database() AS f_table_catalog, n.nspname AS f_table_schema, c.relname AS f_table_name,
      a.attname AS f_geography_column, \(own).postgis_typmod_dims(a.atttypmod) AS coord_dimension,
      \(own).postgis_typmod_srid(a.atttypmod) AS srid, \(own).postgis_typmod_type(a.atttypmod) AS type
    \(columns(ofType: "geography"));
    GRANT SELECT ON \(own).spatial_ref_sys, \(own).geometry_columns, \(own).geography_columns TO public;
    \(functions(in: own))
    """
  }

  /// PostGIS takes a system from PROJ's database for as long as its row names an authority there, whatever the row's texts say.
  /// So only a change of these two columns could make it transform otherwise than Apus does.
  private static let keepsAuthority =
    "(auth_srid = srid AND upper(auth_name) IN ('EPSG', 'ESRI') OR (srid, auth_name) = (900913, 'spatialreferencing.org')) IS TRUE"

  private static func columns(ofType name: String) -> String {
    """
    FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid JOIN pg_namespace n ON n.oid = c.relnamespace
    JOIN pg_type t ON t.oid = a.atttypid
    WHERE t.typname = '\(name)' AND NOT a.attisdropped AND c.relkind IN ('r', 'v', 'm', 'f', 'p')
      AND NOT pg_is_other_temp_schema(c.relnamespace) AND has_table_privilege(c.oid, 'SELECT')
    """
  }

  /// What a check of the column says that a function of it equals. Schemas from before type modifiers have such checks.
  private static func checked(_ function: String, _ pattern: String) -> String {
    #"""
    (SELECT max(substring(pg_get_constraintdef(k.oid) FROM '\#(function)\([^()]+\) = \#(pattern)')) FROM pg_constraint k
      WHERE k.conrelid = c.oid AND k.contype = 'c' AND k.conkey = ARRAY[a.attnum])
    """#
  }

  private static func body(_ text: String) -> String { "AS " + SQLText.dollarQuoted(text, tag: "body") }

  /// Those that read the catalog or change tables.
  private static func functions(in own: String) -> String {
    let table = "concat(quote_ident(nullif(schema_name, '')) || '.', quote_ident(table_name))::regclass"
    let shown =
      "(SELECT nspname || '.' || relname FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE c.oid = target)"
    let geometry = SQLText.dollarQuoted("\(own).geometry", tag: "n")
    let rest = "new_type varchar, new_dim integer, use_typmod boolean DEFAULT true) RETURNS text STRICT"
    let names = "table_name varchar, column_name varchar"
    let find = """
      DECLARE found_srid integer := (SELECT srid FROM \(own).geometry_columns
        WHERE (f_table_schema = $1 OR $1 = '') AND f_table_name = $2 AND f_geometry_column = $3 LIMIT 1);
      BEGIN
        IF found_srid IS NULL THEN RAISE 'find_srid() - could not find the corresponding SRID'; END IF;
        RETURN found_srid;
      END
      """
    let add = """
      DECLARE target regclass := \(table); new_srid integer := greatest(new_srid_in, 0);
        kind text := upper(new_type) || CASE WHEN new_dim = 4 THEN 'ZM' WHEN new_dim = 3 AND new_type !~* 'M$' THEN 'Z' ELSE '' END;
      BEGIN
        IF NOT use_typmod THEN RAISE feature_not_supported USING MESSAGE = 'a column with checks for its modifier is not supported'; END IF;
        IF new_dim NOT BETWEEN 2 AND 4 THEN RAISE 'invalid dimension'; END IF;
        IF new_srid > 0 AND NOT EXISTS (SELECT FROM \(own).spatial_ref_sys WHERE srid = new_srid) THEN
          RAISE 'AddGeometryColumn() - invalid SRID';
        END IF;
        EXECUTE format('ALTER TABLE %s ADD %I %s(%L, %s)', target, column_name, \(geometry), kind, new_srid);
        RETURN format('%s.%s SRID:%s TYPE:%s DIMS:%s ', \(shown), column_name, new_srid, new_type, new_dim);
      END
      """
    let drop = """
      DECLARE target regclass := \(table);
      BEGIN
        PERFORM \(own).find_srid(schema_name, table_name, column_name);
        EXECUTE format('ALTER TABLE %s DROP %I', target, column_name);
        RETURN format('%s.%s effectively removed.', \(shown), column_name);
      END
      """
    let update = """
      DECLARE target regclass := \(table);
        kind text := (SELECT \(own).postgis_typmod_type(atttypmod) FROM pg_attribute WHERE attrelid = target AND attname = column_name);
      BEGIN
        EXECUTE format('ALTER TABLE %s ALTER %I TYPE %s(%L, %s) USING %s(%2$I, %5$s)', target, column_name, \(geometry), kind, new_srid,
          \(SQLText.dollarQuoted("\(own).st_setsrid", tag: "n")));
        RETURN format('%s.%s SRID changed to %s', \(shown), column_name, new_srid);
      END
      """
    let extent = """
      DECLARE extent \(own).box2d;
      BEGIN
        EXECUTE format('SELECT %s(%I) FROM %s', \(SQLText.dollarQuoted("\(own).st_extent", tag: "n")), column_name, \(table)) INTO extent;
        RETURN extent;
      END
      """
    return """
      CREATE FUNCTION \(own).find_srid(varchar, varchar, varchar) RETURNS integer STRICT STABLE LANGUAGE plpgsql \(body(find));
      CREATE FUNCTION \(own).addgeometrycolumn(catalog_name varchar, schema_name varchar, \(names), new_srid_in integer, \(rest)
        LANGUAGE plpgsql \(body(add));
      CREATE FUNCTION \(own).addgeometrycolumn(schema_name varchar, \(names), new_srid integer, \(rest)
        LANGUAGE sql \(body("SELECT \(own).addgeometrycolumn('', $1, $2, $3, $4, $5, $6, $7)"));
      CREATE FUNCTION \(own).addgeometrycolumn(\(names), new_srid integer, \(rest)
        LANGUAGE sql \(body("SELECT \(own).addgeometrycolumn('', '', $1, $2, $3, $4, $5, $6)"));
      CREATE FUNCTION \(own).dropgeometrycolumn(schema_name varchar, \(names)) RETURNS text STRICT LANGUAGE plpgsql \(body(drop));
      CREATE FUNCTION \(own).dropgeometrycolumn(\(names)) RETURNS text STRICT
        LANGUAGE sql \(body("SELECT \(own).dropgeometrycolumn('', $1, $2)"));
      CREATE FUNCTION \(own).updategeometrysrid(schema_name varchar, \(names), new_srid integer) RETURNS text STRICT
        LANGUAGE plpgsql \(body(update));
      CREATE FUNCTION \(own).updategeometrysrid(\(names), new_srid integer) RETURNS text STRICT
        LANGUAGE sql \(body("SELECT \(own).updategeometrysrid('', $1, $2, $3)"));
      CREATE FUNCTION \(own).st_estimatedextent(schema_name text, table_name text, column_name text) RETURNS \(own).box2d STRICT STABLE
        LANGUAGE plpgsql \(body(extent));
      CREATE FUNCTION \(own).st_estimatedextent(text, text) RETURNS \(own).box2d STRICT STABLE
        LANGUAGE sql \(body("SELECT \(own).st_estimatedextent('', $1, $2)"));
      """
  }

  /// A place is a point of three dimensions on a sphere, whose radius in metres `earth()` gives.
  static func earthDistance(in own: String, cubeIn base: String) -> String {
    let radius = "\(own).earth()"
    // A call is replaced by the body. With STRICT that would compute each argument twice, so the bodies pass NULL on by themselves.
    func function(_ signature: String, _ result: String, _ value: String) -> String {
      "CREATE FUNCTION \(own).\(signature) RETURNS \(result) LANGUAGE sql IMMUTABLE PARALLEL SAFE \(body("SELECT " + value));"
    }
    func coordinate(_ axis: Int) -> String { "\(base).cube_ll_coord($1, \(axis))" }
    return [
      function("earth()", "float8", "6378168::float8"),
      "CREATE DOMAIN \(own).earth AS \(base).cube CONSTRAINT on_surface CHECK (\(own).apus_lies_on_sphere(VALUE, \(radius)));",
      function("sec_to_gc(float8)", "float8", "\(own).apus_arc_of_chord($1, \(radius))"),
      function(
        "gc_to_sec(float8)", "float8", "\(own).apus_chord_of_arc($1, \(radius))"),
      function("ll_to_earth(float8, float8)", "\(own).earth", "\(own).apus_place_on_sphere($1, $2, \(radius))"),
      function(
        "latitude(\(own).earth)", "float8", "\(own).apus_latitude_on_sphere($1, \(radius))"),
      function("longitude(\(own).earth)", "float8", "degrees(atan2(\(coordinate(2)), \(coordinate(1))))"),
      function(
        "earth_distance(\(own).earth, \(own).earth)", "float8", "\(own).sec_to_gc(\(base).cube_distance($1, $2))"),
      function("earth_box(\(own).earth, float8)", "\(base).cube", "\(base).cube_enlarge($1, \(own).gc_to_sec($2), 3)"),
    ].joined(separator: "\n")
  }
}
