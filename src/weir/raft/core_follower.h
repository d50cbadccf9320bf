// The follower: discovers the leader and replicates its log.
//
// While discovering, it fetches from each known node in turn until a response names the leader. It then fetches from the leader,
// receiving records, a diverging epoch or a snapshot, until the leader has not responded for fetch_timeout.
//
// Owner: Core.
//
// Format: KIP-595 (fetch, divergence), KIP-630 (snapshots).
//
// Invariants:
// - At most one fetch is in flight, and only its response is used.
// - A controller fetches only when its whole log is synced, because the leader treats the fetch offset as durable.
// - The log is never truncated below the high watermark.
#pragma once

#include <optional>

#include "weir/raft/core_state.h"

namespace weir::raft {

class Follower {
 public:
  explicit Follower(CoreState& state) : state_(state) {}

  // follow() starts fetching from the known leader, and discover() starts looking for a leader. Both discard the fetch in flight.
  void follow();
  void discover();
  // Called when this node starts an election.
  void stop();

  // Returns true if the response belongs to the fetch in flight.
  bool on_response(const ResponseReceived& received);
  void on_failure(const RequestFailed& failed);
  void on_snapshot_progress();
  void on_snapshot_fetched(const SnapshotFetched& snapshot);
  void on_snapshot_failed();
  void tick();

  bool has_leader_contact() const { return has_contact_; }
  bool leader_timed_out() const { return state_.now >= timeout_at_; }
  MonoTime wake_at() const;

 private:
  enum class Mode : uint8_t { kStopped, kDiscovering, kFetching };
  void enter(Mode mode);
  void record_contact();
  void fetch();
  BrokerId next_probe_target();
  void handle_fetch_result(const FetchResult& result);
  void truncate(const EpochEnd& diverging);
  void append(const std::vector<BatchOutline>& batches);
  bool needs_voter_change() const;
  void request_voter_change();
  bool may_fetch() const;

  CoreState& state_;
  Mode mode_ = Mode::kStopped;
  std::optional<CallId> call_;                      // the fetch in flight
  std::optional<SnapshotId> downloading_snapshot_;  // the snapshot being fetched
  bool has_contact_ = false;                        // the current leader has responded
  MonoTime timeout_at_ = kFarFuture;                // when an unresponsive leader is presumed failed
  MonoTime next_fetch_at_;                          // time of the next fetch, or the timeout of the fetch in flight
  MonoTime next_voter_change_at_;
  size_t probe_count_ = 0;  // nodes tried during discovery
};

}  // namespace weir::raft
