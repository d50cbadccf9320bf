// Keeps one session from delaying the others of its shard: long computations run on an offload thread, and a series of short
// ones yields.
//
// Owner: the SessionRunner. It outlives the sessions.
//
// Shard: that of the sessions.
#pragma once

#include <string>

#include "weir/base/function_ref.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/fair_semaphore.h"

namespace weir::pgwire {

class SessionScheduler {
 public:
  // Tokenizing this much SQL takes at most about a millisecond.
  static constexpr size_t kInlineBytesMax = 16 << 10;
  // Converting this many bytes of a value takes about as long as tokenizing one.
  static constexpr size_t kValueBytesPerTextByte = 8;
  // A session formats this many rows between two calls of should_yield().
  static constexpr uint64_t kRowsPerCheck = 64;

  explicit SessionScheduler(runtime::Environment& environment) : environment_(environment) {}

  // Whether the sessions together have used up this turn of the event loop.
  bool should_yield();
  // Resolves in a later turn. Few sessions of one user resume in each, however many are busy.
  runtime::Task<void> next_turn(std::string user);
  // Errors: kCancelled if `stop` comes before `work` has started.
  runtime::Task<Result<void>> offload(std::string user, runtime::StopToken stop, FunctionRef<void()> work);

 private:
  static constexpr int64_t kTurnMaxMs = 2;
  static constexpr int64_t kResumedPerTurn = 8;
  static constexpr int64_t kThreadsMax = 2;  // the other offload threads stay free for the disk

  runtime::Environment& environment_;
  runtime::FairSemaphore threads_{kThreadsMax, kThreadsMax - 1};
  runtime::FairSemaphore resumed_{2 * kResumedPerTurn, kResumedPerTurn};
  MonoTime turn_;
  TimestampMs turn_began_ms_ = 0;
};

}  // namespace weir::pgwire
