// Tests of the contents of pg_catalog and information_schema. The expected values are those of PostgreSQL 15.
#include "weir/sql/pg_catalog/system_tables.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <set>

#include "weir/sql/pg_catalog/system_relations.h"
#include "weir/sql/prepare.h"

namespace weir::sql {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

constexpr std::string_view kObjects = R"(
  CREATE SOURCE events (event text, user_id bigint, price numeric(10,2), at timestamptz) WITH (topic = 'shop.events', format = 'json');
  CREATE VIEW looks AS SELECT user_id, price FROM events WHERE event = 'view';
  CREATE MATERIALIZED VIEW "Looks per user" AS SELECT user_id, count(*) AS looks FROM looks GROUP BY user_id;
  CREATE ALERT often AS SELECT user_id, count(*) AS looks FROM events GROUP BY user_id HAVING count(*) > 9;
)";

Catalog catalog_of(std::string_view text) {
  Catalog catalog;
  const auto prepared = prepare(text, catalog);
  EXPECT_TRUE(prepared) << prepared.error().message();
  return catalog;
}

using SystemRow = std::map<std::string, std::string, std::less<>>;  // NULL as "-"

std::vector<SystemRow> rows_of(std::string_view table, const Catalog& catalog) {
  std::vector<SystemRow> rows;
  for (const columnar::Batch& batch : rows_of_system_table(system_table(table)->name, catalog)) {
    for (uint32_t row = 0; row < batch.rows; ++row) {
      SystemRow& cells = rows.emplace_back();
      for (size_t i = 0; i < batch.columns.size(); ++i) {
        const columnar::Value value = batch.columns[i]->value(row);
        cells.emplace(batch.schema->fields[i].name, value.is_null() ? "-" : columnar::text_of(value));
      }
    }
  }
  return rows;
}

SystemRow row_where(std::string_view table, std::string_view column, std::string_view value, const Catalog& catalog) {
  for (SystemRow& row : rows_of(table, catalog)) {
    if (row.find(column)->second == value) return row;
  }
  ADD_FAILURE() << table << " has no row where " << column << " is " << value;
  return {};
}

// Property: each table's rows match its schema, with NULL only in nullable columns. Fails if a filler omits a column that has no
// default.
TEST(SystemTables, all_can_be_read) {
  const Catalog catalog = catalog_of(kObjects);
  ASSERT_THAT(system_relations(), SizeIs(227));
  for (const SystemRelation& relation : system_relations()) {
    const ObjectPtr table = system_table(relation.full_name);
    ASSERT_NE(table, nullptr) << relation.full_name;
    for (const columnar::Batch& batch : rows_of_system_table(table->name, catalog)) {
      EXPECT_EQ(*batch.schema, *table->plan->schema) << relation.full_name;
      for (size_t i = 0; i < relation.columns.size(); ++i) {
        for (uint32_t row = 0; row < batch.rows && !relation.columns[i].is_nullable; ++row) {
          EXPECT_FALSE(batch.columns[i]->is_null(row)) << relation.full_name << "." << relation.columns[i].name;
        }
      }
    }
  }
}

// Property: a table is found by its qualified name, and a table of pg_catalog also by its unqualified name.
TEST(SystemTables, names) {
  EXPECT_EQ(system_table("pg_class"), system_table("pg_catalog.pg_class"));
  EXPECT_EQ(system_table("pg_class")->name, "pg_catalog.pg_class");
  EXPECT_NE(system_table("information_schema.tables"), nullptr);
  for (const char* name : {"tables", "public.pg_class", "pg_clas", "information_schema.pg_class", ""}) {
    EXPECT_EQ(system_table(name), nullptr) << name;
  }
}

// Property: columns have PostgreSQL's order and types, because tools use SELECT *. The last two are hidden.
TEST(SystemTables, columns_of_pg_index) {
  std::vector<std::string> columns;
  for (const columnar::Field& field : system_table("pg_index")->plan->schema->fields) {
    columns.push_back(field.name + " " + columnar::name_of(field.type));
  }
  EXPECT_THAT(columns, ElementsAre("indexrelid bigint", "indrelid bigint", "indnatts smallint", "indnkeyatts smallint",
                                   "indisunique boolean", "indnullsnotdistinct boolean", "indisprimary boolean",
                                   "indisexclusion boolean", "indimmediate boolean", "indisclustered boolean",
                                   "indisvalid boolean", "indcheckxmin boolean", "indisready boolean", "indislive boolean",
                                   "indisreplident boolean", "indkey smallint[]", "indcollation bigint[]", "indclass bigint[]",
                                   "indoption smallint[]", "indexprs text", "indpred text", "tableoid bigint", "xmin bigint"));
}

// Property: every readable object is a relation in the schema that its name resolves to. An alert is not a relation.
TEST(SystemTables, relations_of_the_catalog) {
  const Catalog catalog = catalog_of(kObjects);
  std::map<std::string, std::string> kinds;
  for (const SystemRow& row : rows_of("pg_class", catalog)) {
    if (row.at("relnamespace") == "2200") kinds[row.at("relname")] = row.at("relkind") + row.at("relnatts");
  }
  EXPECT_THAT(kinds, ElementsAre(std::pair("Looks per user", "v2"), std::pair("events", "v4"), std::pair("looks", "v2")));
  EXPECT_EQ(row_where("pg_class", "relname", "pg_class", catalog)["oid"], "1259");
  EXPECT_EQ(row_where("pg_class", "relname", "pg_class", catalog)["relkind"], "r");
}

// Property: OIDs are unique, and a relation keeps its OID when others are created or dropped. Fails if OIDs come from a counter.
TEST(SystemTables, oids_are_stable) {
  const Catalog few = catalog_of(kObjects);
  std::string more(kObjects);
  for (int i = 0; i < 300; ++i) more += "CREATE VIEW a" + std::to_string(i) + " AS SELECT user_id FROM events;";
  const Catalog many = catalog_of(more);
  for (const char* name : {"events", "looks", "Looks per user"}) {
    EXPECT_EQ(row_where("pg_class", "relname", name, few)["oid"], row_where("pg_class", "relname", name, many)["oid"]) << name;
  }
  std::set<std::string> numbers;
  const std::vector<SystemRow> rows = rows_of("pg_class", many);
  for (const SystemRow& row : rows) numbers.insert(row.at("oid"));
  EXPECT_EQ(numbers.size(), rows.size());
}

// Property: hidden columns are numbered like PostgreSQL's system columns, so that clients omit them as * does.
TEST(SystemTables, attributes) {
  const Catalog catalog = catalog_of(kObjects);
  const std::string events = row_where("pg_class", "relname", "events", catalog)["oid"];
  std::vector<std::string> columns;
  for (const SystemRow& row : rows_of("pg_attribute", catalog)) {
    if (row.at("attrelid") == events)
      columns.push_back(row.at("attnum") + " " + row.at("attname") + " " + row.at("atttypid") + " " + row.at("atttypmod"));
  }
  EXPECT_THAT(columns, ElementsAre("1 event 25 -1", "2 user_id 20 -1", "3 price 1700 655366", "4 at 1184 -1", "-1 _key 25 -1",
                                   "-2 _partition 23 -1", "-3 _offset 20 -1", "-4 _timestamp 1184 -1", "-5 _headers 3802 -1"));
}

// Property: a view depends on the relations that it reads. dbt uses this to order views.
TEST(SystemTables, dependencies) {
  const Catalog catalog = catalog_of(kObjects);
  const std::string rule =
      row_where("pg_rewrite", "ev_class", row_where("pg_class", "relname", "looks", catalog)["oid"], catalog)["oid"];
  std::vector<std::string> reads;
  for (const SystemRow& row : rows_of("pg_depend", catalog)) {
    if (row.at("objid") == rule && row.at("deptype") == "n") reads.push_back(row.at("refobjid"));
  }
  EXPECT_THAT(reads, ElementsAre(row_where("pg_class", "relname", "events", catalog)["oid"]));
}

// Property: a view's definition is its query as written.
TEST(SystemTables, definitions_of_views) {
  const Catalog catalog = catalog_of(kObjects);
  EXPECT_EQ(row_where("pg_views", "viewname", "looks", catalog)["definition"],
            " SELECT user_id, price FROM events WHERE event = 'view';");
  EXPECT_THAT(row_where("pg_views", "viewname", "events", catalog)["definition"],
              ::testing::StartsWith(" CREATE SOURCE events ("));
}

// Property: types have PostgreSQL's OIDs and attributes. Those of array types are derived from the element type.
TEST(SystemTables, types) {
  const Catalog catalog;
  SystemRow integer = row_where("pg_type", "oid", "23", catalog);
  EXPECT_EQ(integer["typname"], "int4");
  EXPECT_EQ(integer["typlen"] + integer["typbyval"] + integer["typcategory"] + integer["typalign"] + integer["typstorage"],
            "4tNip");
  EXPECT_EQ(integer["typarray"], "1007");
  EXPECT_EQ(integer["typinput"], "42");  // int4in
  SystemRow doubles = row_where("pg_type", "typname", "_float8", catalog);
  EXPECT_EQ(doubles["oid"], "1022");
  EXPECT_EQ(doubles["typlen"] + doubles["typbyval"] + doubles["typcategory"] + doubles["typalign"] + doubles["typstorage"],
            "-1fAdx");
  EXPECT_EQ(doubles["typelem"], "701");
  EXPECT_EQ(doubles["typreceive"], "2400");  // array_recv
  EXPECT_EQ(row_where("pg_type", "typname", "_box", catalog)["typdelim"], ";");
  EXPECT_EQ(row_where("pg_type", "typname", "varchar", catalog)["typmodin"], "2915");
}

// Property: information_schema reports a column's precision and scale as the standard requires.
TEST(SystemTables, standard_columns) {
  const Catalog catalog = catalog_of(kObjects);
  std::vector<std::string> columns;
  for (const SystemRow& row : rows_of("information_schema.columns", catalog)) {
    if (row.at("table_name") != "events") continue;
    columns.push_back(row.at("column_name") + " " + row.at("data_type") + " " + row.at("numeric_precision") + " " +
                      row.at("numeric_precision_radix") + " " + row.at("numeric_scale") + " " + row.at("datetime_precision"));
  }
  EXPECT_THAT(columns, ElementsAre("event text - - - -", "user_id bigint 64 2 0 -", "price numeric 10 10 2 -",
                                   "at timestamp with time zone - - - 6"));
  SystemRow looks = row_where("information_schema.tables", "table_name", "looks", catalog);
  EXPECT_EQ(looks["table_catalog"] + "." + looks["table_schema"] + " " + looks["table_type"], "weir.public VIEW");
}

// Property: a PRIMARY KEY is a constraint and an index with the columns in key order, and DEFAULT and NOT NULL are reported.
// Fails if the OIDs that join these tables differ.
TEST(SystemTables, tables) {
  const Catalog catalog =
      catalog_of(R"(CREATE TABLE products (id bigint, product text NOT NULL DEFAULT 'none', shop text, PRIMARY KEY (shop, id));
                                        CREATE TABLE notes (word text);)");
  SystemRow products = row_where("pg_class", "relname", "products", catalog);
  EXPECT_EQ(products["relkind"] + products["relhasindex"], "rt");
  EXPECT_EQ(row_where("pg_class", "relname", "notes", catalog)["relhasindex"], "f");
  SystemRow index = row_where("pg_index", "indrelid", products["oid"], catalog);
  EXPECT_EQ(index["indkey"], "{3,1}");
  EXPECT_EQ(index["indclass"], "{3126,3124}");  // text_ops, int8_ops
  EXPECT_EQ(row_where("pg_class", "oid", index["indexrelid"], catalog)["relname"], "products_pkey");
  SystemRow key = row_where("pg_constraint", "conindid", index["indexrelid"], catalog);
  EXPECT_EQ(key["contype"] + key["conname"] + key["conkey"], "pproducts_pkey{3,1}");
  EXPECT_EQ(key["conrelid"], products["oid"]);
  EXPECT_EQ(row_where("pg_attrdef", "adrelid", products["oid"], catalog)["adnum"], "2");
  SystemRow name = row_where("information_schema.columns", "column_name", "product", catalog);
  EXPECT_EQ(name["is_nullable"] + " " + name["column_default"], "NO 'none'");
  EXPECT_EQ(row_where("information_schema.key_column_usage", "column_name", "id", catalog)["ordinal_position"], "2");
}

}  // namespace
}  // namespace weir::sql
