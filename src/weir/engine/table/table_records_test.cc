#include "weir/engine/table/table_records.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/base/sql_state.h"

namespace weir::engine {
namespace {

// The last statement of a script, and an encoding for its table.
class TableStatement {
 public:
  explicit TableStatement(std::string_view script, streams::RecordFormat format = {}) {
    sql::Catalog catalog;
    const Result<std::vector<sql::Prepared>> prepared = sql::prepare(script, catalog);
    WEIR_ASSERT(prepared.has_value(), prepared.error().message());
    insert_ = std::get<sql::InsertRows>(prepared->back().what);
    const sql::Object& table = *insert_.table;
    const size_t columns = table.plan->schema->fields.size() - streams::kHiddenColumns;
    const streams::RowLayout layout{.name = table.name,
                                    .topic = table.topic,
                                    .schema = table.plan->schema,
                                    .columns = columns,
                                    .key = table.key,
                                    .is_table = true};
    const auto encoder = streams::RowEncoder::make(std::move(format), layout);
    WEIR_ASSERT(encoder.has_value(), encoder.error().message());
    encoding_ = {.registered = {*encoder, {}}, .has_key = true, .now = 1000};
  }

  const sql::InsertRows& insert() const { return insert_; }
  RowRecord record(const std::vector<columnar::Value>& row) {
    Result<RowRecord> encoded = record_of_row(insert_, encoding_, row);
    WEIR_ASSERT(encoded.has_value(), encoded.error().message());
    return std::move(*encoded);
  }

 private:
  sql::InsertRows insert_;
  TableEncoding encoding_;
};

constexpr std::string_view kPricesTable = "CREATE TABLE prices (id bigint PRIMARY KEY, cents bigint NOT NULL);";

TableStatement on_prices(std::string_view statement, streams::RecordFormat format = {}) {
  return TableStatement(std::string(kPricesTable).append(statement), std::move(format));
}

// A row that UPDATE or DELETE has found, with the key of its record.
std::vector<columnar::Value> found_price(int64_t cents, std::string record_key) {
  using enum columnar::TypeKind;
  return {{{kBigint}, int64_t{7}}, {{kBigint}, cents}, {{kText}, std::move(record_key)}};
}

// Property: a new row has its primary key as the record's key, and RETURNING is computed from the row.
TEST(TableRecords, insert_writes_the_key_and_the_row) {
  TableStatement statement = on_prices("INSERT INTO prices VALUES (7, 250) RETURNING cents * 2");
  const RowRecord record = statement.record(statement.insert().rows.at(0));
  EXPECT_EQ(record.key, "7");
  EXPECT_EQ(record.value, R"({"id":7,"cents":250})");
  ASSERT_EQ(record.returned.size(), 1U);
  EXPECT_EQ(columnar::text_of(record.returned[0]), "500");
}

// Property: UPDATE and DELETE repeat the key as its producer wrote it. Fails if they encode it again, because compaction would
// then keep the old record.
TEST(TableRecords, changes_keep_the_key_of_the_record) {
  const RowRecord updated = on_prices("UPDATE prices SET cents = 300").record(found_price(300, R"({"id": 7})"));
  EXPECT_EQ(updated.key, R"({"id": 7})");
  EXPECT_EQ(updated.value, R"({"id":7,"cents":300})");
  const RowRecord deleted = on_prices("DELETE FROM prices").record(found_price(300, R"({"id": 7})"));
  EXPECT_EQ(deleted.key, R"({"id": 7})");
  EXPECT_EQ(deleted.value, std::nullopt);
  EXPECT_FALSE(deleted.is_followed_by_tombstone);
}

// Property: in Debezium's format, a deletion is an event with the old row, and a tombstone follows it.
TEST(TableRecords, a_deleted_change_event_is_followed_by_a_tombstone) {
  streams::RecordFormat format;
  format.value.kind = streams::FormatKind::kDebezium;
  const RowRecord deleted = on_prices("DELETE FROM prices", format).record(found_price(300, "7"));
  EXPECT_THAT(deleted.value.value_or(""), testing::HasSubstr(R"("before":{"id":7,"cents":300})"));
  EXPECT_THAT(deleted.value.value_or(""), testing::HasSubstr(R"("op":"d")"));
  EXPECT_TRUE(deleted.is_followed_by_tombstone);
}

// Property: equal rows of a table without a primary key get different keys, which ascend. Fails if one replaced the other.
TEST(TableRecords, row_ids_ascend) {
  TableStatement statement("CREATE TABLE notes (note text) WITH (append_only = false); INSERT INTO notes VALUES ('same')");
  const RowRecord first = statement.record(statement.insert().rows.at(0));
  const RowRecord second = statement.record(statement.insert().rows.at(0));
  ASSERT_TRUE(first.key && second.key);
  EXPECT_LT(*first.key, *second.key);
}

// Property: the rows of a query are rejected at the first NULL in a NOT NULL column, whose row and column are reported.
TEST(TableRecords, report_the_cell_that_violates_not_null) {
  const TableStatement statement = on_prices("INSERT INTO prices SELECT * FROM prices");
  columnar::BatchBuilder rows(statement.insert().query->plan->schema);
  for (const int64_t id : {1, 2}) {
    const columnar::Value value{{columnar::TypeKind::kBigint}, id};
    rows.column(0).add_value(value);
    id == 1 ? rows.column(1).add_value(value) : rows.column(1).add_null();
    rows.end_row();
  }
  FailedCell failed;
  const auto accept = [](uint32_t, std::span<const columnar::Value>) -> Result<size_t> { return 0; };
  const Result<size_t> done = for_each_table_row(statement.insert(), rows.finish(), failed, accept);
  ASSERT_FALSE(done);
  EXPECT_EQ(done.error().sql_state(), SqlState::kNotNullViolation);
  EXPECT_EQ(failed.row, 1U);
  EXPECT_EQ(failed.column, 1U);
}

}  // namespace
}  // namespace weir::engine
