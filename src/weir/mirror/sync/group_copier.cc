#include "weir/mirror/sync/group_copier.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/admin/group_requests.h"
#include "weir/base/retention_readers.h"
#include "weir/base/sink_id.h"
#include "weir/coordinator/group/modern/group.h"
#include "weir/coordinator/mirror_commit.h"
#include "weir/protocol/offset_commit.h"

namespace weir::mirror {
namespace {

constexpr int16_t kLastCommitByName = 9;
constexpr std::string_view kGroupIsHidden = "the source user lacks the permission Describe on the group";
constexpr std::string_view kGroupIsUsedHere =
    "it has had a member or a commit on this cluster; delete the local group to copy its offsets again";

// A sink records its commits in a group. The published offsets of an object belong to the cluster that has the object.
bool selects_group(const MirrorDefinition& mirror, const NameFilter& filter, std::string_view group) {
  if (is_sql_reader_group(group)) return mirror.copies_sql;
  return filter.matches(group) || (mirror.copies_sql && is_sink_id(group));
}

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

Task<Result<client::CommittedOffsets>> read_start_offsets(client::Cluster& cluster, std::string group, runtime::StopToken stop) {
  WEIR_CO_TRY(admin::GroupOffsets offsets,
              co_await admin::read_group_offsets(&cluster, group, true, request_patience(cluster, stop)));
  co_return std::move(offsets.committed);
}

// Only members raise the assignment epoch of a share group. With `counts_past`, former ones count too.
Task<Result<bool>> is_share_group_used(client::Cluster& local, std::string group, bool counts_past, runtime::StopToken stop) {
  const auto found = co_await admin::describe_group(&local, std::move(group), request_patience(local, stop));
  if (!found && found.error().code() == ErrorCode::kGroupIdNotFound) co_return false;
  if (!found) co_return fail(found.error());
  co_return found->type != "share" || found->is_in_use() ||
      (counts_past && found->target_epoch > coordinator::modern::kFirstEpoch);
}

// Whether the source user lacks the permission on a group that does not exist. Nullopt if the source is unreachable.
Task<std::optional<bool>> may_hide_groups(const GroupCopier::Pass& pass) {
  const rpc::Patience patience = request_patience(pass.source, pass.stop);
  const auto connection = co_await pass.source.any_broker(patience);
  if (!connection) co_return std::nullopt;
  const auto read = co_await client::fetch_offsets(*connection, pass.mirror.id.text(), std::nullopt, false, patience);
  if (!read && client::is_transport_failure(read.error().code())) co_return std::nullopt;
  co_return !read && read.error().code() == ErrorCode::kGroupAuthorizationFailed;
}

// Removes the copied offsets of a group that the source does not list. Its coordinator confirms the deletion, because a source
// also omits the groups of a coordinator that is loading.
Task<Result<void>> remove_deleted_group(const GroupCopier::Pass& pass, std::string group, bool is_share,
                                        runtime::StopToken stop) {
  const auto original = co_await admin::read_group_offsets(&pass.source, group, is_share, request_patience(pass.source, stop));
  if (!original && original.error().code() != ErrorCode::kGroupIdNotFound) co_return fail(original.error());
  if (original && !original->committed.empty()) co_return Result<void>();
  const rpc::Patience patience = request_patience(pass.local, stop);
  WEIR_CO_TRY(const auto copy, co_await admin::read_group_offsets(&pass.local, group, is_share, patience));
  client::PartitionSet copied;
  for (const auto& [key, offset] : copy.committed) {
    if (pass.limits.contains(key)) copied.insert(key);
  }
  client::GroupAdmin groups(pass.local);
  if (copied.size() == copy.committed.size()) co_return co_await groups.remove(group, patience);
  if (is_share) co_return Result<void>();  // it also has offsets of promoted topics
  co_return co_await groups.remove_offsets(group, std::move(copied), patience);
}

}  // namespace

Task<Result<std::vector<std::string>>> lower_local_offsets(client::Cluster& local, PartitionOffsets limits, bool is_failback,
                                                           runtime::StopToken stop) {
  client::GroupAdmin lister(local);
  WEIR_CO_TRY(const auto groups, co_await lister.list(request_patience(local, stop)));
  std::vector<std::string> share_groups;
  for (const client::ListedGroup& group : groups) {
    if (group.protocol_type == "share") {
      if (!is_failback) continue;  // a copied start offset is never beyond the copied records
      WEIR_CO_TRY(const auto starts, co_await read_start_offsets(local, group.name, stop));
      client::CommittedOffsets lowered = translate_offsets(starts, limits);
      if (lowered.empty()) continue;
      const Result<void> stored =
          co_await admin::write_group_offsets(&local, group.name, true, std::move(lowered), request_patience(local, stop));
      if (!stored && stored.error().code() != ErrorCode::kNonEmptyGroup) co_return fail(stored.error());
      if (!stored) share_groups.push_back(group.name);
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
    if (!selects_group(pass.mirror, filter, group.name)) {
      if (!is_sql_reader_group(group.name)) findings.skipped.push_back({"group", group.name, "it does not match --groups"});
    } else if (!pass.limits.empty()) {
      const Result<void> done = co_await copy_group(pass, group, findings);
      if (done) continue;
      const ErrorCode code = done.error().code();
      if (outcome)
        outcome = fail(code, fmt::format("cannot copy the offsets of group \"{}\": {}", group.name, failure_text(done.error())));
      if (client::is_transport_failure(code) || pass.stop.stop_requested()) co_return outcome;
    }
  }
  const Result<void> checked = co_await check_unlisted_groups(pass, *groups, findings);
  if (outcome && !checked)
    outcome = fail(checked.error().code(), "cannot check the local groups: " + failure_text(checked.error()));
  if (!groups->empty())
    hides_groups_.reset();
  else if (!hides_groups_)
    hides_groups_ = co_await may_hide_groups(pass);
  if (hides_groups_.value_or(false))
    findings.warnings.emplace_back(
        "the source lists no groups; if it has some, the source user lacks the permission Describe on them");
  std::erase_if(copied_,
                [&](const auto& one) { return !std::ranges::binary_search(*groups, one, {}, &client::ListedGroup::name); });
  if (!outcome || pass.limits.empty()) findings.keep(findings_);
  findings_ = std::move(findings);
  co_return outcome;
}

// A source does not list a group that its user may not describe. The local groups show which ones were copied earlier.
Task<Result<void>> GroupCopier::check_unlisted_groups(const Pass& pass, const std::vector<client::ListedGroup>& listed,
                                                      SyncFindings& findings) {
  client::GroupAdmin lister(pass.local);
  WEIR_CO_TRY(const auto groups, co_await lister.list(request_patience(pass.local, pass.stop)));
  const NameFilter filter(pass.mirror.groups);
  for (const client::ListedGroup& group : groups) {
    if (!selects_group(pass.mirror, filter, group.name) ||
        std::ranges::binary_search(listed, group.name, {}, &client::ListedGroup::name))
      continue;
    const bool is_share = group.protocol_type == "share";
    client::CommittedOffsets offsets;
    if (is_share) {
      WEIR_CO_TRY(offsets, co_await read_start_offsets(pass.local, group.name, pass.stop));
    } else {
      WEIR_CO_TRY(offsets, co_await read_local_offsets(pass.local, group, pass.limits, pass.stop));
    }
    if (translate_offsets(offsets, pass.limits).empty()) continue;
    // Any broker checks the permission. FindCoordinator could create a topic on a source that has never had a group.
    const rpc::Patience patience = request_patience(pass.source, pass.stop);
    WEIR_CO_TRY(const auto connection, co_await pass.source.any_broker(patience));
    const auto read = co_await client::fetch_offsets(connection, group.name, std::nullopt, false, patience);
    if (!read && client::is_transport_failure(read.error().code())) co_return fail(read.error());
    const bool is_hidden = !read && read.error().code() == ErrorCode::kGroupAuthorizationFailed;
    // A group is removed only if it has never been used here, not even before a failback.
    const TimestampMs since = is_hidden ? local_use_since(pass.mirror) : 0;
    if (is_share) {
      WEIR_CO_TRY(const bool is_used, co_await is_share_group_used(pass.local, group.name, since == 0, pass.stop));
      if (is_used || (!is_hidden && !copied_share_groups_.contains(group.name))) continue;
    } else {
      const Result<void> kept = co_await commit_locally(pass.local, group.name, offsets, since, pass.stop);
      if (!kept && kept.error().code() == ErrorCode::kUnknownMemberId) continue;  // it is used here
      WEIR_CO_CHECK(kept);
    }
    if (is_hidden) {
      WEIR_CO_CHECK(skip(group.name, fmt::format("{}, so its local offsets may be stale", kGroupIsHidden), findings));
    } else {
      WEIR_CO_CHECK(co_await remove_deleted_group(pass, group.name, is_share, pass.stop));
    }
  }
  std::erase_if(copied_share_groups_, [&](const std::string& name) {
    return !std::ranges::binary_search(groups, name, {}, &client::ListedGroup::name);
  });
  co_return Result<void>();
}

Result<void> GroupCopier::skip(const std::string& group, std::string_view reason, SyncFindings& findings) {
  findings.skipped.push_back({"group", group, std::string(reason), true});
  copied_.erase(group);
  return {};
}

Task<Result<void>> GroupCopier::copy_share_group(const Pass& pass, const std::string& group, SyncFindings& findings) {
  const Result<client::CommittedOffsets> read = co_await read_start_offsets(pass.source, group, pass.stop);
  if (!read && read.error().code() == ErrorCode::kGroupAuthorizationFailed) co_return skip(group, kGroupIsHidden, findings);
  if (!read && read.error().code() == ErrorCode::kUnsupportedVersion)
    co_return skip(group, "the source cannot report the offsets of share groups", findings);
  if (!read) co_return fail(read.error());
  client::CommittedOffsets offsets = translate_offsets(*read, pass.limits);
  if (offsets.empty()) co_return Result<void>();
  const Result<client::CommittedOffsets> local = co_await read_start_offsets(pass.local, group, pass.stop);
  if (!local && local.error().code() == ErrorCode::kUnsupportedVersion)
    co_return skip(group, "share groups are not enabled in this cluster", findings);
  if (!local) co_return fail(local.error());
  WEIR_CO_TRY(const bool is_used, co_await is_share_group_used(pass.local, group, !pass.mirror.is_failback, pass.stop));
  if (is_used) co_return skip(group, kGroupIsUsedHere, findings);
  std::erase_if(offsets,
                [&](const auto& one) { return local->contains(one.first) && local->at(one.first).offset == one.second.offset; });
  if (!offsets.empty())
    WEIR_CO_CHECK(co_await admin::write_group_offsets(&pass.local, group, true, std::move(offsets),
                                                      request_patience(pass.local, pass.stop)));
  copied_.insert(group);
  copied_share_groups_.insert(group);
  co_return Result<void>();
}

Task<Result<void>> GroupCopier::copy_group(const Pass& pass, const client::ListedGroup& group, SyncFindings& findings) {
  if (group.protocol_type == "share") co_return co_await copy_share_group(pass, group.name, findings);
  const Result<client::CommittedOffsets> read = co_await read_source_offsets(pass, group);
  if (!read && read.error().code() == ErrorCode::kGroupAuthorizationFailed) co_return skip(group.name, kGroupIsHidden, findings);
  if (!read && read.error().code() == ErrorCode::kGroupIdNotFound) co_return Result<void>();
  if (!read) co_return fail(read.error());
  const client::CommittedOffsets offsets = translate_offsets(*read, pass.limits);
  if (offsets.empty()) co_return Result<void>();
  if (pass.is_final && !group.state.empty() && group.state != "Empty" && group.state != "Dead") {
    findings.warnings.push_back(
        fmt::format("group \"{}\" had members on the source at the promotion; their later commits are not copied", group.name));
  }

  const Result<void> stored = co_await commit_locally(pass.local, group.name, offsets, local_use_since(pass.mirror), pass.stop);
  if (!stored && stored.error().code() == ErrorCode::kUnknownMemberId) co_return skip(group.name, kGroupIsUsedHere, findings);
  if (stored) copied_.insert(group.name);
  co_return stored;
}

}  // namespace weir::mirror
