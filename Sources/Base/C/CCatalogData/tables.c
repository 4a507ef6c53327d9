#include "CCatalogData.h"

// The compiler puts the files into the program. As Swift literals they would take minutes to compile.
#pragma clang diagnostic ignored "-Wc23-extensions"

static const unsigned char types[] = {
#embed "tables/types.tsv" suffix(, )
#embed "tables/extension_types.tsv"
};
struct catalog_table catalog_types(void) { return (struct catalog_table){types, sizeof types}; }

static const unsigned char functions[] = {
#embed "tables/functions.tsv" suffix(, )
#embed "tables/extension_functions.tsv"
};
struct catalog_table catalog_functions(void) { return (struct catalog_table){functions, sizeof functions}; }

static const unsigned char operators[] = {
#embed "tables/operators.tsv" suffix(, )
#embed "tables/extension_operators.tsv"
};
struct catalog_table catalog_operators(void) { return (struct catalog_table){operators, sizeof operators}; }

static const unsigned char casts[] = {
#embed "tables/casts.tsv" suffix(, )
#embed "tables/extension_casts.tsv"
};
struct catalog_table catalog_casts(void) { return (struct catalog_table){casts, sizeof casts}; }

static const unsigned char aggregates[] = {
#embed "tables/aggregates.tsv"
};
struct catalog_table catalog_aggregates(void) { return (struct catalog_table){aggregates, sizeof aggregates}; }

static const unsigned char relations[] = {
#embed "tables/relations.tsv"
};
struct catalog_table catalog_relations(void) { return (struct catalog_table){relations, sizeof relations}; }

static const unsigned char operator_classes[] = {
#embed "tables/operator_classes.tsv"
};
struct catalog_table catalog_operator_classes(void) {
  return (struct catalog_table){operator_classes, sizeof operator_classes};
}

static const unsigned char keywords[] = {
#embed "tables/keywords.tsv"
};
struct catalog_table catalog_keywords(void) { return (struct catalog_table){keywords, sizeof keywords}; }

static const unsigned char stop_words[] = {
#embed "tables/stop_words.tsv"
};
struct catalog_table catalog_stop_words(void) { return (struct catalog_table){stop_words, sizeof stop_words}; }

static const unsigned char accents[] = {
#embed "tables/accents.tsv"
};
struct catalog_table catalog_accents(void) { return (struct catalog_table){accents, sizeof accents}; }

static const unsigned char family_operators[] = {
#embed "tables/family_operators.tsv"
};
struct catalog_table catalog_family_operators(void) {
  return (struct catalog_table){family_operators, sizeof family_operators};
}

static const unsigned char family_functions[] = {
#embed "tables/family_functions.tsv"
};
struct catalog_table catalog_family_functions(void) {
  return (struct catalog_table){family_functions, sizeof family_functions};
}

static const unsigned char conversions[] = {
#embed "tables/conversions.tsv"
};
struct catalog_table catalog_conversions(void) {
  return (struct catalog_table){conversions, sizeof conversions};
}

static const unsigned char function_costs[] = {
#embed "tables/function_costs.tsv"
};
struct catalog_table catalog_function_costs(void) {
  return (struct catalog_table){function_costs, sizeof function_costs};
}

static const unsigned char type_modifiers[] = {
#embed "tables/type_modifiers.tsv"
};
struct catalog_table catalog_type_modifiers(void) {
  return (struct catalog_table){type_modifiers, sizeof type_modifiers};
}

static const unsigned char functions_18[] = {
#embed "tables/functions_18.tsv"
};
struct catalog_table catalog_functions_18(void) { return (struct catalog_table){functions_18, sizeof functions_18}; }

static const unsigned char aggregates_18[] = {
#embed "tables/aggregates_18.tsv"
};
struct catalog_table catalog_aggregates_18(void) { return (struct catalog_table){aggregates_18, sizeof aggregates_18}; }

static const unsigned char relations_18[] = {
#embed "tables/relations_18.tsv"
};
struct catalog_table catalog_relations_18(void) { return (struct catalog_table){relations_18, sizeof relations_18}; }
