#include "weir/backup/stored_outbox.h"

#include <gtest/gtest.h>

#include "weir/record/builder.h"
#include "weir/streams/sink/batch_outbox.h"
#include "weir/streams/sink/txn_outbox.h"

namespace weir::backup {
namespace {

constexpr Uuid kOriginalTopic{1, 1};
constexpr Uuid kRestoredTopic{2, 2};
constexpr TimestampMs kOutboxTime = 5000;

void store_epoch(streams::Outbox& outbox, uint64_t epoch, const std::vector<std::string>& values) {
  outbox.begin(epoch, kOutboxTime);
  for (const std::string& value : values) outbox.add("", value);
  while (outbox.prepare_step()) {
  }
  outbox.on_durable(epoch);
}

// Passes the tables of `from` through a StoredOutbox, for a topic that has `written`, into `to`.
void restore_outbox(streams::Outbox& from, bool is_transactional, ByteView written, streams::Outbox& to) {
  StoredOutbox stored{is_transactional};
  StoredRows* const tables[] = {&stored.pending, &stored.notes};  // they follow `waiting`
  for (size_t i = 0; i < 2; ++i) {
    from.tables()[i + 1]->scan_all(
        [&](std::string_view key, std::string_view row) { return tables[i]->emplace(key, row).second; });
  }
  EXPECT_EQ(stored.topic(), kOriginalTopic);
  codec::Codecs codecs;
  EXPECT_TRUE(stored.remove_written(0, *record::BatchView::parse(written), codecs));
  stored.retarget(kRestoredTopic, {ProducerId(77), ProducerEpoch(0)}, {3, 3},
                  [](int32_t, int64_t offset) { return offset - 10; });
  for (size_t i = 0; i < 2; ++i) {
    for (const auto& [key, row] : *tables[i]) to.tables()[i + 1]->put(key, row);
  }
  to.on_restored();
}

// Property: of two pending batches, the one that the backup lacks is sent, as the first of a new producer. Fails if the other is
// repeated, or if the old producer or topic remains.
TEST(StoredOutbox, sends_only_the_batches_that_the_backup_lacks) {
  streams::BatchOutbox original(streams::OutboxRecords::kUnkeyed);
  original.open({{ProducerId(5), ProducerEpoch(0)}, kOriginalTopic, {Offset(10)}, 1000});
  store_epoch(original, 1, {"a"});
  store_epoch(original, 2, {"b", "c"});
  SharedBytes written = SharedBytes::copy_of(original.next().front().bytes.view());
  record::set_base_offset(written.mutable_view(), Offset(10));
  streams::BatchOutbox restored(streams::OutboxRecords::kUnkeyed);
  restore_outbox(original, false, written.view(), restored);
  EXPECT_EQ(restored.unsent(), 2U);
  const SharedBytes next = restored.next().front().bytes;
  const record::BatchView batch = *record::BatchView::parse(next.view());
  EXPECT_EQ(batch.producer_id(), ProducerId(77));
  EXPECT_EQ(batch.base_sequence(), 0);
  EXPECT_TRUE(batch.crc_matches());
  EXPECT_EQ(restored.topic(), kRestoredTopic);
  EXPECT_EQ(restored.safe_offset(PartitionIndex(0)), Offset(0));
}

// Property: a pending transaction keeps exactly the records that the backup lacks. Fails if equal records are all removed, if an
// acknowledged record counts as a pending one, or if the remaining records are not numbered from 0.
TEST(StoredOutbox, sends_the_rest_of_a_transaction) {
  for (const int64_t offset : {10, 11}) {
    streams::TxnOutbox original(streams::OutboxRecords::kUnkeyed);
    original.open({{9, 9}, kOriginalTopic});
    store_epoch(original, 1, {"a"});
    original.acknowledge({{PartitionIndex(0), Offset(11)}});
    store_epoch(original, 2, {"a", "a", "b"});
    record::BatchBuilder builder(
        {.producer_id = ProducerId(5), .producer_epoch = ProducerEpoch(0), .base_sequence = 0, .is_transactional = true});
    builder.add(kOutboxTime, std::nullopt, as_bytes("a"), {});
    codec::Codecs codecs;
    Bytes written = *std::move(builder).build(codecs);
    record::set_base_offset(written, Offset(offset));
    streams::TxnOutbox restored(streams::OutboxRecords::kUnkeyed);
    restore_outbox(original, true, written, restored);
    const size_t expected = offset == 10 ? 3 : 2;
    ASSERT_EQ(restored.records(0).size(), expected);
    EXPECT_EQ(restored.records(expected - 1).size(), 1U);
    EXPECT_EQ(restored.records(0).back().value, "b");
    EXPECT_EQ(restored.writer()->topic, kRestoredTopic);
    EXPECT_NE(restored.writer()->id, original.writer()->id);
  }
}

}  // namespace
}  // namespace weir::backup
