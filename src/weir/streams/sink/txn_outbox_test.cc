#include "weir/streams/sink/txn_outbox.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace weir::streams {
namespace {

using testing::ElementsAre;

// Runs one epoch with these changes: "key=value", or "key" for a deletion.
void run_epoch(TxnOutbox& outbox, uint64_t epoch, const std::vector<std::string>& changes, bool is_durable = true) {
  outbox.begin(epoch, TimestampMs(epoch));
  for (const std::string& change : changes) {
    const size_t at = change.find('=');
    outbox.add(change.substr(0, at), at == std::string::npos ? std::nullopt : std::optional(change.substr(at + 1)));
  }
  while (outbox.prepare_step()) {
  }
  if (is_durable) outbox.on_durable(epoch);
}

std::vector<std::string> texts_of(const TxnOutbox& outbox) {
  std::vector<std::string> texts;
  for (const TxnOutbox::Record& one : outbox.records(0)) texts.push_back(one.key + (one.value ? "=" + *one.value : ""));
  return texts;
}

// Property: a transaction has the newest record of each key that changed since the previous one, and is released only when it is
// durable. Fails if a transaction in flight grows, or if an epoch is split across two transactions.
TEST(TxnOutbox, each_transaction_ends_at_an_epoch_boundary) {
  TxnOutbox outbox(OutboxRecords::kNewestOfKey);
  run_epoch(outbox, 1, {"a=1", "b=1"});
  EXPECT_FALSE(outbox.ready()) << "no writer has opened the outbox";
  outbox.open({{1, 2}, {3, 4}});
  EXPECT_TRUE(outbox.needs_epoch());
  run_epoch(outbox, 2, {"b=2"}, false);
  EXPECT_FALSE(outbox.ready());
  EXPECT_TRUE(outbox.needs_sync());
  outbox.on_durable(2);
  ASSERT_EQ(outbox.ready(), 1);
  EXPECT_THAT(texts_of(outbox), ElementsAre("a=1", "b=2"));

  run_epoch(outbox, 3, {"a=3", "c=3"});
  run_epoch(outbox, 4, {"a=4", "b"});
  EXPECT_THAT(texts_of(outbox), ElementsAre("a=1", "b=2"));
  EXPECT_EQ(outbox.unsent(), 5);
  outbox.acknowledge();
  EXPECT_TRUE(outbox.needs_epoch());
  EXPECT_EQ(outbox.unsent(), 3);
  run_epoch(outbox, 5, {});
  ASSERT_EQ(outbox.ready(), 2);
  EXPECT_THAT(texts_of(outbox), ElementsAre("a=4", "b", "c=3"));
  outbox.acknowledge();
  run_epoch(outbox, 6, {});
  EXPECT_FALSE(outbox.ready());
  EXPECT_FALSE(outbox.needs_epoch());
  EXPECT_EQ(outbox.unsent(), 0);
}

// Property: after a restart the same transaction has the same number, so that its outcome can be looked up, and records without
// keys keep their order. Fails if a number is used twice, or if new records overtake old ones.
TEST(TxnOutbox, continues_after_a_restart) {
  TxnOutbox before(OutboxRecords::kUnkeyed);
  before.open({{1, 2}, {3, 4}});
  run_epoch(before, 1, {"=x"});
  before.acknowledge();
  run_epoch(before, 2, {"=1", "=2"});
  run_epoch(before, 3, {"=3"});
  TxnOutbox after(OutboxRecords::kUnkeyed);
  for (size_t i = 0; i < before.tables().size(); ++i) {
    before.tables()[i]->scan_all([&](std::string_view key, std::string_view row) {
      after.tables()[i]->put(key, row);
      return true;
    });
  }
  after.on_restored();
  ASSERT_EQ(after.ready(), 2);
  EXPECT_THAT(texts_of(after), ElementsAre("=1", "=2"));
  EXPECT_EQ(after.writer()->id, (Uuid{1, 2}));
  run_epoch(after, 4, {"=4"});
  after.acknowledge();
  run_epoch(after, 5, {});
  EXPECT_EQ(after.ready(), 3);
  EXPECT_THAT(texts_of(after), ElementsAre("=3", "=4"));
}

}  // namespace
}  // namespace weir::streams
