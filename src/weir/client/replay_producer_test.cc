#include "weir/client/replay_producer.h"

#include <gtest/gtest.h>

#include "weir/record/builder.h"
#include "weir/record/sequence.h"

namespace weir::client {
namespace {

Bytes batch_of(int64_t producer, int32_t sequence, int records) {
  record::BatchBuilder builder(record::BatchOptions{});
  for (int i = 0; i < records; ++i) builder.add(0, std::nullopt, as_bytes("x"));
  codec::Codecs codecs;
  Bytes batch = *std::move(builder).build(codecs);
  record::set_producer(batch, ProducerId(producer), ProducerEpoch(0), sequence);
  return batch;
}

// Property: a batch counts as stored if the log has a batch of the same producer that ends at or after it, also across sequence
// wraparound. Fails if the first batch after the wraparound counts as old, so that it would be sent twice.
TEST(LogTail, detects_stored_batches) {
  LogTail tail;
  EXPECT_EQ(tail.offset_after(batch_of(7, 0, 1)), std::nullopt);
  tail.add(ProducerId(7), ProducerEpoch(0), 4, Offset(100));
  EXPECT_EQ(tail.offset_after(batch_of(7, 0, 5)), Offset(100));
  EXPECT_EQ(tail.offset_after(batch_of(7, 0, 2)), Offset(100));
  EXPECT_EQ(tail.offset_after(batch_of(7, 5, 1)), std::nullopt);
  EXPECT_EQ(tail.offset_after(batch_of(8, 0, 1)), std::nullopt);

  const auto last = static_cast<int32_t>(record::kSequenceCount - 1);
  LogTail wrapped;
  wrapped.add(ProducerId(7), ProducerEpoch(0), last - 1, Offset(100));
  EXPECT_EQ(wrapped.offset_after(batch_of(7, last, 3)), std::nullopt);
  wrapped.add(ProducerId(7), ProducerEpoch(0), 1, Offset(103));
  wrapped.add(ProducerId(7), ProducerEpoch(0), last - 1, Offset(100));
  EXPECT_EQ(wrapped.offset_after(batch_of(7, last, 3)), Offset(103));
  EXPECT_EQ(wrapped.offset_after(batch_of(7, last - 1, 1)), Offset(103));
  EXPECT_EQ(wrapped.offset_after(batch_of(7, 2, 1)), std::nullopt);
}

}  // namespace
}  // namespace weir::client
