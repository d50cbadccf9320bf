#include "weir/coordinator/txn/record.h"

#include <gtest/gtest.h>

#include "weir/protocol/versioned.h"
#include "weir/record/batch.h"

namespace weir::coordinator::txn {
namespace {

Bytes from_hex(std::string_view hex) {
  const auto digit = [](char c) { return c <= '9' ? c - '0' : c - 'a' + 10; };
  Bytes bytes;
  for (size_t i = 0; i < hex.size(); i += 2) bytes.push_back(static_cast<std::byte>(digit(hex[i]) * 16 + digit(hex[i + 1])));
  return bytes;
}

// Encodes and decodes `record`. `value` receives the encoded value.
Result<std::optional<TxnRecord>> reload(const TxnRecord& record, int16_t level, Bytes* value = nullptr) {
  codec::Codecs codecs;
  WEIR_TRY(const SharedBytes batch, write_record(record, level, 1'000, codecs));
  WEIR_TRY(const record::BatchView view, record::BatchView::parse(batch.view()));
  Bytes scratch;
  WEIR_TRY(const auto records, record::read_records(view, codecs, 1 << 20, scratch));
  EXPECT_EQ(records.size(), 1u);
  if (value != nullptr) value->assign(records[0].value->begin(), records[0].value->end());
  return read_record(records[0]);
}

// A PrepareCommit record written by Apache Kafka 4.3.1, from tests/broker/golden/kafka.records.
constexpr std::string_view kKafkasKey = "00000006636f70696572";
constexpr std::string_view kKafkasValue =
    "0001000000000000000100010000ea6002030c676f6c64656e2d636f7079020000000000135f5f636f6e73756d65725f6f666673657473020000001f0000"
    "0001"
    "a213e218cb000001a213e217e0020008000000000000000102020002";

// Property: a record written by Kafka is decoded correctly and round-trips with the same fields. Fails if migrating a log
// directory would lose a transaction or commit it with another epoch.
TEST(TxnRecord, reads_a_record_written_by_kafka) {
  const Bytes key = from_hex(kKafkasKey);
  const Bytes value = from_hex(kKafkasValue);
  record::Record record;
  record.key = key;
  record.value = value;
  const auto read = read_record(record);
  ASSERT_TRUE(read && *read && (*read)->state) << (read ? "skipped" : read.error().describe());
  EXPECT_EQ((*read)->id, "copier");
  const TxnState& state = *(*read)->state;
  EXPECT_EQ(state.producer, (Producer{ProducerId(1), ProducerEpoch(1)}));
  EXPECT_EQ(state.previous_id, ProducerId(1));
  EXPECT_EQ(state.status, Status::kPrepareCommit);
  EXPECT_EQ(state.txn_version, TxnVersion::kVersion2);
  EXPECT_EQ(state.timeout_ms, 60'000);
  EXPECT_EQ(state.partitions,
            (std::set<TopicPartition>{{"golden-copy", PartitionIndex(0)}, {"__consumer_offsets", PartitionIndex(31)}}));
  Bytes written;
  const auto again = reload(**read, 2, &written);
  ASSERT_TRUE(again && *again);
  EXPECT_EQ((*again)->state, state);
  EXPECT_EQ(written.size(), value.size()) << "only the order of topics differs";
}

// Property: below level 1 the value has version 0, which older brokers can read. The partition list is null in the Empty state.
TEST(TxnRecord, value_version_follows_the_feature_level) {
  TxnRecord record{.id = "a", .state = TxnState{}};
  record.state->producer = {ProducerId(4), ProducerEpoch(2)};
  Bytes value;
  ASSERT_TRUE(reload(record, 0, &value));
  EXPECT_EQ(protocol::leading_number(ByteView(value)).value(), 0);
  ASSERT_TRUE(reload(record, 1, &value));
  EXPECT_EQ(protocol::leading_number(ByteView(value)).value(), 1);
  EXPECT_EQ(value[2 + 8 + 2 + 4 + 1], std::byte(0)) << "null";
  record.state->status = Status::kCompleteCommit;
  ASSERT_TRUE(reload(record, 1, &value));
  EXPECT_EQ(value[2 + 8 + 2 + 4 + 1], std::byte(1)) << "empty";
}

// Property: a tombstone deletes the ID, unknown types and versions are skipped, and a corrupt record is an error.
TEST(TxnRecord, handles_tombstones_unknown_and_corrupt_records) {
  const auto gone = reload({.id = "a", .state = std::nullopt}, 2);
  ASSERT_TRUE(gone && *gone);
  EXPECT_FALSE((*gone)->state);

  const Bytes key = from_hex(kKafkasKey);
  const Bytes later_key = from_hex("00010001");
  const Bytes later_value = from_hex("0009ff");
  record::Record record;
  record.key = later_key;
  EXPECT_TRUE(read_record(record) && !*read_record(record));
  record.key = key;
  record.value = later_value;
  EXPECT_TRUE(read_record(record) && !*read_record(record));
  const Bytes cut = from_hex(kKafkasValue.substr(0, 40));
  record.value = cut;
  EXPECT_EQ(read_record(record).error().code(), ErrorCode::kCorruptMessage);
}

}  // namespace
}  // namespace weir::coordinator::txn
