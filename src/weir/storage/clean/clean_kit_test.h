// Helpers for compaction tests: keyed batches, a consumer that replays a log as Kafka's does, and a single pass.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "weir/record/record.h"
#include "weir/storage/clean/cleaning_pass.h"
#include "weir/storage/testing/log_kit.h"

namespace weir::storage::testing {

struct KeyedRecord {
  std::string key;
  std::optional<std::string> value;
};

struct KeyedBatch {
  std::vector<KeyedRecord> records;
  TimestampMs timestamp = 1'764'000'000'000;  // of the first record; each later one adds 1
  codec::Compression compression = codec::Compression::kNone;
  ProducerId producer_id = kNoProducerId;
  ProducerEpoch producer_epoch = kNoProducerEpoch;
  int32_t base_sequence = -1;
  bool is_transactional = false;
};

inline SharedBytes make_keyed(const KeyedBatch& batch) {
  record::BatchBuilder builder({.compression = batch.compression,
                                .producer_id = batch.producer_id,
                                .producer_epoch = batch.producer_epoch,
                                .base_sequence = batch.base_sequence,
                                .is_transactional = batch.is_transactional});
  TimestampMs timestamp = batch.timestamp;
  const record::Header header{"h", as_bytes(std::string_view("x"))};
  for (const KeyedRecord& one : batch.records) {
    const std::optional<ByteView> value = one.value ? std::optional(as_bytes(std::string_view(*one.value))) : std::nullopt;
    builder.add(timestamp++, as_bytes(std::string_view(one.key)), value, {&header, 1});
  }
  codec::Codecs codecs;
  return SharedBytes::copy_of(*std::move(builder).build(codecs));
}

// A record as a consumer receives it.
struct Consumed {
  int64_t offset = 0;
  TimestampMs timestamp = 0;
  std::string key;
  std::optional<std::string> value;
  friend bool operator==(const Consumed&, const Consumed&) = default;
};

struct Replayed {
  std::vector<Consumed> committed;    // visible to read_committed
  std::vector<Consumed> uncommitted;  // visible to read_uncommitted
  std::string violation;

  // The last value of each key that is not deleted.
  std::map<std::string, std::string> table() const {
    std::map<std::string, std::string> values;
    for (const Consumed& one : committed) {
      if (one.value)
        values[one.key] = *one.value;
      else
        values.erase(one.key);
    }
    return values;
  }
};

// Processes the response to a fetch from `at` as Kafka's client does.
inline void consume(const ReadResult& read, std::vector<AbortedTransaction> aborted, Offset at, Replayed& seen) {
  std::ranges::sort(aborted, {}, &AbortedTransaction::first_offset);
  std::set<ProducerId> open;
  size_t next_aborted = 0;
  codec::Codecs codecs;
  Bytes scratch;
  const Bytes bytes = joined(read);
  record::Batches batches(bytes);
  for (;;) {
    const auto batch = batches.next();
    if (!batch || !*batch) return;
    const record::BatchView& view = *(*batch)->v2();
    if (!view.crc_matches()) seen.violation = fmt::format("the checksum of {} is wrong", view.base_offset());
    while (next_aborted < aborted.size() && aborted[next_aborted].first_offset <= view.last_offset())
      open.insert(aborted[next_aborted++].producer_id);
    if (view.is_control()) {
      const auto marker = record::parse_marker(view);
      if (marker && *marker && (*marker)->type == record::ControlType::kAbort) open.erase(view.producer_id());
      continue;
    }
    const bool is_aborted = view.is_transactional() && open.contains(view.producer_id());
    const auto records = record::read_records(view, codecs, 1 << 20, scratch);
    if (!records) seen.violation = records.error().describe();
    for (size_t i = 0; records && i < records->size(); ++i) {
      const record::Record& record = (*records)[i];
      if (record.offset < at) continue;
      Consumed one{record.offset.value(), record.timestamp, std::string(as_text(*record.key)), std::nullopt};
      if (record.value) one.value = std::string(as_text(*record.value));
      if (record.headers.count() != 1) seen.violation = fmt::format("the header of {} is gone", record.offset);
      seen.uncommitted.push_back(one);
      if (!is_aborted) seen.committed.push_back(std::move(one));
    }
  }
}

// Reads from `at` to the last stable offset in small fetches.
inline Task<Replayed> replay(Log& log, Offset at, size_t fetch_bytes = 700) {
  Replayed seen;
  const Offset end = log.last_stable_offset(log.noted_high_watermark());
  while (at < end && seen.violation.empty()) {
    const Result<ReadResult> read = co_await log.read(at, end, fetch_bytes, true);
    if (!read || read->next_offset <= at) {
      seen.violation = fmt::format("read at {} of {}: {}", at, end, read ? "nothing" : read.error().describe());
      break;
    }
    const auto aborted = co_await log.aborted_transactions(at, read->next_offset);
    if (!aborted)
      seen.violation = aborted.error().describe();
    else
      consume(*read, *aborted, at, seen);
    at = read->next_offset;
  }
  co_return seen;
}

inline Task<std::shared_ptr<CleaningPass>> clean_once(runtime::Environment& env, Log& log, PassOptions options) {
  const auto pass = std::make_shared<CleaningPass>(options, std::make_shared<Throttle>());
  EXPECT_TRUE(CleanableLog(log).begin(pass));
  EXPECT_TRUE(co_await pass->finished.wait(env.executor));
  co_return pass;
}

}  // namespace weir::storage::testing
