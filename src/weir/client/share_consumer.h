// A member of a share group (KIP-932). Each record is acquired by one member at a time.
//
// Owner: the caller. Borrows the cluster, which outlives it. Call close() before destroying it.
//
// Shard: confined to a single shard. Calls to poll() and close() must not overlap.
//
// Invariants:
// - The next poll or close acknowledges the records of the previous poll, except those released by release_from().
// - Records that are not acknowledged within share.record.lock.duration.ms are redelivered (at-least-once).
// - Each broker has at most one request in flight and one buffered response.
#pragma once

#include <deque>
#include <map>
#include <set>

#include "weir/client/consumer.h"
#include "weir/client/coordinator.h"

namespace weir::client {

enum class ShareAckType : int8_t { kAccept = 1, kRelease = 2, kReject = 3 };

struct ShareOptions {
  std::string group;
  std::vector<std::string> topics;
  int32_t records_max = 500;  // record limit per request; may be exceeded by one batch
  int32_t bytes_max = 50 << 20;
  Duration wait_max = 500ms;
  ShareAckType ack_type = ShareAckType::kAccept;  // for the records that poll() returns
};

class ShareConsumer {
 public:
  ShareConsumer(Cluster& cluster, ShareOptions options);
  ~ShareConsumer();

  // Returns the records of one batch, or nullopt if the deadline passes first. Errors: kCancelled, and errors that end the
  // membership, such as kUnsupportedVersion, kGroupMaxSizeReached, kGroupIdNotFound (not a share group) and
  // kGroupAuthorizationFailed.
  Task<Result<std::optional<ConsumedBatch>>> poll(Patience patience);
  // Releases the records of the last poll from offset `first` on, for redelivery.
  void release_from(Offset first) { release_from_ = first; }
  // Sends the pending acknowledgments and leaves the group. The consumer is closed even if this fails.
  Task<Result<void>> close(Patience patience);

  // Returns whether the member has an assignment.
  bool is_assigned() const { return !assigned_.empty(); }
  // Returns whether a fetch is in flight to a broker that has not yet reported the end of its records.
  bool expects_records() const;
  // Like Consumer::stall(). Only Weir's brokers report that records are being downloaded.
  std::optional<Error> stall(Duration at_least) const;

 private:
  using PartitionId = std::pair<Uuid, PartitionIndex>;
  struct Range {
    Offset first;
    Offset last;
  };
  struct Ack {
    PartitionId key;
    Offset first;
    Offset last;
    ShareAckType type = ShareAckType::kAccept;
  };
  // The share session with one partition leader.
  struct BrokerSession {
    int32_t epoch = 0;                 // session epoch of the next request
    std::set<PartitionId> partitions;  // partitions currently in the session
    std::vector<Ack> acks;             // sent with the next request
    bool is_fetching = false;
    bool may_have_records = true;  // according to the last response
    int buffered = 0;              // entries in `fetched_` from this broker
    MonoTime not_before;
  };
  struct FetchedRecords {
    BrokerId from;
    PartitionId key;
    SharedBytes bytes;
    std::vector<Range> ranges;
    size_t at = 0;  // position of the next batch in `bytes`
  };

  static Task<void> heartbeat_loop(ShareConsumer* self);
  Task<Result<int32_t>> heartbeat(int32_t epoch, Patience patience);
  Task<void> refresh_topics(Patience patience);
  void start_fetches();
  static Task<void> fetch(ShareConsumer* self, BrokerId broker);
  Task<Result<void>> fetch_once(BrokerId broker, BrokerSession& session, bool is_last, Patience patience);
  bool has_leaderless_partition() const;
  std::set<PartitionId> partitions_led_by(BrokerId broker) const;
  Result<std::optional<ConsumedBatch>> next_records();
  void apply_ack_type(std::span<const record::Record> records);
  void acknowledge_last_poll();
  void acknowledge(const Ack& ack);

  Cluster& cluster_;
  runtime::Environment& env_;
  ShareOptions options_;
  codec::Codecs codecs_;
  std::string member_id_;
  int32_t member_epoch_ = 0;
  std::map<Uuid, TopicPtr> topics_;
  std::set<PartitionId> assigned_;
  std::map<BrokerId, BrokerSession> sessions_;
  std::deque<FetchedRecords> fetched_;
  std::vector<Ack> last_poll_acks_;  // pending acknowledgments for the last poll's records
  BrokerId last_poll_broker_ = kNoBroker;
  Offset release_from_{INT64_MAX};
  struct Stall {
    MonoTime first;
    MonoTime last;
    bool has_storage_error = false;
  };
  std::map<PartitionId, Stall> stalls_;  // since the partition last returned records
  std::optional<Error> fatal_;
  rpc::Lane lane_;
  runtime::WaitQueue changed_;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::client
