#include "weir/connect/sink/commit_outbox.h"

#include <algorithm>
#include <map>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "weir/streams/state/spill.h"

namespace weir::connect {
namespace {

using OutboxTestRows = std::map<int64_t, int64_t>;

// An outbox of (key, value) rows, with a job that can crash and a target that stores what it is sent.
class CommitOutboxTest : public testing::Test {
 protected:
  CommitOutboxTest() { restart(); }

  // Continues from the last durable epoch.
  void restart() {
    outbox = std::make_unique<CommitOutbox>(SinkRows{.name = "s", .schema = schema, .key = std::vector<size_t>{0}},
                                            CommitPolicy{.interval = {}, .bytes = 1 << 20});
    outbox->set_limits(64, UINT64_MAX);
    for (streams::Table* const table : outbox->tables()) {
      for (const auto& [key, row] : durable_tables[table->name()]) table->put(key, row);
    }
    outbox->on_restored();
    outbox->on_caught_up();
    view = durable_view;
    is_open = false;
  }

  // A value of 0 deletes the row.
  void change(int64_t key, int64_t value) {
    columnar::BatchBuilder delta(schema);
    for (const auto& [cell, weight] : {std::pair{value, 1}, std::pair{view[key], -1}}) {
      if (cell == 0) continue;
      delta.column(0).add(key);
      delta.column(1).add(cell);
      delta.end_row(weight);
    }
    view[key] = value;
    if (value == 0) view.erase(key);
    outbox->add(delta.finish(), 0);
  }

  void finish_epoch() {
    for (++epoch; outbox->finish_step(epoch, 0);) {
    }
    results.push_back(view);
  }

  void sync() {
    for (streams::Table* const table : outbox->tables()) {
      std::map<std::string, std::string>& stored = durable_tables[table->name()];
      stored.clear();
      table->scan_all([&](std::string_view key, std::string_view row) { return stored.emplace(key, row).second; });
    }
    streams::spill_to_memory(outbox->spillable_tables());
    durable_view = view;
    outbox->on_durable(epoch);
  }

  void write(bool is_acknowledged) {
    if (!std::exchange(is_open, true)) ASSERT_TRUE(outbox->open({progress}, std::to_string(++connections)));
    const std::optional<SinkCommit> commit = outbox->ready();
    if (!commit) return;
    ASSERT_EQ(commit->previous_id, progress.id);
    ASSERT_EQ(commit->progress.number, progress.number + 1);
    OutboxTestRows written = target;
    PartialCommit partial;
    uint64_t position = 0;
    for (columnar::Batch rows = outbox->read(position); rows.rows > 0; rows = outbox->read(position)) {
      for (uint32_t row = 0; row < rows.rows; ++row, ++partial.rows) {
        const auto key = rows.columns[0]->get<int64_t>(row);
        if (rejected_keys.contains(key))
          partial.rejected.push_back({partial.rows, 1});
        else if (rows.weight(row) > 0)
          written[key] = rows.columns[1]->get<int64_t>(row);
        else
          ASSERT_TRUE(written.erase(key) == 1 || has_rejected);
      }
    }
    has_rejected = has_rejected || !partial.rejected.empty();
    outbox->set_partial(partial, writes_dead_letters && commit->is_retry);
    if (!outbox->ready()) return;  // the transaction waits for the rejections to be durable
    target = std::move(written);
    progress = commit->progress;
    if (is_acknowledged) outbox->acknowledge();
    is_open = is_acknowledged;
  }

  void drain() {
    for (int i = 0; i < 100; ++i) {
      finish_epoch();
      sync();
      write(true);
    }
  }

  const columnar::SchemaPtr schema = std::make_shared<columnar::Schema>(
      columnar::Schema{{{"k", {columnar::TypeKind::kBigint}}, {"v", {columnar::TypeKind::kBigint}}}});
  std::unique_ptr<CommitOutbox> outbox;
  uint64_t epoch = 0;
  int connections = 0;
  bool is_open = false;
  OutboxTestRows view;
  std::vector<OutboxTestRows> results{{}};  // after each epoch
  OutboxTestRows durable_view;
  std::map<std::string, std::map<std::string, std::string>> durable_tables;
  OutboxTestRows target;
  SinkProgress progress;
  std::set<int64_t> rejected_keys;
  bool has_rejected = false;
  bool writes_dead_letters = false;
};

// Property: with crashes and lost responses at any point, the target always has the result of some epoch, and finally the last
// one. Fails if a commit is sent before it is durable, sent twice, skipped, or mixed with later changes.
TEST_F(CommitOutboxTest, TargetFollowsTheResultThroughCrashes) {
  std::minstd_rand random(1);
  for (int step = 0; step < 1500; ++step) {
    for (auto changes = random() % 4; changes > 0; --changes) {
      const auto key = static_cast<int64_t>(random() % 12);
      change(key, static_cast<int64_t>(random() % 4));
    }
    finish_epoch();
    if (random() % 2 == 0) sync();
    if (random() % 2 == 0) ASSERT_NO_FATAL_FAILURE(write(random() % 3 != 0));
    if (random() % 10 == 0) restart();
    ASSERT_NE(std::find(results.rbegin(), results.rend(), target), results.rend()) << step;
  }
  drain();
  EXPECT_EQ(target, view);
  EXPECT_GT(progress.number, 30U);
  for (const streams::Table* const table : outbox->spillable_tables()) EXPECT_EQ(table->size(), 0U) << table->name();
}

// Property: a row that the target rejects for a while arrives after a retry or a RESEND, unless a later change has replaced it.
// Fails if a crash forgets a rejected row, or if a retry writes an old version over a newer one.
TEST_F(CommitOutboxTest, RejectedRowsArriveLater) {
  std::minstd_rand random(2);
  for (int round = 1; round <= 60; ++round) {
    writes_dead_letters = round % 2 == 0;
    for (int step = 0; step < 60; ++step) {
      const auto key = static_cast<int64_t>(random() % 12);
      if (random() % 2 == 0) change(key, static_cast<int64_t>(random() % 4));
      if (random() % 6 == 0 && rejected_keys.erase(key) == 0) rejected_keys.insert(key);
      if (random() % 4 == 0) outbox->request_retry();
      finish_epoch();
      if (random() % 3 != 0) sync();
      ASSERT_NO_FATAL_FAILURE(write(random() % 4 != 0));
      if (random() % 12 == 0) restart();
    }
    rejected_keys.clear();
    drain();
    writes_dead_letters ? outbox->request_resend(round) : outbox->request_retry();
    drain();
    ASSERT_EQ(target, view) << round;
    ASSERT_EQ(outbox->pending_since(), std::nullopt) << round;
    for (const streams::Table* const table : outbox->spillable_tables()) ASSERT_EQ(table->size(), 0U) << table->name();
  }
  EXPECT_GT(outbox->dead_letters(), 10U);
  EXPECT_EQ(outbox->unkept_dead_letters(), 0U);
}

// Property: pending rows are blamed only if the target has accepted a row since it refused the newest of them. Fails if what a
// service accepted before its key expired counts against later rows.
TEST_F(CommitOutboxTest, BlameNeedsALaterAcceptance) {
  outbox->on_accepted();
  outbox->on_refused();
  EXPECT_FALSE(outbox->blames_pending_rows());
  outbox->on_accepted();
  EXPECT_TRUE(outbox->blames_pending_rows());
  outbox->on_refused();
  EXPECT_FALSE(outbox->blames_pending_rows());
}

// Property: a sink continues only from its own last commit. Fails if it accepts another writer's commit of the same number, or
// an older commit of its own.
TEST_F(CommitOutboxTest, RejectsUnexpectedProgress) {
  drain();
  const SinkProgress older = progress;
  change(1, 1);
  drain();
  change(1, 2);
  finish_epoch();
  sync();
  restart();
  EXPECT_FALSE(outbox->open({{.id = "other", .number = progress.number + 1, .offsets = ""}}, "a"));
  EXPECT_FALSE(outbox->open({older}, "a"));
  EXPECT_FALSE(outbox->open({}, "a"));
  EXPECT_TRUE(outbox->open({progress}, "a"));
}

// Property: a first commit that is to follow another commit than before waits for a durable epoch. Fails if a writer that was
// fenced, and can store nothing, could send its first commit again after those of its successor.
TEST_F(CommitOutboxTest, NewBaseMustBeDurable) {
  ASSERT_TRUE(outbox->open({}, "a"));
  change(1, 1);
  finish_epoch();
  finish_epoch();
  sync();
  ASSERT_TRUE(outbox->ready());
  ASSERT_TRUE(outbox->open({{.id = "successor", .number = 2, .offsets = ""}}, "b"));
  EXPECT_FALSE(outbox->ready());
  EXPECT_TRUE(outbox->needs_epoch(0));
  finish_epoch();
  EXPECT_FALSE(outbox->ready());
  sync();
  EXPECT_EQ(outbox->ready().value_or(SinkCommit()).previous_id, "successor");
}

}  // namespace
}  // namespace weir::connect
