import Values

extension BuiltinFunction {
  /// Functions that the session's catalog answers, by their names, with any arguments: `ObjectNames.Source` has them.
  static let namesOfCatalog = Set(SessionValue.allCases.map(\.declaration.name)).union([
    "current_setting", "row_security_active", "to_regprocedure", "to_regoper", "to_regoperator", "to_regcollation",
    "pg_relation_is_updatable", "pg_column_is_updatable", "pg_get_replica_identity_index",
    "acldefault", "makeaclitem", "col_description", "format_type", "has_any_column_privilege", "has_column_privilege",
    "has_database_privilege", "has_schema_privilege", "has_sequence_privilege", "has_table_privilege",
    "has_function_privilege", "has_language_privilege", "has_tablespace_privilege", "has_type_privilege",
    "current_user", "session_user", "to_regrole",
    "obj_description",
    "has_parameter_privilege", "has_server_privilege", "has_foreign_data_wrapper_privilege", "pg_input_is_valid",
    "pg_collation_actual_version", "pg_collation_is_visible", "pg_conversion_is_visible",
    "pg_database_size",
    "pg_function_is_visible",
    "pg_get_constraintdef", "pg_get_expr", "pg_get_function_arguments", "pg_get_function_identity_arguments",
    "pg_get_function_arg_default", "pg_get_function_result", "pg_get_function_sqlbody", "pg_get_functiondef",
    "pg_get_indexdef", "pg_get_partkeydef",
    "pg_get_ruledef", "pg_get_partition_constraintdef", "pg_partition_root",
    "pg_get_serial_sequence", "pg_get_statisticsobjdef", "pg_get_statisticsobjdef_columns",
    "pg_get_statisticsobjdef_expressions", "pg_get_triggerdef", "pg_get_userbyid",
    "pg_get_viewdef",
    "pg_has_role", "pg_indexes_size", "pg_opclass_is_visible", "pg_operator_is_visible", "pg_opfamily_is_visible",
    "pg_relation_filenode", "pg_relation_is_publishable",
    "pg_relation_size", "pg_statistics_obj_is_visible", "pg_table_is_visible", "pg_table_size",
    "pg_tablespace_location", "pg_tablespace_size", "pg_total_relation_size",
    "pg_ts_config_is_visible", "pg_ts_dict_is_visible", "pg_ts_parser_is_visible", "pg_ts_template_is_visible",
    "pg_type_is_visible", "shobj_description", "to_regclass", "to_regnamespace", "to_regproc", "to_regtype",
    "pg_basetype", "pg_input_error_info", "to_regtypemod",
  ])

  /// What asks the catalog for the value of a function.
  static func ofCatalog(_ name: String) -> Implementation {
    .general { (arguments, context) throws(SQLError) in
      guard let value = try context.settings.names?.value(of: name, arguments) else {
        throw .notImplemented("the function \(name)")
      }
      return value
    }
  }
}
