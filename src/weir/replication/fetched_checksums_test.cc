#include "weir/replication/fetched_checksums.h"

#include <gtest/gtest.h>

#include "weir/protocol/fetch.h"
#include "weir/protocol/frame.h"
#include "weir/storage/testing/log_kit.h"

namespace weir::replication {
namespace {

constexpr int16_t kCheckedFetchVersion = 15;

Bytes two_equal_batches() {
  const SharedBytes batch = storage::testing::make_batch({.records = 3});
  return storage::testing::joined({.slices = {batch, batch}});
}

// A response whose last partition has `records`, after valid ones.
SharedBytes fetch_body_ending_with(ByteView records) {
  protocol::FetchResponse response;
  response.responses.resize(2);
  for (auto& topic : response.responses)
    topic.partitions.emplace_back().records = protocol::Records(SharedBytes::copy_of(two_equal_batches()));
  response.responses.back().partitions.emplace_back().records = protocol::Records(SharedBytes::copy_of(records));
  protocol::FrameWriter out;
  EXPECT_TRUE(protocol::encode(out, response, kCheckedFetchVersion));
  return SharedBytes::copy_of(std::move(out).join());
}

// Property: a change of any byte that a CRC covers is found. Fails if a topic, a partition or a batch is skipped.
TEST(FetchedChecksums, finds_each_corrupt_byte) {
  const Bytes valid = two_equal_batches();
  for (size_t at = 0; at < valid.size(); ++at) {
    if (at % (valid.size() / 2) <= record::kMagicAt) continue;
    Bytes corrupt = valid;
    corrupt[at] ^= std::byte{1};
    EXPECT_FALSE(fetched_checksums_match(fetch_body_ending_with(corrupt), kCheckedFetchVersion)) << at;
  }
}

// Property: records may end anywhere, but a response may not. Fails if Kafka's truncated last batch counts as corrupt.
TEST(FetchedChecksums, accepts_a_truncated_last_batch) {
  const Bytes valid = two_equal_batches();
  for (size_t size = 0; size <= valid.size(); ++size) {
    const SharedBytes body = fetch_body_ending_with(ByteView(valid).first(size));
    EXPECT_TRUE(fetched_checksums_match(body, kCheckedFetchVersion)) << size;
    EXPECT_FALSE(fetched_checksums_match(body.slice(0, body.size() - 1), kCheckedFetchVersion)) << size;
  }
}

}  // namespace
}  // namespace weir::replication
