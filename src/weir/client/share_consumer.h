// A member of a share group (KIP-932): takes records that nobody else has, from a queue that all members share.
//
// Owner    the program; borrows the cluster, which outlives it. close() before destroying it.
// Shard    one. One poll or close at a time.
// Holds    - what poll returned counts as done with the next poll, or with close, but for what release_from() gives back
//          - records that are not done with in time (share.record.lock.duration.ms) go to another member: at least once
//          - one request is under way per broker, and one answer of each is in stock
#pragma once

#include <deque>
#include <map>
#include <set>

#include "weir/client/consumer.h"
#include "weir/client/coordinator.h"

namespace weir::client {

struct ShareOptions {
  std::string group;
  std::vector<std::string> topics;
  int32_t records_max = 500;  // of one request; a batch more
  int32_t bytes_max = 50 << 20;
  Duration wait_max = 500ms;
};

// Records of one partition.
struct SharedRecords {
  ConsumedBatch batch;
  std::vector<int16_t> deliveries;  // of each record, this one included
};

class ShareConsumer {
 public:
  ShareConsumer(Cluster& cluster, ShareOptions options);
  ~ShareConsumer();

  // Records of one batch; none when the patience's deadline passes first. Errors: kCancelled, and what ended the membership:
  // kUnsupportedVersion, kGroupMaxSizeReached, kGroupIdNotFound (the group is of another kind), kGroupAuthorizationFailed...
  Task<Result<std::optional<SharedRecords>>> poll(Patience patience);
  // What the last poll returned from `first` on goes to another member, or comes again.
  void release_from(Offset first) { release_from_ = first; }
  // Tells the brokers what was done, and leaves the group. Ends in any case.
  Task<Result<void>> close(Patience patience);

  // It has partitions.
  bool is_assigned() const { return !assigned_.empty(); }

 private:
  static constexpr int8_t kAccept = 1;
  static constexpr int8_t kRelease = 2;

  using PartitionId = std::pair<Uuid, PartitionIndex>;
  struct Range {
    Offset first;
    Offset last;
    int16_t deliveries = 0;
  };
  struct Ack {
    PartitionId key;
    Offset first;
    Offset last;
    int8_t type = kAccept;
  };
  // A broker that leads some of our partitions.
  struct BrokerSession {
    int32_t epoch = 0;                 // of the next request
    std::set<PartitionId> partitions;  // what its session has
    std::vector<Ack> acks;             // to be said with the next request
    bool is_fetching = false;
    int buffered = 0;  // of its answers
    MonoTime not_before;
  };
  struct FetchedRecords {
    BrokerId from;
    PartitionId key;
    SharedBytes bytes;
    std::vector<Range> ranges;
    size_t at = 0;  // of the next batch
  };

  static Task<void> heartbeat_loop(ShareConsumer* self);
  Task<Result<int32_t>> heartbeat(int32_t epoch, Patience patience);
  Task<void> refresh_topics(Patience patience);
  void start_fetches();
  static Task<void> fetch(ShareConsumer* self, BrokerId broker);
  Task<Result<void>> fetch_once(BrokerId broker, BrokerSession& session, bool is_last, Patience patience);
  bool lacks_leader() const;
  std::set<PartitionId> wanted_of(BrokerId broker) const;
  Result<std::optional<SharedRecords>> next_records();
  void acknowledge_last();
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
  std::vector<Ack> last_;  // what the last poll returned
  BrokerId last_from_ = kNoBroker;
  Offset release_from_{INT64_MAX};
  std::optional<Error> fatal_;
  rpc::Lane lane_;
  runtime::WaitQueue changed_;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::client
