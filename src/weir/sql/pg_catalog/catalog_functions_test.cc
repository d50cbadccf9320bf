// Tests of the catalog functions and casts. The expected values are those of PostgreSQL 15 with the view "looks" in schema
// public.
#include "weir/sql/pg_catalog/catalog_functions.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/columnar/expression/lookup.h"
#include "weir/sql/pg_catalog/oid_map.h"
#include "weir/sql/pg_catalog/system_tables.h"
#include "weir/sql/prepare.h"

namespace weir::sql {
namespace {

Catalog small_catalog() {
  Catalog catalog;
  const auto prepared = prepare(R"(
    CREATE SOURCE events (event text, user_id bigint) WITH (topic = 'shop.events', format = 'json');
    CREATE VIEW looks AS SELECT user_id FROM events WHERE event = 'view';
    CREATE VIEW "Looks" AS SELECT user_id FROM events;
    CREATE TABLE p (id bigint, shop text, PRIMARY KEY (shop, id));)",
                                catalog);
  EXPECT_TRUE(prepared) << prepared.error().message();
  return catalog;
}

// The value of a constant expression as a client sees it. NULL is "-", and an error is "!" followed by its first line.
std::string evaluate(std::string_view expr, const Catalog& catalog) {
  Catalog copy = catalog;
  const auto prepared = prepare("SELECT " + std::string(expr), copy);
  if (!prepared) return "!" + prepared.error().message().substr(0, prepared.error().message().find('\n'));
  const auto value = columnar::constant(*std::get<SelectRows>(prepared->front().what).plan->columns.front());
  if (!value) return "!" + value.error().message();
  return value->is_null() ? "-" : columnar::text_of(*value);
}

struct ExprAndValue {
  const char* expr;
  const char* value;
};

// Property: the OID alias types convert between names and OIDs. Each line was also run on PostgreSQL.
TEST(CatalogFunctions, casts) {
  const Catalog catalog = small_catalog();
  constexpr ExprAndValue kExamples[] = {
      {"'pg_class'::regclass", "pg_class"},
      {"'pg_class'::regclass::oid", "1259"},
      {"'PG_CATALOG.pg_class'::regclass::bigint", "1259"},
      {"1259::regclass", "pg_class"},
      {"1259::regclass::text", "pg_class"},
      {"'1259'::regclass", "pg_class"},
      {"'looks'::regclass::oid::regclass::text", "looks"},
      {"'\"Looks\"'::regclass::text", "\"Looks\""},
      {"'public.looks'::regclass = 'looks'::regclass", "t"},
      {"'looks'::regclass = '\"Looks\"'::regclass", "f"},
      {"'information_schema.tables'::regclass", "information_schema.tables"},
      {"0::regclass", "-"},
      {"99999::regclass", "99999"},
      {"NULL::regclass", "-"},
      {"'nope'::regclass", "!relation \"nope\" does not exist"},
      {"'nope.looks'::regclass", "!schema \"nope\" does not exist"},
      {"'a b'::regclass", "!invalid name syntax"},
      {"''::regclass", "!invalid name syntax"},
      {"23::regtype", "integer"},
      {"23::regtype::text", "integer"},
      {"'int'::regtype::oid", "23"},
      {"'integer[]'::regtype::oid", "1007"},
      {"'character  varying(20)'::regtype::oid", "1043"},
      {"'char'::regtype::oid", "1042"},
      {"'\"char\"'::regtype::oid", "18"},
      {"'pg_catalog.int8'::regtype", "bigint"},
      {"'timestamp(3) with time zone'::regtype::oid", "1184"},
      {"'nope'::regtype", "!type \"nope\" does not exist"},
      {"'array_in'::regproc::oid", "750"},
      {"750::regproc", "array_in"},
      {"870::regproc", "pg_catalog.lower"},
      {"870::regprocedure", "lower(text)"},
      {"'lower(text)'::regprocedure::oid", "870"},
      {"'lower'::regproc", "!more than one function named \"lower\""},
      {"'pg_catalog'::regnamespace::oid", "11"},
      {"2200::regnamespace", "public"},
      {"'nope'::regnamespace", "!schema \"nope\" does not exist"},
      {"'abc'::\"char\"", "a"},
      {"'looks'::name", "looks"},
      {"'12'::oid", "12"},
  };
  for (const auto& [expr, value] : kExamples) EXPECT_EQ(evaluate(expr, catalog), value) << expr;
}

// Property: the catalog functions return PostgreSQL's results.
TEST(CatalogFunctions, functions) {
  const Catalog catalog = small_catalog();
  constexpr ExprAndValue kExamples[] = {
      {"format_type(1700, 655366)", "numeric(10,2)"},
      {"format_type(1043, 24)", "character varying(20)"},
      {"format_type(1184, 3)", "timestamp(3) with time zone"},
      {"format_type(1231, 655366)", "numeric(10,2)[]"},
      {"format_type(1042, NULL)", "character"},
      {"format_type(1042, -1)", "bpchar"},
      {"format_type(23, NULL)", "integer"},
      {"format_type(NULL, -1)", "-"},
      {"format_type(0, -1)", "-"},
      {"format_type(99999, -1)", "???"},
      {"pg_get_viewdef('looks')", " SELECT user_id FROM events WHERE event = 'view';"},
      {"pg_get_viewdef('looks'::regclass, true)", " SELECT user_id FROM events WHERE event = 'view';"},
      {"pg_get_viewdef('nope')", "!relation \"nope\" does not exist"},
      {"pg_get_viewdef(99999)", "-"},
      {"pg_table_is_visible('looks'::regclass)", "t"},
      {"pg_table_is_visible('information_schema.tables'::regclass)", "f"},
      {"pg_table_is_visible(1)", "-"},
      {"obj_description('looks'::regclass, 'pg_class')", "-"},
      {"pg_get_userbyid(99)", "unknown (OID=99)"},
      {"pg_encoding_to_char(6)", "UTF8"},
      {"pg_encoding_to_char(99)", ""},
      {"pg_char_to_encoding('utf-8')", "6"},
      {"pg_char_to_encoding('nope')", "-1"},
      {"current_schemas(true)", "{pg_catalog,public}"},
      {"current_schemas(false)", "{public}"},
      {"current_setting('standard_conforming_strings')", "on"},
      {"current_setting('nope', true)", "-"},
      {"current_setting('nope')", "!unrecognized configuration parameter \"nope\""},
      {"set_config('extra_float_digits', '3', false)", "3"},
      {"set_config('server_encoding', 'LATIN1', false)", "!parameter \"server_encoding\" cannot be changed"},
      {"to_regclass('nope')", "-"},
      {"to_regclass('nope.looks')", "-"},
      {"to_regclass('a b')", "!invalid name syntax"},
      {"to_regclass('pg_class')", "pg_class"},
      {"to_regtype('int4')", "integer"},
      {"pg_typeof(1)", "integer"},
      {"pg_typeof('x')", "unknown"},
      {"pg_typeof(ARRAY[1])", "integer[]"},
      {"pg_get_function_arguments(870)", "text"},
      {"pg_get_function_result(2331)", "SETOF anyelement"},  // unnest
      {"pg_get_serial_sequence('looks', 'user_id')", "-"},
      {"pg_get_serial_sequence('looks', 'nope')", "!column \"nope\" of relation \"looks\" does not exist"},
      {"has_table_privilege('looks', 'select')", "t"},
      {"has_table_privilege('looks', 'select, update')", "t"},
      {"has_table_privilege('looks', 'peek')", "!unrecognized privilege type: \"peek\""},
      {"has_schema_privilege('nope', 'usage')", "!schema \"nope\" does not exist"},
      {"has_table_privilege('nobody', 'looks', 'select')", "!role \"nobody\" does not exist"},
      {"pg_get_indexdef('p_pkey'::regclass)", "CREATE UNIQUE INDEX p_pkey ON public.p USING btree (shop, id)"},
      {"pg_get_indexdef('p_pkey'::regclass, 2, true)", "id"},
      {"pg_get_indexdef('p_pkey'::regclass, 3, true)", ""},
      {"pg_get_indexdef('p'::regclass)", "-"},
      {"has_table_privilege('p', 'insert')", "t"},
      {"pg_is_in_recovery()", "f"},
      {"pg_advisory_unlock_all()", ""},
  };
  for (const auto& [expr, value] : kExamples) EXPECT_EQ(evaluate(expr, catalog), value) << expr;
}

// Property: each row of a column has its own result, NULL for a NULL argument, and an error affects only its row.
TEST(CatalogFunctions, row_by_row) {
  const Catalog catalog = small_catalog();
  columnar::ColumnBuilder numbers({columnar::TypeKind::kBigint});
  for (const int64_t oid : {1259, 99999}) numbers.add(oid);
  numbers.add_null();
  columnar::Batch batch{.schema = nullptr, .columns = {numbers.finish()}, .weights = {}, .rows = 3};
  const auto number = columnar::make_column(0, {columnar::TypeKind::kBigint}, "oid");
  std::vector<columnar::ExpressionPtr> arguments{number};
  const auto visible = bind_catalog_function(catalog, "pg_table_is_visible", arguments);
  ASSERT_TRUE(visible);
  columnar::RowErrors errors;
  const columnar::ColumnPtr found = (*visible)->evaluate(batch, nullptr, errors);
  ASSERT_EQ(found->rows, 3U);
  EXPECT_TRUE(found->get<bool>(0));
  EXPECT_TRUE(found->is_null(1));
  EXPECT_TRUE(found->is_null(2));

  columnar::ColumnBuilder names({columnar::TypeKind::kText});
  for (const char* name : {"nope", "pg_class", "nope"}) names.add_text(name);
  batch.columns = {names.finish()};
  const auto name = columnar::make_column(0, {columnar::TypeKind::kText}, "name");
  const auto cast = bind_catalog_cast(catalog, name, "regclass");
  ASSERT_TRUE(cast);
  const std::vector<uint32_t> selected{1, 2};
  const columnar::ColumnPtr oids = (*cast)->evaluate(batch, &selected, errors);
  EXPECT_EQ(oids->get<int64_t>(1), 1259);
  ASSERT_EQ(errors.size(), 1U);
  EXPECT_EQ(errors[0].row, 2U);
  EXPECT_EQ(errors[0].reason, "relation \"nope\" does not exist");
}

// Property: an int2vector is indexed from 0, as clients that read pg_index expect, and is displayed without braces.
TEST(CatalogFunctions, vectors) {
  const Catalog catalog = small_catalog();
  const auto indexes = rows_of_system_table("pg_catalog.pg_index", catalog);
  ASSERT_EQ(indexes.size(), 1U);
  const size_t place = *indexes[0].schema->find("indkey");
  const auto keys = columnar::make_column(place, indexes[0].schema->fields[place].type, "indkey");
  const auto show = [&](const Result<columnar::ExpressionPtr>& result) {
    if (!result) return result.error().message();
    columnar::RowErrors errors;
    return columnar::text_of((*result)->evaluate(indexes[0], nullptr, errors)->value(0));
  };
  const auto number = [](int64_t value) { return columnar::make_literal({{columnar::TypeKind::kInteger}, value}); };
  EXPECT_EQ(show(bind_catalog_cast(catalog, keys, "text")), "2 1");
  EXPECT_EQ(show(columnar::make_call("[]", {keys, number(0)})), "2");
  EXPECT_EQ(show(columnar::make_call("[]", {keys, number(1)})), "1");
  EXPECT_EQ(show(columnar::make_call("[]", {keys, number(2)})), "");
  EXPECT_EQ(show(columnar::make_call("generate_subscripts", {keys, number(1)})), "{0,1}");
  EXPECT_EQ(show(columnar::make_call("array_upper", {keys, number(1)})), "1");
  EXPECT_EQ(show(columnar::make_call("array_length", {keys, number(1)})), "2");
}

// Property: names that are not catalog functions or types are left to the binder.
TEST(CatalogFunctions, unknown_names) {
  const Catalog catalog;
  std::vector<columnar::ExpressionPtr> none;
  EXPECT_EQ(*bind_catalog_function(catalog, "lower", none), nullptr);
  EXPECT_EQ(*bind_catalog_function(catalog, "pg_get_viewdef", none), nullptr);  // it requires an argument
  EXPECT_EQ(*bind_catalog_cast(catalog, columnar::make_literal({}), "geometry"), nullptr);
}

}  // namespace
}  // namespace weir::sql
