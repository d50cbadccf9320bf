// Fetching: how a node that does not lead finds the leader, and copies its log.
//
//            a node names the leader                     records, divergence or a snapshot; then the next one
//  looking ---------------------------> fetching from it ------------------------------------------------+
//     ^                                      |         ^-------------------------------------------------+
//     +--- no answer for fetch_timeout ------+
//
// Owner    the core.
// Format   KIP-595 (fetch, divergence), KIP-630 (snapshots).
// Holds    - one fetch is under way at most, and only its answer is used
//          - a controller asks for records only when all that it has are on disk: the leader counts what it asked for
//          - nothing below the high watermark is cut
#pragma once

#include <optional>

#include "weir/raft/core_state.h"

namespace weir::raft {

class Follower {
 public:
  explicit Follower(CoreState& state) : state_(state) {}

  // A leader is known, or (look) none is. Whatever was under way is forgotten.
  void follow();
  void discover();
  // This node leads or stands for election.
  void stop();

  // True when it was the fetch under way.
  bool on_response(const ResponseReceived& received);
  void on_failure(const RequestFailed& failed);
  void snapshot_progress();
  void snapshot_fetched(const SnapshotFetched& snapshot);
  void snapshot_failed();
  void tick();

  bool has_leader_contact() const { return has_contact_; }
  bool leader_timed_out() const { return state_.now >= timeout_at_; }
  MonoTime wake_at() const;

 private:
  enum class Mode : uint8_t { kStopped, kDiscovering, kFetching };
  void enter(Mode mode);
  void record_contact();
  void fetch();
  BrokerId next_to_probe();
  void take(const FetchResult& result);
  void truncate(const EpochEnd& diverging);
  void append(const std::vector<BatchOutline>& batches);
  bool wants_change() const;
  void request_change();
  bool may_fetch() const;

  CoreState& state_;
  Mode mode_ = Mode::kStopped;
  std::optional<CallId> call_;            // the fetch under way
  std::optional<SnapshotId> installing_;  // the snapshot that is being fetched instead
  bool has_contact_ = false;              // this leader has answered
  MonoTime timeout_at_ = kFarFuture;      // when a leader that says nothing counts as gone
  MonoTime fetch_at_;                     // the next fetch, or with one under way its end
  MonoTime change_at_;
  size_t probes_ = 0;  // nodes, while looking
};

}  // namespace weir::raft
