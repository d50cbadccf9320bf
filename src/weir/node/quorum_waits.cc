#include "weir/node/quorum_waits.h"

#include <algorithm>

#include "weir/runtime/wait_queue.h"

namespace weir::node {

namespace {

constexpr Duration kSeedsWaitMax = 10s;
constexpr Duration kSeedsPollInterval = 50ms;
constexpr Duration kVoterCheckInterval = 250ms;
constexpr Duration kVoterConnectTimeout = 1s;
// Voters notice a failed leader after 2 s, and an election takes up to 3 s.
constexpr Duration kControllerSilenceMax = 5s;

// The operating system accepts a connection even for a slow process, so a voter that is only busy or in an election counts as up.
Task<bool> is_majority_down(NodeContext* context, std::vector<raft::Voter> voters) {
  const runtime::Environment& environment = context->environment;
  size_t down = 0;
  for (const raft::Voter& voter : voters) {
    bool is_up = voter.id == context->options.server.node_id || voter.endpoints.empty();
    for (const raft::ListenerAddress& listener : voter.endpoints) {
      if (is_up) break;
      const Deadline deadline = Deadline::at(environment.executor.now() + kVoterConnectTimeout);
      const auto stream = co_await environment.network.connect({listener.host, listener.port}, deadline);
      is_up = stream.has_value();
    }
    down += is_up ? 0 : 1;
  }
  co_return down > 0 && 2 * down >= voters.size();
}

}  // namespace

Task<void> wait_for_seeds(NodeContext* context, const raft::Quorum* quorum) {
  runtime::Executor& executor = context->environment.executor;
  const MonoTime end = executor.now() + kSeedsWaitMax;
  while (quorum->describe().voters.size() < context->options.seeds.voters_awaited && executor.now() < end) {
    const Result<void> slept = co_await runtime::sleep_until(executor, executor.now() + kSeedsPollInterval, context->stop);
    if (!slept) break;
  }
}

Task<Result<void>> check_quorum_available(NodeContext* context, const metadata::Membership* membership,
                                          const raft::Quorum* quorum) {
  const bool is_down = co_await is_majority_down(context, quorum->describe().voter_set);
  if (is_down) co_return fail(ErrorCode::kUnavailable, "a majority of the controllers is down");
  const bool is_only_voter = quorum->leads() && quorum->describe().voter_set.size() == 1;
  if (!is_only_voter && membership->unanswered_for() >= kControllerSilenceMax)
    co_return fail(ErrorCode::kUnavailable, "no controller responds");
  co_return Result<void>();
}

Task<Result<void>> leave_cluster(NodeContext* context, metadata::Membership* membership, const raft::Quorum* quorum,
                                 Deadline deadline) {
  runtime::Executor& executor = context->environment.executor;
  for (;;) {
    const Deadline next = Deadline::at(std::min(deadline.when, executor.now() + kVoterCheckInterval));
    const Result<void> left = co_await membership->leave({next, {}});
    if (left || executor.now() >= deadline.when) co_return left;
    WEIR_CO_CHECK(co_await check_quorum_available(context, membership, quorum));
  }
}

}  // namespace weir::node
