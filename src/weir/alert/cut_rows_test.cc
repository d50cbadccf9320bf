#include <gtest/gtest.h>

#include "weir/alert/alert_fixture_test.h"
#include "weir/streams/state/spill.h"

namespace weir::alert {
namespace {

class CapturedAlert : public ::testing::Test {
 protected:
  CapturedAlert() { restart(); }

  void restart() {
    streams::SourceDefinition source = shop_source();
    source.checkpoint_topic = "checkpoints";
    Definition definition = hesitant_shopper();
    definition.delay_us = 0;
    const auto before = std::exchange(alert_, std::make_unique<AlertDataflow>(definition, std::vector{source}));
    for (size_t i = 0; before != nullptr && i < before->tables().size(); ++i) {
      before->tables()[i]->scan_all([&](std::string_view key, std::string_view row) {
        alert_->tables()[i]->put(key, row);
        return true;
      });
    }
    alert_->on_restored();
  }

  std::vector<std::string> run(const std::vector<ShopEvent>& events, TimestampUs watermark, bool is_held = false) {
    alert_->change(0, shop_batch(events));
    const streams::Frontier at{.epoch = ++epoch_, .watermark = watermark, .now = second(60), .is_held = is_held};
    while (alert_->finish_epoch(at) == streams::Step::kMoreOutput) streams::spill_to_memory(alert_->spillable_tables());
    return deliver_all(*alert_);
  }

  static std::vector<ShopEvent> looks(int64_t user, double from) {
    return {{user, "look", second(from)}, {user, "look", second(from + 1)}, {user, "look", second(from + 2)}};
  }

  std::unique_ptr<AlertDataflow> alert_;
  uint64_t epoch_ = 0;
};

// Property: rows with different times that are released together are seen together, also after a restart. Fails if a held epoch
// is evaluated or lost, or if each row joins the tick of its own time: user 1 would then fire before the purchase.
TEST_F(CapturedAlert, sees_no_part_of_a_release) {
  EXPECT_TRUE(run(looks(1, 0), second(20), true).empty());
  EXPECT_TRUE(run(looks(2, 3), second(20), true).empty());
  restart();
  EXPECT_TRUE(run({{1, "buy", second(9)}}, second(8)).empty());
  restart();
  EXPECT_EQ(run({}, second(20)), std::vector<std::string>{"2@shop.example"});
}

// Property: each release keeps its own tick, and none overtakes another. Fails if waiting releases are merged, so that user 1
// never fires, or are sorted by time, so that user 2 does.
TEST_F(CapturedAlert, sees_releases_in_order) {
  run(looks(1, 1), second(0));
  run({{1, "buy", second(9)}, {2, "buy", second(9)}}, second(0));
  run(looks(2, 4), second(0));
  EXPECT_EQ(run({}, second(20)), std::vector<std::string>{"1@shop.example"});
}

}  // namespace
}  // namespace weir::alert
