#include "weir/engine/failover/awaited_change.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/engine/failover/failover.h"
#include "weir/engine/failover/local_files.h"
#include "weir/engine/failover/owner_requests.h"
#include "weir/engine/view_warnings.h"

namespace weir::engine {
namespace {

constexpr Duration kOwnerReplyTimeMax = 25s;
constexpr Duration kOwnerReplyPoll = 10ms;
constexpr Duration kOwnerReplyCatalogTimeMax = 3s;

// Whether the source can run only on a member that is not in the group.
bool lacks_its_member(Failover& failover, const std::string& source) {
  const std::string member = file_member_of(failover.catalog().latest(), source);
  const std::vector<std::string>& members = failover.scheduler().placement().members;
  return !member.empty() && !members.empty() && std::ranges::count(members, member) == 0;
}

// Returns the requests of the revision that were not completed in time.
Task<std::vector<SourceRequest>> wait_for_source_owners(Failover* failover, uint64_t revision, client::Patience patience) {
  runtime::Executor& executor = failover->context().env.executor;
  for (;;) {
    std::vector<SourceRequest> pending = source_requests(failover->catalog().latest());
    std::erase_if(pending, [&](const SourceRequest& request) { return request.revision != revision; });
    const auto is_hopeless = [&](const SourceRequest& request) { return lacks_its_member(*failover, request.source); };
    if (std::ranges::all_of(pending, is_hopeless) || executor.now() >= patience.deadline.when || patience.stop.stop_requested())
      co_return pending;
    (void)co_await runtime::sleep_until(executor, executor.now() + kOwnerReplyPoll, patience.stop);
  }
}

}  // namespace

Task<Result<void>> wait_for_owners(Failover* failover, const AwaitedChange* change, StatementResult* result) {
  const client::Patience patience = failover->context().patience(kOwnerReplyTimeMax);
  const std::vector<SourceRequest> pending = co_await wait_for_source_owners(failover, change->revision, patience);
  for (const SourceRequest& request : pending) {
    const bool is_clean_up = request.action == SourceRequest::Action::kCleanUp;
    append_warning(result->warnings,
                   fmt::format("the change is stored, but source \"{}\" has not {} yet; see SHOW JOBS", request.source,
                               is_clean_up ? "removed its topics and what it created in the other system" : "applied it"));
  }
  // The owner of a sink replies before it applies the change.
  if (!change->dropped_sinks.empty()) {
    while (failover->context().env.executor.now() < patience.deadline.when && !patience.stop.stop_requested()) {
      const std::string late = co_await failover->wait_until_applied(change->revision - 1, change->revision);
      if (late.empty()) break;
    }
    (void)co_await failover->catalog().sync(failover->context().patience(kOwnerReplyCatalogTimeMax));
  }

  std::vector<std::string> sink_subjects;
  for (const auto& [job, sink] : change->dropped_sinks) sink_subjects.push_back(sink_reply_subject(job, sink));
  std::vector<OwnerReply> replies = owner_replies(failover->catalog().latest());
  std::erase_if(replies, [&](const OwnerReply& reply) {
    return reply.subject.starts_with("sink ") ? std::ranges::count(sink_subjects, reply.subject) == 0
                                              : reply.revision != change->revision;
  });
  for (size_t i = 0; i < sink_subjects.size(); ++i) {
    if (std::ranges::count(replies, sink_subjects[i], &OwnerReply::subject) > 0) continue;
    append_warning(result->warnings,
                   warning_line(fmt::format("sink \"{}\" is dropped, and its target may lack rows: its job was not running",
                                            change->dropped_sinks[i].second)));
  }
  if (replies.empty()) co_return Result<void>();
  const auto remove = [&](CatalogState& catalog) -> Result<bool> {
    for (const OwnerReply& reply : replies) remove_owner_reply(reply, catalog);
    return true;
  };
  (void)co_await failover->catalog().update(remove, failover->context().patience(kOwnerReplyCatalogTimeMax));
  for (const OwnerReply& reply : replies) {
    if (reply.is_error) co_return fail(SqlState::kObjectNotInPrerequisiteState, reply.text);
    append_warning(result->warnings, reply.text);
  }
  co_return Result<void>();
}

}  // namespace weir::engine
