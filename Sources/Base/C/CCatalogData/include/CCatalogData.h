#pragma once

/// A table as text: a line for each row, fields between tabs, and a first line with the names of the columns.
struct catalog_table {
  const unsigned char *bytes;
  unsigned long size;
};

struct catalog_table catalog_types(void);
struct catalog_table catalog_functions(void);
struct catalog_table catalog_operators(void);
struct catalog_table catalog_casts(void);
struct catalog_table catalog_aggregates(void);
struct catalog_table catalog_relations(void);
struct catalog_table catalog_operator_classes(void);
struct catalog_table catalog_keywords(void);
struct catalog_table catalog_stop_words(void);
struct catalog_table catalog_accents(void);
struct catalog_table catalog_family_operators(void);
struct catalog_table catalog_family_functions(void);
struct catalog_table catalog_conversions(void);
struct catalog_table catalog_function_costs(void);
struct catalog_table catalog_type_modifiers(void);
struct catalog_table catalog_functions_18(void);
struct catalog_table catalog_aggregates_18(void);
struct catalog_table catalog_relations_18(void);
