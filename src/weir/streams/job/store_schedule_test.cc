#include "weir/streams/job/store_schedule.h"

#include <gtest/gtest.h>

namespace weir::streams {
namespace {

constexpr MonoTime kLastStore{1'000'000'000'000};

// How long after the last store the changes are stored.
Duration store_delay(StoreSchedule::Place place, const StoreDemand& demand) {
  StoreSchedule schedule(place, 1s);
  schedule.on_stored(kLastStore);
  const MonoTime due = schedule.due(demand, kLastStore);
  if (due > kLastStore) {
    EXPECT_FALSE(schedule.end_epoch(demand, false, MonoTime{due.ns - 1}));
    EXPECT_EQ(schedule.has_deferred(), place == StoreSchedule::Place::kTopic);
  }
  EXPECT_TRUE(schedule.end_epoch(demand, false, due));
  EXPECT_FALSE(schedule.has_deferred());
  return due - kLastStore;
}

TEST(StoreSchedule, a_directory_defers_only_what_nothing_waits_for) {
  const auto delay = [](const StoreDemand& demand) { return store_delay(StoreSchedule::Place::kDirectory, demand); };
  EXPECT_EQ(delay({}), 0s);
  EXPECT_EQ(delay({.is_catching_up = true}), 1s);
  EXPECT_EQ(delay({.must_not_wait = true, .is_catching_up = true}), 0s);
  EXPECT_EQ(delay({.reads_other_jobs = true}), 1s);
  EXPECT_EQ(delay({.has_unsynced_output = true, .reads_other_jobs = true}), 0s);
  EXPECT_EQ(delay({.view_subscriptions = 10}), 0s);
  EXPECT_EQ(delay({.view_subscriptions = 30}), 3s);
  EXPECT_EQ(delay({.view_subscriptions = 3000}), 10s);
  EXPECT_EQ(delay({.is_first = true, .view_subscriptions = 30}), 0s);
  EXPECT_EQ(delay({.is_awaited = true, .view_subscriptions = 30}), 0s);
}

TEST(StoreSchedule, a_topic_gets_one_record_at_a_time) {
  const auto delay = [](const StoreDemand& demand) { return store_delay(StoreSchedule::Place::kTopic, demand); };
  EXPECT_EQ(delay({.view_subscriptions = 3000}), 100ms);
  EXPECT_EQ(delay({.is_catching_up = true}), 1s);
  EXPECT_EQ(delay({.is_awaited = true}), 0s);
  EXPECT_EQ(delay({.has_unsynced_output = true}), 0s);
  EXPECT_EQ(delay({.is_awaited = true, .is_appending = true}), 1s);
  EXPECT_EQ(delay({.must_not_wait = true, .is_appending = true}), 0s);
}

// Fails if a part is left without the record of its epoch, or if a compaction waits for changes.
TEST(StoreSchedule, an_idle_epoch_is_stored_only_after_a_part_or_for_a_compaction) {
  StoreSchedule schedule(StoreSchedule::Place::kTopic, 1s);
  EXPECT_FALSE(schedule.end_epoch(std::nullopt, false, kLastStore));
  EXPECT_FALSE(schedule.has_deferred());
  EXPECT_TRUE(schedule.end_epoch(std::nullopt, true, kLastStore));
  schedule.on_part_stored();
  EXPECT_TRUE(schedule.end_epoch(std::nullopt, false, kLastStore));
  EXPECT_FALSE(schedule.end_epoch(std::nullopt, false, kLastStore));
}

}  // namespace
}  // namespace weir::streams
