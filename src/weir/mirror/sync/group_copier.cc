#include "weir/mirror/sync/group_copier.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/protocol/offset_commit.h"

namespace weir::mirror {
namespace {

// Unchanged offsets are committed again, so that they do not expire before those of the source.
constexpr Duration kOffsetRefreshInterval = std::chrono::minutes(10);
constexpr int16_t kLastCommitByName = 9;

Task<Result<client::CommittedOffsets>> read_source_offsets(const GroupCopier::Pass& pass, const client::ListedGroup& group) {
  const rpc::Patience patience = request_patience(pass.source, pass.stop);
  WEIR_CO_TRY(const auto connection, co_await pass.source.broker(group.coordinator, rpc::Lane::kQuick, patience));
  auto offsets = co_await client::fetch_offsets(connection, group.name, std::nullopt, pass.is_final, patience);
  if (offsets || offsets.error().code() != ErrorCode::kUnstableOffsetCommit) co_return offsets;
  // The transaction may concern only topics that are not being promoted.
  client::PartitionSet partitions;
  for (const auto& [key, limit] : pass.limits) partitions.insert(key);
  co_return co_await client::fetch_offsets(connection, group.name, std::move(partitions), true, patience);
}

Task<Result<void>> send_mirrored_commit(client::ConnectionPtr coordinator, protocol::OffsetCommitRequest request,
                                        rpc::Patience patience) {
  WEIR_CO_TRY(const auto response, co_await coordinator->call(std::move(request), patience, kLastCommitByName));
  for (const auto& topic : response.topics) {
    for (const auto& one : topic.partitions) {
      if (one.error_code != ErrorCode::kNone) co_return fail(one.error_code);
    }
  }
  co_return Result<void>();
}

}  // namespace

Task<Result<void>> GroupCopier::copy(Pass pass) {
  client::GroupAdmin lister(pass.source);
  const auto groups = co_await lister.list(request_patience(pass.source, pass.stop));
  if (!groups) co_return fail(groups.error().code(), "cannot list the groups of the source: " + failure_text(groups.error()));
  const MonoTime now = pass.local.environment().executor.now();
  const bool refreshes = pass.is_final || now >= refresh_at_;
  if (now >= refresh_at_) refresh_at_ = now + kOffsetRefreshInterval;
  const NameFilter filter(pass.mirror.groups);
  SyncFindings findings;
  Result<void> outcome;
  for (const client::ListedGroup& group : *groups) {
    if (!filter.matches(group.name)) {
      findings.skipped.push_back({"group", group.name, "it does not match --groups"});
    } else if (group.protocol_type == "share") {
      findings.skipped.push_back({"group", group.name, "the offsets of share groups are not copied", true});
    } else if (!pass.limits.empty()) {
      const Result<void> done = co_await copy_group(pass, group, refreshes, findings);
      if (done) continue;
      const ErrorCode code = done.error().code();
      if (outcome)
        outcome = fail(code, fmt::format("cannot copy the offsets of group \"{}\": {}", group.name, failure_text(done.error())));
      if (client::is_transport_failure(code) || pass.stop.stop_requested()) co_return outcome;
    }
  }
  if (groups->empty())
    findings.warnings.emplace_back(
        "the source lists no groups; if it has some, the source user lacks the permission Describe on them");
  std::erase_if(copied_,
                [&](const auto& one) { return !std::ranges::binary_search(*groups, one.first, {}, &client::ListedGroup::name); });
  findings_ = std::move(findings);
  co_return outcome;
}

Task<Result<void>> GroupCopier::copy_group(const Pass& pass, const client::ListedGroup& group, bool refreshes,
                                           SyncFindings& findings) {
  const auto skip = [&](std::string reason) {
    findings.skipped.push_back({"group", group.name, std::move(reason), true});
    copied_.erase(group.name);
    return Result<void>();
  };
  const Result<client::CommittedOffsets> read = co_await read_source_offsets(pass, group);
  if (!read && read.error().code() == ErrorCode::kGroupAuthorizationFailed)
    co_return skip("the source user lacks the permission Describe on the group");
  if (!read && read.error().code() == ErrorCode::kGroupIdNotFound) co_return Result<void>();
  if (!read) co_return fail(read.error());
  client::CommittedOffsets offsets = translate_offsets(*read, pass.limits);
  const auto last = copied_.find(group.name);
  if (offsets.empty() || (!refreshes && last != copied_.end() && last->second == offsets)) co_return Result<void>();
  if (pass.is_final && !group.state.empty() && group.state != "Empty" && group.state != "Dead") {
    findings.warnings.push_back(
        fmt::format("group \"{}\" had members on the source at the promotion; their later commits are not copied", group.name));
  }

  protocol::OffsetCommitRequest request;
  request.group_id = group.name;
  // Before a failback, the groups were in use here.
  request.weir_mirrored_since = pass.mirror.is_failback ? pass.mirror.created_at : 0;
  for (const auto& [key, one] : offsets) {
    if (request.topics.empty() || request.topics.back().name != key.topic) request.topics.emplace_back().name = key.topic;
    request.topics.back().partitions.push_back({key.index, one.offset, one.leader_epoch, one.metadata});
  }
  const auto send = [&](client::ConnectionPtr to, rpc::Patience once) {
    return send_mirrored_commit(std::move(to), request, once);
  };
  const Result<void> stored =
      co_await client::ask_coordinator<void>(pass.local, group.name, request_patience(pass.local, pass.stop), send);
  if (!stored && stored.error().code() == ErrorCode::kUnknownMemberId)
    co_return skip("it has had a member or a commit on this cluster; delete the local group to copy its offsets again");
  if (stored) copied_[group.name] = std::move(offsets);
  co_return stored;
}

}  // namespace weir::mirror
