// The state shared by the parts of the quorum's core: the epoch and vote, the log outline, the high watermark, and the actions of
// the current step.
//
// Owner: Core. Election, Follower and Leader hold references to this state.
//
// Invariants:
// - The epoch never decreases. Within an epoch, the vote and the leader are each set once.
// - The high watermark never decreases and never exceeds the log end offset.
// - No request or response is released while an election state is being written.
#pragma once

#include "weir/base/prng.h"
#include "weir/raft/core_events.h"
#include "weir/raft/members.h"

namespace weir::raft {

// Fault injection switches that verify that the tests detect protocol violations. Each disables one safety rule.
struct PlantedBugs {
  bool vote_before_sync = false;          // sends messages before the election state is on disk
  bool commit_old_epoch = false;          // commits records of older epochs before one of its own
  bool concurrent_voter_changes = false;  // changes the voters while the previous change is uncommitted
  bool leader_counts_unsynced = false;    // counts its own records before they are on disk
  bool add_two_voters_at_once = false;    // grows from one voter to three in one record
};

struct CoreOptions {
  Voter self;
  bool controller = true;  // a controller may vote, so unlike a broker it syncs before it fetches
  bool auto_join = false;  // whether this node asks to be added as a voter
  int16_t kraft_version = kKraftVersionMax;
  uint64_t seed = 0;            // seeds the election jitter
  uint32_t incarnation_id = 0;  // see Incarnation

  Duration fetch_timeout = 2s;  // maximum time without a response from the leader
  Duration election_timeout = 1s;
  Duration election_jitter_max = 1s;  // the maximum jitter added to election_timeout
  Duration quorum_timeout = 3s;       // maximum time without fetches from a majority
  Duration fetch_wait = 500ms;        // maximum time that the leader may wait for new records
  Duration call_timeout = 1s;
  Duration retry_backoff = 50ms;
  PlantedBugs planted;
};

class CoreState {
 public:
  CoreState(CoreOptions options, ElectionState election, LogOutline log);

  ReplicaKey self() const { return {options.self.id, options.self.directory_id}; }
  bool is_self(const Voter& voter) const { return voter.id == options.self.id && log.voters().contains(self()); }
  bool is_voter() const { return options.controller && log.voters().contains(self()); }
  // Returns the leader of this epoch, or kNoBroker if the leader is unknown or has resigned.
  BrokerId leader() const { return leader_resigned ? kNoBroker : election.leader; }

  // Moves to a later epoch, with no leader and no vote.
  void enter_epoch(LeaderEpoch epoch);

  CallId send(BrokerId to, Request message);
  CallId next_call() const { return next_call_; }
  CoreResponse make_response(ErrorCode error = ErrorCode::kNone) const;
  void reply(RequestId request, ErrorCode error) { out.reply.push_back({request, make_response(error)}); }
  void commit(Offset end);
  // Appends a batch of control records in the current epoch.
  void append_control(bool leader_change, std::optional<VoterSet> voters);
  Duration random_delay(Duration limit) { return Duration(random_.between(0, limit.count())); }

  // Reports that an election state passed to the driver is on disk.
  void on_saved();
  bool all_saved() const { return pending_saves_ == 0; }
  Actions take_actions();

  const CoreOptions options;
  bool auto_join = options.auto_join;             // whether this node asks to be added as a voter
  int16_t kraft_version = options.kraft_version;  // 0 means a static voter set that is not recorded in the log
  MonoTime now;
  MonoTime started_at;  // the time of the first step
  Members members;
  ElectionState election;
  bool leader_resigned = false;  // election.leader has resigned; it never leads this epoch again
  LogOutline log;
  Offset high_watermark;
  Actions out;

 private:
  Prng random_;
  CallId next_call_ = 1;
  ElectionState last_submitted_election_;
  int pending_saves_ = 0;
  std::vector<Send> deferred_sends_;  // withheld until all election states are on disk
  std::vector<Reply> deferred_replies_;
};

}  // namespace weir::raft
