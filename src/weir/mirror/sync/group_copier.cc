#include "weir/mirror/sync/group_copier.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/coordinator/mirror_commit.h"
#include "weir/protocol/offset_commit.h"

namespace weir::mirror {
namespace {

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

// Before a failback, the groups were in use here.
TimestampMs local_use_since(const MirrorDefinition& mirror) { return mirror.is_failback ? mirror.created_at : 0; }

Task<Result<void>> commit_locally(client::Cluster& local, std::string group, const client::CommittedOffsets& offsets,
                                  TimestampMs since, runtime::StopToken stop) {
  protocol::OffsetCommitRequest request;
  request.group_id = group;
  request.weir_mirrored_since = since;
  for (const auto& [key, one] : offsets) {
    if (request.topics.empty() || request.topics.back().name != key.topic) request.topics.emplace_back().name = key.topic;
    request.topics.back().partitions.push_back({key.index, one.offset, one.leader_epoch, one.metadata});
  }
  const auto send = [&](client::ConnectionPtr to, rpc::Patience once) {
    return send_mirrored_commit(std::move(to), request, once);
  };
  co_return co_await client::ask_coordinator<void>(local, group, request_patience(local, stop), send);
}

Task<Result<client::CommittedOffsets>> read_local_offsets(client::Cluster& local, const client::ListedGroup& group,
                                                          const PartitionOffsets& partitions, runtime::StopToken stop) {
  const rpc::Patience patience = request_patience(local, stop);
  WEIR_CO_TRY(const auto connection, co_await local.broker(group.coordinator, rpc::Lane::kQuick, patience));
  WEIR_CO_TRY(auto offsets, co_await client::fetch_offsets(connection, group.name, std::nullopt, false, patience));
  std::erase_if(offsets, [&](const auto& one) { return !partitions.contains(one.first); });
  co_return offsets;
}

// A source does not list a group that its user may not describe. The local groups show which ones were copied earlier.
Task<Result<void>> find_hidden_groups(const GroupCopier::Pass& pass, const std::vector<client::ListedGroup>& listed,
                                      SyncFindings& findings) {
  client::GroupAdmin lister(pass.local);
  WEIR_CO_TRY(const auto groups, co_await lister.list(request_patience(pass.local, pass.stop)));
  const NameFilter filter(pass.mirror.groups);
  for (const client::ListedGroup& group : groups) {
    if (group.protocol_type == "share" || !filter.matches(group.name) ||
        std::ranges::binary_search(listed, group.name, {}, &client::ListedGroup::name))
      continue;
    WEIR_CO_TRY(const auto offsets, co_await read_local_offsets(pass.local, group, pass.limits, pass.stop));
    if (offsets.empty()) continue;
    // Any broker checks the permission. FindCoordinator could create a topic on the source.
    const rpc::Patience patience = request_patience(pass.source, pass.stop);
    WEIR_CO_TRY(const auto connection, co_await pass.source.any_broker(patience));
    const auto read = co_await client::fetch_offsets(connection, group.name, std::nullopt, false, patience);
    if (!read && client::is_transport_failure(read.error().code())) co_return fail(read.error());
    if (read || read.error().code() != ErrorCode::kGroupAuthorizationFailed) continue;
    const Result<void> kept = co_await commit_locally(pass.local, group.name, offsets, local_use_since(pass.mirror), pass.stop);
    if (!kept && kept.error().code() == ErrorCode::kUnknownMemberId) continue;  // it is used here
    WEIR_CO_CHECK(kept);
    findings.skipped.push_back({"group", group.name,
                                "the source user lacks the permission Describe on the group, so its local offsets may be stale",
                                true});
  }
  co_return Result<void>();
}

}  // namespace

Task<Result<std::vector<std::string>>> lower_local_offsets(client::Cluster& local, PartitionOffsets limits,
                                                           runtime::StopToken stop) {
  client::GroupAdmin lister(local);
  WEIR_CO_TRY(const auto groups, co_await lister.list(request_patience(local, stop)));
  std::vector<std::string> share_groups;
  for (const client::ListedGroup& group : groups) {
    if (group.protocol_type == "share") {
      share_groups.push_back(group.name);
      continue;
    }
    WEIR_CO_TRY(const auto offsets, co_await read_local_offsets(local, group, limits, stop));
    const client::CommittedOffsets lowered = translate_offsets(offsets, limits);
    if (lowered == offsets) continue;
    WEIR_CO_CHECK(co_await commit_locally(local, group.name, lowered, coordinator::kLoweringCommit, stop));
  }
  co_return share_groups;
}

Task<Result<void>> GroupCopier::copy(Pass pass) {
  client::GroupAdmin lister(pass.source);
  const auto groups = co_await lister.list(request_patience(pass.source, pass.stop));
  if (!groups) co_return fail(groups.error().code(), "cannot list the groups of the source: " + failure_text(groups.error()));
  const NameFilter filter(pass.mirror.groups);
  SyncFindings findings;
  Result<void> outcome;
  for (const client::ListedGroup& group : *groups) {
    if (!filter.matches(group.name)) {
      findings.skipped.push_back({"group", group.name, "it does not match --groups"});
    } else if (group.protocol_type == "share") {
      findings.skipped.push_back({"group", group.name, "the offsets of share groups are not copied", true});
    } else if (!pass.limits.empty()) {
      const Result<void> done = co_await copy_group(pass, group, findings);
      if (done) continue;
      const ErrorCode code = done.error().code();
      if (outcome)
        outcome = fail(code, fmt::format("cannot copy the offsets of group \"{}\": {}", group.name, failure_text(done.error())));
      if (client::is_transport_failure(code) || pass.stop.stop_requested()) co_return outcome;
    }
  }
  const Result<void> checked = co_await find_hidden_groups(pass, *groups, findings);
  if (outcome && !checked)
    outcome = fail(checked.error().code(), "cannot check the local groups: " + failure_text(checked.error()));
  if (groups->empty())
    findings.warnings.emplace_back(
        "the source lists no groups; if it has some, the source user lacks the permission Describe on them");
  std::erase_if(copied_,
                [&](const auto& one) { return !std::ranges::binary_search(*groups, one, {}, &client::ListedGroup::name); });
  if (!outcome || pass.limits.empty()) findings.keep(findings_);
  findings_ = std::move(findings);
  co_return outcome;
}

Task<Result<void>> GroupCopier::copy_group(const Pass& pass, const client::ListedGroup& group, SyncFindings& findings) {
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
  const client::CommittedOffsets offsets = translate_offsets(*read, pass.limits);
  if (offsets.empty()) co_return Result<void>();
  if (pass.is_final && !group.state.empty() && group.state != "Empty" && group.state != "Dead") {
    findings.warnings.push_back(
        fmt::format("group \"{}\" had members on the source at the promotion; their later commits are not copied", group.name));
  }

  const Result<void> stored = co_await commit_locally(pass.local, group.name, offsets, local_use_since(pass.mirror), pass.stop);
  if (!stored && stored.error().code() == ErrorCode::kUnknownMemberId)
    co_return skip("it has had a member or a commit on this cluster; delete the local group to copy its offsets again");
  if (stored) copied_.insert(group.name);
  co_return stored;
}

}  // namespace weir::mirror
