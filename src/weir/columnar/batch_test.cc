#include "weir/columnar/batch.h"

#include <gtest/gtest.h>

#include "weir/columnar/row.h"

namespace weir::columnar {
namespace {

SchemaPtr purchases() {
  return std::make_shared<const Schema>(Schema{{{"user_id", {TypeKind::kBigint}},
                                                {"product", {TypeKind::kText}},
                                                {"price", {TypeKind::kNumeric, 10, 2}},
                                                {"quantity", {TypeKind::kInteger}}}});
}

void add_purchase(BatchBuilder& into, int64_t user, std::string_view product, std::string_view price, int64_t weight = 1) {
  into.column(0).add(user);
  into.column(1).add_text(product);
  if (price.empty())
    into.column(2).add_null();
  else
    into.column(2).add(*parse_numeric(price));
  into.column(3).add(int32_t{1});
  into.end_row(weight);
}

std::string shown(const Batch& batch, uint32_t row) {
  std::string text;
  for (const ColumnPtr& column : batch.columns) text += text_of(column->value(row)) + "|";
  return text;
}

// Property: a batch has the values and weights that were added, and the builder is reusable. Fails if a NULL shifts later values,
// or if the weights before the first one that is not 1 are lost.
TEST(Batch, builder_preserves_values_and_weights) {
  BatchBuilder builder(purchases());
  for (int round = 0; round < 2; ++round) {
    add_purchase(builder, 412, "Heron rain jacket", "129.90");
    add_purchase(builder, 7, "", "", -1);
    add_purchase(builder, -3, "Kettle", "0.05", 1);
    const Batch batch = builder.finish();
    ASSERT_EQ(batch.rows, 3u);
    EXPECT_EQ(batch.weights, (std::vector<int64_t>{1, -1, 1}));
    EXPECT_EQ(shown(batch, 0), "412|Heron rain jacket|129.90|1|");
    EXPECT_EQ(shown(batch, 1), "7|||1|");
    EXPECT_TRUE(batch.columns[2]->is_null(1));
    EXPECT_FALSE(batch.columns[1]->is_null(1));
    EXPECT_EQ(shown(batch, 2), "-3|Kettle|0.05|1|");
    const Batch picked = pick(batch, std::vector<uint32_t>{2, 1});
    EXPECT_EQ(shown(picked, 0), "-3|Kettle|0.05|1|");
    EXPECT_EQ(picked.weight(1), -1);
  }
}

// Property: a dropped partial row leaves no trace. Fails if its strings stay in the heap, or its NULL appears in the next row.
TEST(Batch, drops_an_unfinished_row) {
  BatchBuilder builder(purchases());
  add_purchase(builder, 1, "Kettle", "20");
  builder.column(0).add_null();
  builder.column(1).add_text("half a row");
  builder.drop_unfinished_row();
  add_purchase(builder, 2, "Lamp", "35");
  const Batch batch = builder.finish();
  EXPECT_EQ(shown(batch, 0), "1|Kettle|20|1|");
  EXPECT_EQ(shown(batch, 1), "2|Lamp|35|1|");
}

// Property: rows survive a round trip through their encoding. Truncated bytes are rejected and leave the builder unchanged.
TEST(Row, round_trips) {
  BatchBuilder builder(purchases());
  add_purchase(builder, 412, "Heron rain jacket", "129.90");
  add_purchase(builder, 7, std::string_view("\0a", 2), "");
  const Batch batch = builder.finish();
  for (uint32_t row = 0; row < batch.rows; ++row) {
    std::string bytes;
    append_row(bytes, batch, row);
    ASSERT_TRUE(read_row(bytes, builder, -1).has_value());
    for (size_t size = 0; size < bytes.size(); ++size) {
      const auto cut = read_row(std::string_view(bytes).substr(0, size), builder);
      ASSERT_FALSE(cut.has_value()) << size;
      EXPECT_EQ(cut.error().code(), ErrorCode::kMalformedFile);
    }
    const auto values = read_row(bytes, *batch.schema);
    ASSERT_TRUE(values.has_value());
    EXPECT_EQ(text_of((*values)[1]), batch.columns[1]->text(row));
  }
  const Batch again = builder.finish();
  ASSERT_EQ(again.rows, batch.rows);
  EXPECT_EQ(again.weight(0), -1);
  for (uint32_t row = 0; row < batch.rows; ++row) EXPECT_EQ(shown(again, row), shown(batch, row));
}

// Property: an omitted column is NULL in every row of batches of any size, also after pick(), and a column with one value among
// NULLs keeps it. Fails if a shared column of NULLs has the size of an earlier batch.
TEST(Batch, omitted_columns_are_null) {
  BatchBuilder builder(purchases());
  builder.omit(std::vector<size_t>{1, 2});
  for (const uint32_t rows : {3U, 64U, 64U, 130U, 1U}) {
    for (uint32_t row = 0; row < rows; ++row) {
      builder.column(0).add(int64_t{row});
      row + 1 == rows ? builder.column(3).add(int32_t{7}) : builder.column(3).add_null();
      builder.end_row();
    }
    const Batch batch = builder.finish();
    const Batch last = pick(batch, std::vector<uint32_t>{rows - 1});
    for (const size_t column : {1U, 2U}) {
      ASSERT_EQ(batch.columns[column]->rows, rows);
      for (uint32_t row = 0; row < rows; ++row) EXPECT_TRUE(batch.columns[column]->is_null(row));
      EXPECT_TRUE(last.columns[column]->is_null(0));
    }
    EXPECT_EQ(text_of(last.columns[3]->value(0)), "7");
  }
}

}  // namespace
}  // namespace weir::columnar
