// Runs the reassignments of `weir cluster balance` and `weir cluster remove`, with their replication throttle.
//
// Invariants:
// - The brokers' rates are set first and removed last, so a later run that finds none need not inspect the topics.
// - No reassignment starts before its throttle is set.
//
// Errors: kCancelled, and errors from the admin requests.
#pragma once

#include <cstdint>
#include <vector>

#include "weir/client/admin_cluster.h"
#include "weir/command/client_command.h"
#include "weir/command/option_list.h"

namespace weir::cli {

// Declares --throttle RATE. `rate` stays 0 without it.
void declare_throttle(command::OptionList& options, uint64_t& rate);

// A throttled command handles Ctrl-C itself, to remove its throttle.
inline command::OnInterrupt on_interrupt_with_throttle(uint64_t rate) {
  return rate > 0 ? command::OnInterrupt::kStop : command::OnInterrupt::kEnd;
}

struct Moves {
  uint64_t rate = 0;                          // bytes per second and broker; 0: no throttle
  bool has_earlier_throttle = false;          // left by a run that was killed, or set by one that is still running
  std::vector<client::Reassignment> running;  // started before this run
  std::vector<client::Placement> current;     // all partitions
  std::vector<client::Placement> planned;

  // Whether this run changes the throttle of running reassignments, and so must wait for them even if it plans none.
  bool takes_over_running() const { return !running.empty() && (rate > 0 || has_earlier_throttle); }
};

// Fills all members but `current` and `planned`. Call it before fetch_cluster_state(), so that the target of a reassignment that
// ends between the two is known.
runtime::Task<Result<Moves>> fetch_unfinished_moves(command::ClientContext& context, uint64_t rate);

// Prints the lines of a plan about running reassignments and the throttle.
void show_throttle_plan(const Moves& moves);

// Sets the throttle, starts the planned reassignments, waits until none is left and removes the throttle, also after an error or
// Ctrl-C.
runtime::Task<Result<void>> run_moves(command::ClientContext& context, Moves moves);

// Removes the throttle of an earlier run from all brokers and topics.
runtime::Task<Result<void>> remove_earlier_throttle(command::ClientContext& context);

}  // namespace weir::cli
