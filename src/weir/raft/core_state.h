// What the parts of the quorum's core share: the epoch and the vote, the log's outline, the high watermark, and the actions of
// the step under way.
//
// Owner    the core; its parts hold a reference.
// Holds    - the epoch never falls; within one epoch the vote and the leader are set once
//          - the high watermark never falls and is never beyond the log's end
//          - nothing is sent or answered while an election state is on its way to the disk
#pragma once

#include "weir/base/prng.h"
#include "weir/raft/core_events.h"

namespace weir::raft {

// Tests of the tests: each leaves one rule out.
struct PlantedBugs {
  bool vote_before_sync = false;        // speaks before the election state is on disk
  bool commit_old_epoch = false;        // commits records of older epochs before one of its own
  bool two_changes = false;             // changes the voters while the change before is not committed
  bool leader_counts_unsynced = false;  // counts its own records before they are on disk
  bool both_in_one_record = false;      // goes from one voter to three at once
};

struct CoreOptions {
  Voter self;
  bool controller = true;  // may vote, so it syncs before it fetches; brokers need not
  bool joins = false;      // asks to become a voter
  int16_t kraft_version = kKraftVersionMax;
  uint64_t seed = 0;  // spreads elections

  Duration fetch_timeout = 2s;  // without an answer of the leader
  Duration election_timeout = 1s;
  Duration election_spread = 1s;  // at most so much longer
  Duration quorum_timeout = 3s;   // without fetches of a majority
  Duration fetch_wait = 500ms;    // an empty answer is held back so long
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
  // Nobody when the leader of this epoch has given up.
  BrokerId leader() const { return leader_gone ? kNoBroker : election.leader; }

  // A later epoch, in which nobody is known yet.
  void enter_epoch(LeaderEpoch epoch);

  CallId send(BrokerId to, Request message);
  CallId next_call() const { return next_call_; }
  CoreResponse make_response(ErrorCode error = ErrorCode::kNone) const;
  void reply(RequestId request, ErrorCode error) { out.reply.push_back({request, make_response(error)}); }
  void commit(Offset end);
  // Appends a batch of control records in the present epoch.
  void append_control(bool leader_change, std::optional<VoterSet> voters);
  Duration up_to(Duration most) { return Duration(random_.between(0, most.count())); }

  // An election state given to the driver is on disk.
  void saved();
  bool all_saved() const { return saves_under_way_ == 0; }
  Actions take_actions();

  const CoreOptions options;
  bool joins = options.joins;                     // asks to become a voter
  int16_t kraft_version = options.kraft_version;  // 0: the voters are fixed, and the log does not name them
  MonoTime now;
  ElectionState election;
  bool leader_gone = false;  // election.leader was heard to lead no more; a leadership never comes back
  LogOutline log;
  Offset high_watermark;
  Actions out;

 private:
  Prng random_;
  CallId next_call_ = 1;
  ElectionState given_to_save_;
  int saves_under_way_ = 0;
  std::vector<Send> held_sends_;  // until everything is saved
  std::vector<Reply> held_replies_;
};

}  // namespace weir::raft
