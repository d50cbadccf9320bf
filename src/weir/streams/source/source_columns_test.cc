#include "weir/streams/source/source_columns.h"

#include <gtest/gtest.h>

namespace weir::streams {
namespace {

using columnar::make_column;
using columnar::TypeKind;

PlanPtr a_source(size_t columns) {
  columnar::Schema schema;
  for (size_t i = 0; i < columns; ++i) schema.fields.push_back({"c" + std::to_string(i), {TypeKind::kBigint}});
  PlanNode node{.kind = PlanNode::Kind::kSource, .schema = std::make_shared<const columnar::Schema>(schema), .name = "events"};
  return std::make_shared<const PlanNode>(std::move(node));
}

ExpressionPtr bigint_column(size_t index) { return make_column(index, {TypeKind::kBigint}, "c" + std::to_string(index)); }

// Property: every column that a step uses is read, whether or not it is in the result. Fails if a condition, a filter or a
// window's time column is overlooked, so that its column would be NULL.
TEST(SourceColumns, includes_every_column_that_a_plan_reads) {
  const PlanPtr source = a_source(9);
  EXPECT_EQ(columns_read(*source, "events"), (std::vector<size_t>{0, 1, 2, 3, 4, 5, 6, 7, 8}));
  EXPECT_EQ(columns_read(*source, "others"), std::vector<size_t>());

  PlanNode window{.kind = PlanNode::Kind::kWindow, .schema = a_source(11)->schema, .inputs = {source}, .time_column = 3};
  const auto windowed = std::make_shared<const PlanNode>(std::move(window));
  columnar::Aggregate sum{columnar::AggregateKind::kSum, bigint_column(5), false, bigint_column(7), {TypeKind::kNumeric}};
  PlanNode group{.kind = PlanNode::Kind::kGroup,
                 .schema = a_source(2)->schema,
                 .inputs = {windowed},
                 .columns = {bigint_column(10)},
                 .aggregates = {sum}};
  EXPECT_EQ(columns_read(group, "events"), (std::vector<size_t>{3, 5, 7}));

  PlanNode map{.kind = PlanNode::Kind::kMap,
               .schema = a_source(1)->schema,
               .inputs = {source},
               .condition = bigint_column(8),
               .columns = {bigint_column(1)}};
  EXPECT_EQ(columns_read(map, "events"), (std::vector<size_t>{1, 8}));
}

}  // namespace
}  // namespace weir::streams
