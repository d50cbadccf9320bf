// Reads partitions that the caller names: fetches ahead from every leader, keeps a bounded stock, hands it out batch by batch.
//
// Owner    the program; borrows the cluster, which outlives it. close() before destroying it.
// Shard    one.
// Holds    - each partition's records come in order, none twice, none left out but those of aborted transactions (with
//            read_committed), control records, and what the broker has deleted or compacted
//          - one request is under way per broker; the stock is fetched on only below prefetch_bytes, and a partition has at
//            most kChunksMax answers in it
//          - an answer that does not come through in time is asked for again by half, so that a slow way is no dead end
//          - the leader epoch of the last record is sent along: a log that was cut behind us is noticed
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>

#include "weir/client/admin.h"
#include "weir/client/cluster.h"
#include "weir/client/fetch_session.h"
#include "weir/codec/compression.h"
#include "weir/record/record.h"
#include "weir/runtime/event.h"
#include "weir/runtime/worker_pool.h"

namespace weir::client {

// Where to begin.
struct Start {
  enum class Kind : uint8_t { kBeginning, kEnd, kOffset, kTimestamp };
  Kind kind = Kind::kBeginning;
  int64_t value = 0;  // the offset, or milliseconds
  LeaderEpoch leader_epoch = kNoLeaderEpoch;  // of the record before the offset, when known: tells a log that was cut
  Uuid topic_id{};                            // of which the offset is, when known
};

struct ConsumerOptions {
  Duration wait_max = 500ms;  // the broker waits that long for bytes_min
  int32_t bytes_min = 1;
  int32_t bytes_max = 50 << 20;
  int32_t partition_bytes_max = 1 << 20;
  size_t prefetch_bytes = 32 << 20;
  size_t batch_bytes_max = 512 << 20;  // of one batch without compression
  bool read_committed = false;
  bool checks_crc = true;
  // Where to go on when the offset is not in the log; none: the error is the caller's.
  std::optional<Start::Kind> reset;
  // A log that was cut behind us (kOffsetOutOfRange) and a topic that was made anew (kUnknownTopicId) are the caller's too. Else
  // the new topic is read from its beginning.
  bool keeps_to_its_log = false;
  // A topic that is deleted while it is read is waited for: it may be made again. Else that is kUnknownTopicOrPartition.
  bool waits_for_topic = false;
  // What the broker deleted before it was read is passed over, and told by take_gap(). Else that is kOffsetOutOfRange, or `reset`, as
  // is an offset behind the end in any case.
  bool passes_gaps = false;
  // If not null, these threads verify, decompress and parse the batches of large responses. They outlive the consumer.
  runtime::WorkerPool* workers = nullptr;
};

// Offsets that were deleted before they were read: from `first` to before `next`.
struct Gap {
  PartitionKey partition;
  Offset first;
  Offset next;
};

// The records of one batch. Views live as long as this.
struct ConsumedBatch {
  std::string topic;
  PartitionIndex partition;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  std::vector<record::Record> records;
  SharedBytes bytes;
  Bytes scratch;
};

class Consumer {
 public:
  static constexpr size_t kChunksMax = 2;

  Consumer(Cluster& cluster, ConsumerOptions options);
  ~Consumer();

  // Adds a partition, or moves one that is there already (what was fetched of it is dropped).
  void assign(std::string topic, PartitionIndex partition, Start start);
  void unassign(const std::string& topic, PartitionIndex partition);

  // The next batch with a record in it; none when the patience's deadline passes first. Errors: kCancelled; of a partition,
  // with its name, each once, after which that partition rests: kOffsetOutOfRange, kCorruptMessage, and what a broker refuses.
  Task<Result<std::optional<ConsumedBatch>>> poll(Patience patience);
  // The partition that the last error of poll was of. Assign it again to go on.
  const std::optional<PartitionKey>& failed() const { return failed_; }
  // The oldest gap that was not told yet; only with passes_gaps.
  std::optional<Gap> take_gap();
  // Why brokers cannot be asked now; none when the last request was answered.
  const std::optional<Error>& trouble() const { return trouble_; }
  // Set while a leader responds but has not delivered a partition's next record for `at_least`: it reports a storage error, or
  // waits for tiered storage. The consumer keeps its position and retries.
  std::optional<Error> stall(Duration at_least) const;

  // The offset of the next record that poll may return, also after an error: what could not be read is not behind us. None until
  // it is known.
  std::optional<Offset> position(const std::string& topic, PartitionIndex partition) const;
  // The leader epoch of what poll returned last.
  LeaderEpoch position_epoch(const std::string& topic, PartitionIndex partition) const;
  // Where poll stops for now: the last stable offset with read_committed, else the high watermark. kNoOffset before the first response.
  Offset readable_end(const std::string& topic, PartitionIndex partition) const;
  // When a broker last said that nothing lies behind position(). None: something does, or nobody has said yet.
  std::optional<MonoTime> end_heard(const std::string& topic, PartitionIndex partition) const;

  // The end of the last batch before position() that compaction has removed records from, or from before; else kNoOffset.
  Offset compacted_until(const std::string& topic, PartitionIndex partition) const;

  // The size of the fetched batches that poll has not finished with.
  size_t buffered_bytes() const { return stock_bytes_; }
  // Changes ConsumerOptions::prefetch_bytes, which must be positive. Batches that were fetched already are kept.
  void set_prefetch_bytes(size_t bytes) { options_.prefetch_bytes = bytes; }

  // A poll that waits returns none now; without one, the next poll does.
  void interrupt() {
    interrupted_ = true;
    news_.notify_all();
  }

  Task<void> close();

 private:
  // The first batches of a chunk, as a worker has read them. It stops before a batch that has an error.
  struct ReadAhead {
    std::deque<ConsumedBatch> batches;
    bool is_done = false;
  };
  struct Chunk {
    SharedBytes bytes;
    size_t stock_bytes = 0;  // what it has added to stock_bytes_
    std::shared_ptr<ReadAhead> ahead;
    size_t at = 0;  // of the next batch
    std::vector<std::pair<Offset, ProducerId>> aborted;  // by first offset; those behind `at` are gone
    std::map<ProducerId, bool> aborting;
  };
  struct Stall {
    MonoTime since;
    bool has_storage_error = false;
    bool is_logged = false;
  };
  // A partition since it was assigned: assigned anew it is another Place, and what was asked for this one changes nothing.
  struct Place {
    PartitionKey key;
    Start start;
    std::optional<Offset> fetch_from;
    std::optional<Offset> deliver_from;
    std::optional<Offset> gap_from;  // where the log has nothing, until it is known where it begins
    LeaderEpoch last_epoch = kNoLeaderEpoch;     // of what was fetched last
    LeaderEpoch deliver_epoch = kNoLeaderEpoch;  // of what was handed out last
    Offset high_watermark = kNoOffset;
    Offset readable_end = kNoOffset;
    Offset compacted_until = kNoOffset;
    std::optional<MonoTime> end_heard;  // with fetch_from as high watermark
    BrokerId leader = kNoBroker;
    LeaderEpoch leader_epoch = kNoLeaderEpoch;
    Uuid topic_id;
    std::deque<Chunk> chunks;
    MonoTime not_before;
    int failures = 0;
    std::optional<Error> error;
    std::optional<Stall> stall;
    bool rests = false;
  };
  struct Fetcher {
    bool running = false;
    FetchSession session;
    int halvings = 0;       // of what is asked for: answers did not come through in time
    int good_answers = 0;   // since the last one that did not
  };
  using PlacePtr = std::shared_ptr<Place>;

  void start_what_is_due();
  MonoTime next_due() const;
  bool is_fetchable(const Place& place) const;
  static Task<void> resolve(Consumer* self);
  Task<Result<void>> resolve_topic(std::string topic);
  Task<Result<std::vector<PlacePtr>>> begin_at(std::string topic, std::vector<PlacePtr> places, int64_t timestamp, Patience patience);
  bool is_current(const PlacePtr& place) const;
  static Task<void> fetch_from(Consumer* self, BrokerId broker);
  struct Asked {
    PlacePtr place;
    Offset offset;
  };
  // What one request asks of one broker.
  struct Round {
    std::vector<FetchSession::Wanted> wanted;  // by key
    std::map<PartitionKey, Asked> asked;       // the same
    bool omits_backlog = false;                // a partition is left out only because its stock is full
    int16_t version_max = INT16_MAX;
    int16_t version = -1;                      // in which it was sent; none: it was not
  };
  Round next_round(BrokerId broker, const Fetcher& fetcher) const;
  Task<bool> fetch_once(BrokerId broker, Fetcher& fetcher);
  Task<Result<protocol::FetchResponse>> ask(ConnectionPtr connection, Fetcher& fetcher, Round& round, Patience patience);
  void round_failed(Fetcher& fetcher, const Round& round, const Error& error);
  void take_all(const Round& round, protocol::FetchResponse& answer);
  void take(const Asked& asked, protocol::FetchResponse::PartitionData& answer);
  void hear_end(Place& place);
  void note_stall(Place& place, bool has_storage_error);
  static Error stall_error(const Place& place);
  void take_records(Place& place, protocol::FetchResponse::PartitionData& answer);
  static Error not_in_the_log(const Place& place, Offset offset);
  void out_of_range(Place& place);
  bool has_new_topic(Place& place, const Topic& topic);
  void again_later(Place& place, bool refresh);
  Result<std::optional<ConsumedBatch>> next_batch(Place& place);
  Result<void> read_batch(const record::BatchView& view, codec::Codecs& codecs, ConsumedBatch& out) const;
  static Task<void> read_ahead(Consumer* self, PartitionKey key, SharedBytes bytes, std::shared_ptr<ReadAhead> ahead);
  bool is_aborted(Chunk& chunk, const record::BatchView& batch) const;

  Cluster& cluster_;
  runtime::Environment& env_;
  ConsumerOptions options_;
  Admin admin_;
  codec::Codecs codecs_;
  std::map<PartitionKey, PlacePtr> places_;
  std::map<BrokerId, Fetcher> fetchers_;
  std::optional<PartitionKey> last_polled_;
  MonoTime returned_at_;  // when poll or a broker last returned records
  std::optional<PartitionKey> failed_;
  std::optional<Error> trouble_;
  std::deque<Gap> gaps_;
  size_t stock_bytes_ = 0;
  size_t reading_ahead_ = 0;  // chunks
  bool resolving_ = false;
  bool interrupted_ = false;
  rpc::Lane lane_;
  runtime::WaitQueue news_;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::client
