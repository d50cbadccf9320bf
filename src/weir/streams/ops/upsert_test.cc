#include "weir/streams/ops/upsert.h"

#include <gtest/gtest.h>

#include <map>

#include "weir/base/prng.h"

namespace weir::streams {
namespace {

using columnar::TypeKind;

// Property: what comes out adds up, epoch after epoch, to the newest row of each key, without those whose last record says that
// they are gone. Fails when a row that changes twice in an epoch leaves something behind.
TEST(Upsert, newest_row_of_each_key) {
  const auto schema =
      std::make_shared<const columnar::Schema>(columnar::Schema{{{"id", {TypeKind::kBigint}}, {"price", {TypeKind::kBigint}}}});
  PlanNode node{.kind = PlanNode::Kind::kUpsert, .schema = schema};
  node.key = {0};
  Upsert upsert(node, "goods");
  Prng random(1);
  std::map<int64_t, int64_t> newest;
  std::map<std::pair<int64_t, int64_t>, int64_t> shown;
  for (int epoch = 1; epoch <= 200; ++epoch) {
    columnar::BatchBuilder builder(schema);
    // Some epochs have more keys than a batch has rows.
    const int rows = epoch % 50 == 0 ? 2000 : static_cast<int>(random.below(30));
    for (int i = 0; i < rows; ++i) {
      const int64_t id = random.between(1, epoch % 50 == 0 ? 5000 : 20);
      const int64_t price = random.between(1, 4);
      const bool is_gone = random.chance(30);
      builder.column(0).add(id);
      if (is_gone)
        builder.column(1).add_null();
      else
        builder.column(1).add(price);
      builder.end_row(is_gone ? -1 : 1);
      if (is_gone)
        newest.erase(id);
      else
        newest[id] = price;
    }
    Output out;
    EXPECT_EQ(upsert.change(0, builder.finish(), out), Step::kDone);
    for (Step step = Step::kFull; step == Step::kFull;) step = upsert.settle({}, out);
    for (const Batch& batch : out.batches) {
      for (uint32_t row = 0; row < batch.rows; ++row)
        shown[{batch.columns[0]->get<int64_t>(row), batch.columns[1]->get<int64_t>(row)}] += batch.weight(row);
    }
    std::erase_if(shown, [](const auto& one) { return one.second == 0; });
    std::map<std::pair<int64_t, int64_t>, int64_t> expected;
    for (const auto& row : newest) expected[row] = 1;
    ASSERT_EQ(shown, expected) << "epoch " << epoch;
  }
}

}  // namespace
}  // namespace weir::streams
