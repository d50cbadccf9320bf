#include "weir/connect/postgres_sink/target_column.h"

#include <gtest/gtest.h>

namespace weir::connect {
namespace {

// `category` and `modifier` are pg_type.typcategory and pg_attribute.atttypmod.
TargetColumn catalog_column(const std::string& type, char category, int32_t modifier = -1) {
  return {.type = type, .category = category, .scalar_type = type, .modifier = modifier};
}

TargetColumn catalog_numeric(int32_t precision, int32_t scale) {
  return catalog_column("numeric", 'N', 4 + (precision << 16 | (scale & 0x7ff)));
}

// Property: a column accepts the types in docs/postgres-sink.md, and counts as rounding exactly if PostgreSQL would store another
// value without an error.
TEST(TargetColumn, accepts_and_rounds_values) {
  using enum columnar::TypeKind;
  enum class Fit : uint8_t { kRejected, kExact, kRounded };
  const std::tuple<TargetColumn, columnar::Type, Fit> cases[] = {
      {catalog_column("text", 'S'), {kInterval}, Fit::kExact},
      {catalog_column("inet", 'I'), {kText}, Fit::kExact},
      {catalog_column("json", 'U'), {kJsonb}, Fit::kExact},
      {catalog_column("boolean", 'B'), {kInteger}, Fit::kRejected},
      {catalog_column("date", 'D'), {kTimestamp}, Fit::kRejected},
      {catalog_column("integer", 'N'), columnar::array_of(kInteger), Fit::kRejected},
      {catalog_column("smallint", 'N'), {kBigint}, Fit::kExact},  // an overflow is an error
      {catalog_column("bigint", 'N'), {kNumeric, 10, 2}, Fit::kRounded},
      {catalog_numeric(10, 2), {kNumeric, 20, 2}, Fit::kExact},
      {catalog_numeric(10, 2), {kNumeric}, Fit::kRounded},
      {catalog_numeric(10, -1), {kInteger}, Fit::kRounded},
      {catalog_column("real", 'N'), {kSmallint}, Fit::kExact},
      {catalog_column("real", 'N'), {kFloat8}, Fit::kRounded},
      {catalog_column("double precision", 'N'), {kInteger}, Fit::kExact},
      {catalog_column("double precision", 'N'), {kBigint}, Fit::kRounded},
      {catalog_column("money", 'N', 2), {kNumeric, 10, 3}, Fit::kRounded},
      {catalog_column("timestamp with time zone", 'D', 6), {kTimestamp}, Fit::kExact},
      {catalog_column("timestamp without time zone", 'D', 0), {kTimestamp}, Fit::kRounded},
      {catalog_column("timestamp without time zone", 'D', 0), {kDate}, Fit::kExact},
  };
  for (const auto& [column, type, expected] : cases) {
    const Fit fit = rounds_values(column, type) ? Fit::kRounded : Fit::kExact;
    EXPECT_EQ(can_store_type(column, type) ? fit : Fit::kRejected, expected) << column.type << " for " << columnar::name_of(type);
  }
}

// Property: a key column distinguishes values only if PostgreSQL finds no two of them equal.
TEST(TargetColumn, distinguishes_keys) {
  using enum columnar::TypeKind;
  TargetColumn ignoring_case = catalog_column("text", 'S');
  ignoring_case.is_deterministic = false;
  const std::tuple<TargetColumn, columnar::TypeKind, bool> cases[] = {
      {catalog_column("text", 'S'), kText, true},
      {catalog_column("bigint", 'N'), kInteger, true},
      {ignoring_case, kText, false},
      {catalog_column("citext", 'S'), kText, false},
      {catalog_column("bpchar", 'S'), kText, false},
      {catalog_column("uuid", 'U'), kText, false},
      {catalog_column("real", 'N'), kBigint, false},
  };
  for (const auto& [column, kind, expected] : cases) EXPECT_EQ(distinguishes_values(column, {kind}), expected) << column.type;
}

// Property: a column is widened only if a sink created it, and to a type that holds both the old and the new values.
TEST(TargetColumn, is_widened_without_loss) {
  using enum columnar::TypeKind;
  using enum TargetColumn::Creator;
  const std::tuple<TargetColumn, TargetColumn::Creator, columnar::Type, const char*> cases[] = {
      {catalog_column("integer", 'N'), kSink, {kBigint}, "bigint"},
      {catalog_column("integer", 'N'), kUnmarked, {kBigint}, "bigint"},
      {catalog_column("integer", 'N'), kUser, {kBigint}, ""},
      {catalog_column("integer", 'N'), kSink, {kText}, "text"},
      {catalog_column("integer", 'N'), kUnmarked, {kText}, ""},
      {catalog_column("integer", 'N'), kSink, {kBoolean}, ""},
      {catalog_column("bigint", 'N'), kSink, {kInteger}, ""},
      {catalog_column("bigint", 'N'), kSink, {kFloat8}, "numeric"},
      {catalog_numeric(10, 2), kSink, {kNumeric, 12, 4}, "numeric(12,4)"},
      {catalog_numeric(10, 2), kSink, {kNumeric, 10, 4}, "numeric"},
      {catalog_column("date", 'D'), kSink, {kTimestamptz}, "timestamp with time zone"},
      {catalog_column("timestamp with time zone", 'D'), kSink, {kTimestamp}, ""},
  };
  for (auto [column, creator, type, expected] : cases) {
    column.creator = creator;
    const std::optional<columnar::Type> widened = widened_type(column, type);
    EXPECT_EQ(widened ? target_type_name(*widened) : "", expected) << column.type << " for " << columnar::name_of(type);
  }
}

}  // namespace
}  // namespace weir::connect
