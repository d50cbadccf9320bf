// Appends the links of one call of TopicLog::append(), and finds out whether they count.
//
// An acknowledgement proves that a batch counts only if the batch is stored directly after the last record that was processed.
// Otherwise the records in between are read. After an error the same batches are sent again; a duplicate is void.
//
// Errors: kProducerFenced, with the state before the other writer's link; those of RecordReader.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "weir/chain/record_reader.h"
#include "weir/chain/trimmer.h"
#include "weir/protocol/produce.h"

namespace weir::chain {

// The state of one TopicLog that reading and appending share.
struct LogCursor {
  LogCursor(SharedClient& shared, const LogTopic& topic, const LogOptions& options)
      : options(options), partition(shared, topic), reader(partition), trimmer(partition, this->options) {}

  // Whether the record at the position counts.
  bool counts(const LogRecord& record) const {
    return record.link && (chain.counts(*record.link) || options.planted.counts_every_link);
  }
  void advance(const Link& link) {
    chain.advance(link);
    trimmer.observe(link, chain);
  }

  LogOptions options;
  PartitionClient partition;
  RecordReader reader;
  Trimmer trimmer;
  ChainState chain;
  Uuid next_id;  // of this writer's next link; never reused
};

class Appender {
 public:
  explicit Appender(LogCursor& log) : log_(log) {}

  // Resolves once all frames count. Without frames, it appends an empty link.
  Task<Result<void>> append(std::vector<NewFrame> frames, client::Patience patience);

 private:
  static constexpr size_t kBatchesInFlightMax = 8;
  struct Batch : LinkBatch {
    std::shared_ptr<Exchange<protocol::ProduceRequest>> sent = nullptr;
    Offset sent_at = kNoOffset;  // the position at that time
  };

  void send(Batch& batch);
  Task<Result<void>> settle_oldest(client::Patience patience);
  Result<void> process_buffered();
  void forget_requests();

  LogCursor& log_;
  std::vector<Batch> batches_;  // encoded and not known to count, oldest first
  size_t window_ = kBatchesInFlightMax;
  std::optional<size_t> lane_;
  bool has_frames_left_ = true;  // some are not encoded yet
};

}  // namespace weir::chain
