// The compaction decisions that need no log: the key table, the record filter and log selection.
#include "weir/storage/clean/clean_kit_test.h"

namespace weir::storage {
namespace {

using namespace testing;

constexpr HashSecret kReferenceSecret{0x0706050403020100, 0x0f0e0d0c0b0a0908};
constexpr TimestampMs kNow = 1'764'000'100'000;
constexpr int64_t kRetention = 5000;

KeyHash hash_of_count(size_t count) {
  Bytes input;
  for (size_t i = 0; i < count; ++i) input.push_back(static_cast<std::byte>(i));
  return SipHash(kReferenceSecret).hash(input);
}

// Property: the hash matches the reference vectors of SipHash-2-4-128. Fails if a round or constant is wrong, which could make
// two keys collide and lose one of them.
TEST(KeyTable, hash_matches_the_reference_vectors) {
  EXPECT_EQ(hash_of_count(0), (KeyHash{0xe6a825ba047f81a3, 0x930255c71472f66d}));
  EXPECT_EQ(hash_of_count(9), (KeyHash{0xabbad90a06994426, 0xed716dbb028b7fc4}));
}

// Property: each key maps to its last offset, and a full table rejects new keys and keeps the old ones. Fails if a search ends at
// another key's slot.
TEST(KeyTable, stores_the_last_offset_of_each_key) {
  KeyTable table({1, 2}, Offset(1000), 500, 0.9);
  const auto key = [](int i) { return fmt::format("key {}", i); };
  for (int round = 0; round < 2; ++round) {
    for (int i = 0; i < 500; ++i) EXPECT_TRUE(table.put(table.hash(as_bytes(key(i))), Offset(1000 + round * 500 + i)));
  }
  EXPECT_FALSE(table.put(table.hash(as_bytes(key(500))), Offset(2000)));
  EXPECT_TRUE(table.put(table.hash(as_bytes(key(7))), Offset(2001)));
  for (int i = 0; i < 500; ++i) EXPECT_EQ(table.last(table.hash(as_bytes(key(i)))), Offset(i == 7 ? 2001 : 1500 + i));
  EXPECT_EQ(table.last(table.hash(as_bytes(key(500)))), kNoOffset);
  EXPECT_FALSE(table.put(table.hash(as_bytes(key(7))), Offset(1000 + (int64_t{1} << 32))));
}

std::vector<SegmentToClean> three_segments() {
  return {{Offset(0), Offset(10), 100, 1, 1000, 2000},
          {Offset(10), Offset(20), 100, 1, 2000, 3000},
          {Offset(20), Offset(30), 300, 1, 3000, 4000}};
}

// Property: a pass ends at a segment boundary, before unstable and too recent records. Fails if it ends inside a segment, where a
// transaction may be open.
TEST(CleaningSelection, ends_before_uncleanable_segments) {
  const auto segments = three_segments();
  EXPECT_EQ(cleanable_end(segments, Offset(0), Offset(30), {}, 10'000), Offset(30));
  EXPECT_EQ(cleanable_end(segments, Offset(0), Offset(29), {}, 10'000), Offset(20));
  EXPECT_EQ(cleanable_end(segments, Offset(15), Offset(5), {}, 10'000), Offset(15));
  EXPECT_EQ(cleanable_end(segments, Offset(0), Offset(30), {.lag_ms_min = 7001}, 10'000), Offset(10));
  EXPECT_EQ(cleanable_end(segments, Offset(0), Offset(30), {.lag_ms_min = 7000}, 10'000), Offset(20));
}

// Property: internal topics come first, then the dirtiest log that is dirty enough, overdue or partially cleaned. Clean logs are
// never selected.
TEST(CleaningSelection, internal_topics_come_first) {
  const Candidate quite{.dirty_stats = {.clean_bytes = 40, .dirty_bytes = 60}};
  const Candidate very{.dirty_stats = {.clean_bytes = 10, .dirty_bytes = 90}};
  const Candidate hardly{.dirty_stats = {.clean_bytes = 90, .dirty_bytes = 10}};
  Candidate internal = quite;
  internal.is_internal = true;
  EXPECT_EQ(choose(std::vector{quite, very, hardly}), 1u);
  EXPECT_EQ(choose(std::vector{very, internal}), 1u);
  EXPECT_EQ(choose(std::vector{hardly, Candidate{.is_partial = true}}), std::nullopt);
  Candidate overdue = hardly;
  overdue.dirty_stats.overdue_ms = 1;
  EXPECT_EQ(choose(std::vector{hardly, overdue}), 1u);
}

// Property: a merged segment stays within the limits for bytes, index entries and 32-bit relative offsets.
TEST(CleaningSelection, groups_fit_one_segment) {
  const SegmentToClean copied{.base_offset = Offset(10), .bytes = 61, .index_entries = 1};
  SegmentToClean next{.base_offset = Offset(20), .next_offset = Offset(30), .bytes = 900, .index_entries = 5};
  EXPECT_TRUE(fits_in_group(copied, next, {.bytes = 961, .index_entries = 6}));
  EXPECT_FALSE(fits_in_group(copied, next, {.bytes = 960, .index_entries = 6}));
  EXPECT_FALSE(fits_in_group(copied, next, {.bytes = 961, .index_entries = 5}));
  next.next_offset = Offset(int64_t{INT32_MAX} + 12);
  EXPECT_FALSE(fits_in_group(copied, next, {.bytes = 961, .index_entries = 6}));
}

// The consecutive batches of a log, cleaned repeatedly as by a CleaningPass.
class RecordFilterTest : public ::testing::Test {
 protected:
  void add(const KeyedBatch& batch, int32_t epoch = 3) { place(make_keyed(batch), epoch); }
  void place(const SharedBytes& batch, int32_t epoch = 3) {
    record::set_base_offset(batch.mutable_view(), end_);
    record::set_leader_epoch(batch.mutable_view(), LeaderEpoch(epoch));
    log_.insert(log_.end(), batch.view().begin(), batch.view().end());
    end_ = record::BatchView::parse(batch.view())->next_offset();
  }
  void clean(TimestampMs now) {
    KeyTable keys({1, 2}, Offset(0), 100, 0.9);
    ProducerLastBatches producers = producers_;
    KeyScan scan(Offset(0), keys, TransactionTracker(aborted_), producers, codecs_);
    for_each([&](const record::AnyBatch& batch, bool) { EXPECT_TRUE(scan.add(batch).value()); });
    RecordFilter filter({.end = end_,
                         .now = now,
                         .delete_retention_ms = kRetention,
                         .replicas_in_sync = replicas_in_sync_,
                         .cleaned_end = cleaned_end_},
                        keys, producers, TransactionTracker(aborted_), codecs_);
    Bytes out;
    for_each([&](const record::AnyBatch& batch, bool) { EXPECT_TRUE(filter.add(batch, out)); });
    (void)filter.end_file(out);
    log_ = std::move(out);
    aborted_ = filter.take_aborted();
  }
  template <typename Visit>
  void for_each(Visit visit) {
    record::Batches batches(log_);
    for (auto batch = batches.next(); batch && *batch; batch = batches.next()) visit(**batch, batches.position() == log_.size());
  }
  // Returns one line for each record, marker and empty batch.
  std::vector<std::string> records() {
    std::vector<std::string> found;
    for_each([&](const record::AnyBatch& batch, bool) {
      EXPECT_TRUE(batch.crc_matches());
      Bytes scratch;
      if (batch.v2()->is_control()) {
        found.push_back(fmt::format("{} marker", batch.first_offset()));
        return;
      }
      const auto all = record::read_records(batch, codecs_, 1 << 20, scratch);
      ASSERT_TRUE(all) << all.error().describe();
      if (all->empty()) found.push_back(fmt::format("{} to {} empty", batch.first_offset(), batch.last_offset()));
      for (const record::Record& one : *all) {
        found.push_back(fmt::format("{} {}={} at {}", one.offset, as_text(*one.key), one.value ? as_text(*one.value) : "-",
                                    one.timestamp - 1'764'000'000'000));
      }
    });
    return found;
  }

  using Lines = std::vector<std::string>;
  Bytes log_;
  Offset end_{0};
  bool replicas_in_sync_ = true;
  Offset cleaned_end_{INT64_MAX};
  std::vector<AbortedTransaction> aborted_;
  ProducerLastBatches producers_;
  codec::Codecs codecs_;
};

// Property: the last record of a key is unchanged and keeps its compression type. A tombstone is retained for delete.retention.ms
// after the first pass. Fails if its horizon moves with each pass, or its timestamp changes with the horizon.
TEST_F(RecordFilterTest, tombstones_stay_until_their_horizon) {
  for (const auto codec : {codec::Compression::kNone, codec::Compression::kZstd, codec::Compression::kLz4}) {
    log_.clear();
    end_ = Offset(0);
    add({.records = {{"a", "1"}, {"b", "1"}, {"c", "1"}}, .compression = codec});
    add({.records = {{"a", std::nullopt}, {"b", "2"}}, .compression = codec});
    add({.records = {{"z", "9"}}});
    const Lines with_tombstone = {"2 c=1 at 2", "3 a=- at 0", "4 b=2 at 1", "5 z=9 at 0"};
    clean(kNow);
    EXPECT_EQ(records(), with_tombstone);
    clean(kNow + kRetention - 1);
    EXPECT_EQ(records(), with_tombstone);
    for_each([&](const record::AnyBatch& batch, bool is_last) {
      EXPECT_EQ(batch.v2()->compression(), is_last ? codec::Compression::kNone : codec);
      EXPECT_EQ(batch.leader_epoch(), LeaderEpoch(3));
    });
    clean(kNow + kRetention);
    EXPECT_EQ(records(), (Lines{"2 c=1 at 2", "4 b=2 at 1", "5 z=9 at 0"}));
  }
}

// Property: aborted records are removed at once and supersede nothing. Their marker is removed one horizon after the first pass
// that finds none of them. Fails if a marker is removed before its data, or an aborted record supersedes a key.
TEST_F(RecordFilterTest, a_marker_outlives_its_data) {
  const ProducerId id(7);
  add({.records = {{"a", "1"}}});
  add({.records = {{"a", "2"}},
       .producer_id = id,
       .producer_epoch = ProducerEpoch(0),
       .base_sequence = 0,
       .is_transactional = true});
  place(make_marker(record::ControlType::kAbort, id, ProducerEpoch(0)));
  add({.records = {{"z", "9"}}});
  aborted_ = {{id, Offset(1), Offset(2), Offset(3)}};
  const Lines with_marker = {"0 a=1 at 0", "2 marker", "3 z=9 at 0"};
  clean(kNow);
  EXPECT_EQ(records(), with_marker);
  EXPECT_EQ(aborted_.size(), 1u);  // a consumer that has read the data still needs the abort
  clean(kNow + 10 * kRetention);   // the marker gets its horizon only now
  EXPECT_EQ(records(), with_marker);
  EXPECT_TRUE(aborted_.empty());
  clean(kNow + 11 * kRetention);
  EXPECT_EQ(records(), (Lines{"0 a=1 at 0", "3 z=9 at 0"}));
}

// Property: while a replica is out of sync, superseded and aborted records are removed, but tombstones and markers neither start
// their retention time nor expire. Fails if a replica that returns late can miss a deletion or an abort.
TEST_F(RecordFilterTest, tombstones_and_markers_wait_for_replicas) {
  const ProducerId id(7);
  add({.records = {{"a", "1"}}});
  add({.records = {{"b", "1"}},
       .producer_id = id,
       .producer_epoch = ProducerEpoch(0),
       .base_sequence = 0,
       .is_transactional = true});
  place(make_marker(record::ControlType::kAbort, id, ProducerEpoch(0)));
  add({.records = {{"a", std::nullopt}}});
  add({.records = {{"z", "9"}}});
  aborted_ = {{id, Offset(1), Offset(2), Offset(3)}};
  TimestampMs now = kNow;
  for (const bool in_sync : {false, false, false, true, false}) {
    replicas_in_sync_ = in_sync;
    now += 10 * kRetention;
    clean(now);
    EXPECT_EQ(records(), (Lines{"2 marker", "3 a=- at 0", "4 z=9 at 0"})) << now - kNow;
  }
  replicas_in_sync_ = true;
  clean(now);
  EXPECT_EQ(records(), (Lines{"4 z=9 at 0"}));
}

// Property: a tombstone that arrives with an expired horizon survives the first pass of this log. Fails if one pass removes a
// record and its tombstone, between which a new replica may be copying.
TEST_F(RecordFilterTest, a_copied_tombstone_survives_the_first_pass) {
  add({.records = {{"a", std::nullopt}}});
  add({.records = {{"z", "9"}}});
  clean(kNow);
  cleaned_end_ = Offset(0);
  clean(kNow + kRetention);
  EXPECT_EQ(records(), (Lines{"0 a=- at 0", "1 z=9 at 0"}));
  cleaned_end_ = end_;
  clean(kNow + kRetention);
  EXPECT_EQ(records(), (Lines{"1 z=9 at 0"}));
}

// Property: the last batch of an active producer and the last batch of the file are retained as empty batches. Fails if a
// producer is rejected after a restart because its last sequence number is lost.
TEST_F(RecordFilterTest, last_batches_are_retained_empty) {
  const ProducerId id(7);
  add({.records = {{"a", "1"}, {"b", "1"}}, .producer_id = id, .producer_epoch = ProducerEpoch(0), .base_sequence = 40});
  add({.records = {{"a", "2"}, {"b", "2"}}, .compression = codec::Compression::kZstd});
  add({.records = {{"a", "3"}, {"b", "3"}, {"a", std::nullopt}}});
  add({.records = {{"b", std::nullopt}}});
  producers_[id] = {.data = Offset(1), .epoch = ProducerEpoch(0)};
  clean(kNow);
  clean(kNow + kRetention);
  EXPECT_EQ(records(), (Lines{"0 to 1 empty", "7 to 7 empty"}));
  for_each([&](const record::AnyBatch& batch, bool is_last) {
    if (!is_last) EXPECT_EQ(batch.v2()->last_sequence(), 41);
  });
  producers_.clear();
  clean(kNow + kRetention);
  EXPECT_EQ(records(), (Lines{"7 to 7 empty"}));
}

// Property: a batch with a CRC mismatch fails the pass. Fails if it is rewritten with a new CRC, which hides the corruption.
TEST_F(RecordFilterTest, a_corrupt_batch_is_not_rewritten) {
  add({.records = {{"a", "1"}, {"b", "1"}}});
  log_.back() ^= std::byte{1};
  KeyTable keys({1, 2}, Offset(0), 100, 0.9);
  RecordFilter filter({.end = end_, .now = kNow}, keys, producers_, TransactionTracker({}), codecs_);
  Bytes out;
  for_each([&](const record::AnyBatch& batch, bool) {
    const auto retained = filter.add(batch, out);
    ASSERT_FALSE(retained);
    EXPECT_EQ(retained.error().code(), ErrorCode::kCorruptMessage);
  });
}

}  // namespace
}  // namespace weir::storage
