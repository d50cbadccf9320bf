// Fetches and decodes the records of one topic once, and delivers them to any number of subscriptions.
//
// The reader works in rounds. It collects records until it has enough, until none arrive for kIdleTimeout, or for
// kCollectTimeMax. It then decodes them, on several worker threads if they are many, and appends the chunks to the queues. It
// waits for the schemas that the records name. It pauses while a queue is full. If other subscriptions wait meanwhile, it has the
// slow ones moved to another reader.
//
// Owner: TopicReaders, which destroys the reader when run() has returned.
//
// Shard: runs on the engine's shard.
//
// Invariants:
// - In each partition, the reader is at or before all of its subscriptions. Each receives the records from its own position on.
// - No subscription is added while a round is being decoded. Subscriptions may be removed at any time.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "weir/runtime/task_group.h"
#include "weir/streams/memory_budget.h"
#include "weir/streams/source/chunk_layout.h"
#include "weir/streams/source/decoded_chunk.h"
#include "weir/streams/source/topic_consumer.h"
#include "weir/streams/source/topic_subscription.h"

namespace weir::streams {

class TopicReaders;

class TopicReader {
 public:
  static constexpr Duration kIdleTimeout = 5ms;
  static constexpr Duration kCollectTimeMax = 50ms;
  // How long slow subscriptions may keep others waiting, in total, before the reader has next reached the end of the topic.
  static constexpr Duration kDelayMax = 50ms;
  // A queue is full when it has reached one of these sizes.
  static constexpr size_t kQueueRecordsMax = 32'768;
  static constexpr size_t kQueueBytesMax = 8 << 20;

  // Starts at the positions in `start`. Its other fields are reported until the brokers have responded.
  TopicReader(TopicReaders& owner, const TopicScan& scan, TopicProgress start);

  // Returns when the last subscription has been removed.
  runtime::Task<void> run();

  void add(TopicSubscription& subscription);
  // Does not wake the reader, so that it is safe while a crashed machine is being destroyed. Call wake() afterwards.
  void remove(TopicSubscription& subscription);
  void wake();
  // Removes the first chunk from the queue of a subscription.
  DecodedChunkPtr take(TopicSubscription& subscription);

  const TopicScan& scan() const { return consumer_.scan(); }
  const std::vector<TopicSubscription*>& subscriptions() const { return subscriptions_; }
  // The positions are those after the delivered chunks.
  const TopicProgress& progress();
  // Whether more records were available when the last round ended.
  bool expects_more() const { return expects_more_; }
  std::optional<Error> transient_error() const { return schema_error_ ? schema_error_ : consumer_.transient_error(); }
  // The memory of fetched records and of the longest queue.
  size_t buffered_bytes() const;

  bool is_validated() const { return consumer_.is_validated(); }
  bool is_decoding() const { return is_decoding_; }
  // False if the reader has ended or failed, or has a subscription that would delay others.
  bool can_merge() const;

 private:
  // A part of a round that one thread decodes.
  struct DecodeTask {
    ChunkDecoder* decoder;
    std::span<const ChunkRecords> records;
    std::span<DecodedChunkPtr> chunks;
    size_t bytes;
  };
  bool is_full(const TopicSubscription& subscription) const;
  bool has_full_queue() const;
  runtime::Task<void> wait_for_room();
  void separate_slow_subscriptions();
  runtime::Task<Result<void>> collect();
  runtime::Task<void> fetch_schemas();
  runtime::Task<void> decode_and_deliver(size_t threads_max);
  void deliver_round(std::span<const ChunkRecords> records, std::span<const DecodedChunkPtr> chunks);
  static runtime::Task<void> decode(TopicReader* self, DecodeTask task);
  void deliver(const DecodedChunkPtr& chunk);
  void notify_subscriptions();
  void fail_subscriptions(const Error& error);
  void update_decodings();
  void update_progress();
  void count_buffers();
  size_t decode_threads() const;

  TopicReaders& owner_;
  runtime::Environment& env_;
  TopicConsumer consumer_;
  std::vector<TopicSubscription*> subscriptions_;
  Boundaries boundaries_;
  TopicProgress progress_;
  std::optional<MonoTime> progress_updated_at_;

  std::vector<RecordSlice> collected_;  // the records of the current round, or those that the last one left
  size_t collected_bytes_ = 0;
  bool expects_more_ = false;
  bool is_decoding_ = false;
  bool has_failed_ = false;
  bool has_new_subscriptions_ = false;  // the set has changed since update_decodings()
  Decodings decodings_;
  std::optional<Error> schema_error_;                    // why the current round waits for a registry
  runtime::StopSource unused_;                           // stopped when the last subscription has left during a round
  std::vector<std::unique_ptr<ChunkDecoder>> decoders_;  // one for each task of a round

  size_t queue_bytes_max_ = kQueueBytesMax;
  Duration delayed_ = {};  // see kDelayMax
  MemoryAccount buffers_;
  runtime::WaitQueue wakeups_;
  runtime::TaskGroup decode_tasks_;
};

}  // namespace weir::streams
