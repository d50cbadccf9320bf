#include "weir/streams/job/dataflow_memory.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <string_view>
#include <vector>
#include "weir/streams/job/dataflow.h"

#include "weir/streams/state/observed_files_test.h"
#include "weir/streams/state/table_rows.h"

namespace weir::streams {
namespace {

constexpr uint64_t kSpillingLimit = 8 << 20;
constexpr size_t kSpillingRowBytes = 2000;
constexpr size_t kSpillingRowsPerEpoch = 50;
constexpr size_t kEpochsPerLimit = kSpillingLimit / kSpillingRowBytes / kSpillingRowsPerEpoch;

// A dataflow with one table, and the part of a job's loop that concerns its memory.
class SpillingDataflow final : public Dataflow {
 public:
  explicit SpillingDataflow(MemoryLimits limits, uint64_t spill_max = UINT64_MAX)
      : memory(*this, limits, [this] { stopped = memory.over_limit(); }) {
    memory.enable_spilling(files.options(spill_max));
  }

  const std::string& name() const override { return table.name(); }
  std::string plan_text() const override { return ""; }
  const std::vector<std::string>& inputs() const override { return inputs_; }
  Step change(size_t, const Batch&) override { return Step::kDone; }
  Step finish_epoch(const Frontier&) override { return Step::kDone; }
  const std::vector<Batch>& changes() const override { return changes_; }
  void publish(const Frontier&) override {}
  std::vector<Table*> tables() override { return {&table}; }
  std::vector<Table*> spillable_tables() override { return tables(); }

  void grow(size_t epochs) {
    for (; epochs > 0 && !stopped; --epochs) {
      memory.step([&] {
        for (size_t i = 0; i < kSpillingRowsPerEpoch; ++i) table.edit(std::to_string(table.size()), kSpillingRowBytes);
      });
      if (memory.is_near_limit()) table.take_changes([](std::string_view, std::optional<std::string_view>) {});
      while (!stopped && memory.spill_step()) {
      }
    }
  }

  Result<void> recover(size_t epochs) {
    const std::string row(kSpillingRowBytes, 'r');
    for (; epochs > 0; --epochs) {
      for (size_t i = 0; i < kSpillingRowsPerEpoch; ++i) table.rows().restore(std::to_string(table.size()), row);
      for (bool has_more = true; has_more;) {
        WEIR_TRY(has_more, memory.spill_recovered_step());
      }
    }
    return {};
  }

  ObservedFiles files;
  Table table{"rows", Table::Order::kHashed};
  std::optional<OverLimit> stopped;
  DataflowMemory memory;

 private:
  std::vector<std::string> inputs_;
  std::vector<Batch> changes_;
};

// Property: a full disk stops a dataflow only when its memory is full too, with a reason and a size that lets it resume. Fails if
// a state that fits into memory is stopped, or if spilling is not tried again.
TEST(DataflowMemory, a_full_disk_stops_only_what_does_not_fit) {
  SpillingDataflow dataflow({.account_max = kSpillingLimit});
  dataflow.files.is_full = true;
  dataflow.grow(kEpochsPerLimit * 3 / 4);
  ASSERT_FALSE(dataflow.stopped);
  dataflow.files.is_full = false;
  dataflow.grow(kEpochsPerLimit * 2);
  ASSERT_FALSE(dataflow.stopped);
  dataflow.files.is_full = true;
  dataflow.grow(kEpochsPerLimit * 2);
  ASSERT_TRUE(dataflow.stopped);
  EXPECT_TRUE(dataflow.stopped->reason.contains("cannot spill to disk: no space")) << dataflow.stopped->reason;
  EXPECT_LT(dataflow.stopped->bytes, kSpillingLimit);
}

// Property: the spill limit is never exceeded, and is named when it stops a dataflow. Fails if the dataflow would resume at once.
TEST(DataflowMemory, stops_at_the_spill_limit) {
  SpillingDataflow dataflow({.account_max = kSpillingLimit}, 2 * kSpillingLimit);
  dataflow.grow(kEpochsPerLimit * 4);
  ASSERT_TRUE(dataflow.stopped);
  EXPECT_TRUE(dataflow.stopped->reason.contains("weir.sql.spill.max")) << dataflow.stopped->reason;
  EXPECT_GT(dataflow.stopped->bytes, kSpillingLimit);
  EXPECT_GT(dataflow.memory.spilled_bytes(), kSpillingLimit);
  EXPECT_LE(dataflow.memory.spilled_bytes(), 2 * kSpillingLimit);
}

// Property: an unreadable row stops the dataflow, and its epoch must not be stored. Fails if the step continues without the row.
TEST(DataflowMemory, a_failed_read_stops_the_dataflow) {
  SpillingDataflow dataflow({.account_max = kSpillingLimit});
  dataflow.grow(kEpochsPerLimit);
  dataflow.files.fails_reads = true;
  bool has_continued = false;
  dataflow.memory.uninterruptible_step([&] {
    dataflow.table.erase("0");
    has_continued = true;
  });
  EXPECT_FALSE(has_continued);
  EXPECT_TRUE(dataflow.memory.is_damaged());
  ASSERT_TRUE(dataflow.stopped);
  EXPECT_TRUE(dataflow.stopped->reason.contains("I/O error")) << dataflow.stopped->reason;
}

// Property: a table with one row stays in memory. Fails if View::missing(), which cannot report an error, could read from disk.
TEST(DataflowMemory, a_single_row_is_not_spilled) {
  SpillingDataflow dataflow({.account_max = kSpillingLimit});
  dataflow.table.rows().restore("only", std::string(kSpillingLimit * 3 / 4, 'r'));
  while (dataflow.memory.spill_step()) {
  }
  EXPECT_EQ(dataflow.memory.spilled_bytes(), 0U);
}

// Property: dataflows spill when their shared budget is short, although each is far below it. Fails if only its own size counts.
TEST(DataflowMemory, a_short_budget_makes_dataflows_spill) {
  MemoryBudget budget(2 * kSpillingLimit);
  SpillingDataflow first({.budget = &budget});
  SpillingDataflow second({.budget = &budget});
  SpillingDataflow third({.budget = &budget});
  for (size_t epoch = 0; epoch < kEpochsPerLimit * 2; ++epoch) {
    for (SpillingDataflow* const dataflow : {&first, &second, &third}) dataflow->grow(1);
  }
  EXPECT_FALSE(first.stopped || second.stopped || third.stopped);
}

// Property: recovery stays within the memory limit whatever the spill limit is, and fails rather than load far more. Fails if a
// view that stopped at the spill limit could not be opened for reading.
TEST(DataflowMemory, recovery_spills) {
  SpillingDataflow dataflow({.account_max = kSpillingLimit}, 1);
  ASSERT_TRUE(dataflow.recover(kEpochsPerLimit * 3));
  EXPECT_LT(dataflow.memory.table_bytes(), kSpillingLimit);
  dataflow.files.is_full = true;
  EXPECT_TRUE(dataflow.recover(kEpochsPerLimit));
  EXPECT_FALSE(dataflow.recover(kEpochsPerLimit * 2));
}

}  // namespace
}  // namespace weir::streams
