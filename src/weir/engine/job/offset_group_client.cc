#include "weir/engine/job/offset_group_client.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/retention_readers.h"
#include "weir/client/admin_groups.h"

namespace weir::engine {
namespace {

std::string offset_metadata_of(std::string_view publisher) { return fmt::format("{}{}", kSqlOffsetMarker, publisher); }

Task<Result<void>> commit_on_lane(client::Cluster* cluster, runtime::Endpoint coordinator, rpc::Lane lane,
                                  const client::Committer* committer, const client::CommittedOffsets* offsets,
                                  client::Patience patience) {
  WEIR_CO_TRY(const client::ConnectionPtr own, co_await cluster->connection(coordinator, lane, patience));
  co_return co_await client::commit_offsets(own, *committer, *offsets, patience);
}

}  // namespace

// A process that has joined a group continues the offsets that it published under its own name.
bool OffsetGroupClient::is_own(const client::CommittedOffsets& offsets) const {
  const EngineOptions& options = context_.options;
  const std::string& metadata = offsets.begin()->second.metadata;
  return metadata == offset_metadata_of(options.publisher) ||
         (!options.member.empty() && metadata == offset_metadata_of(options.member));
}

Task<Result<OffsetGroupClient::Group>> OffsetGroupClient::find(std::string object, client::Patience patience) {
  client::GroupAdmin admin(context_.cluster);
  Group plain{.id = fmt::format("{}{}", kSqlReaderPrefix, object), .offsets = {}};
  WEIR_CO_TRY(plain.offsets, co_await admin.offsets(plain.id, patience));
  if (!plain.offsets.empty() && is_own(plain.offsets)) co_return plain;
  Group qualified{.id = fmt::format("{}@{}", plain.id, context_.options.publisher), .offsets = {}};
  Result<client::CommittedOffsets> offsets = co_await admin.offsets(qualified.id, patience);
  // An ACL may name only the plain group.
  if (!offsets && plain.offsets.empty() && offsets.error().code() == ErrorCode::kGroupAuthorizationFailed) co_return plain;
  WEIR_CO_TRY(qualified.offsets, std::move(offsets));
  if (plain.offsets.empty() && qualified.offsets.empty()) co_return plain;
  co_return qualified;
}

Task<Result<client::CommittedOffsets>> OffsetGroupClient::read(std::string object, client::Patience patience) {
  WEIR_CO_TRY(Group group, co_await find(std::move(object), std::move(patience)));
  co_return std::move(group.offsets);
}

Task<Result<void>> OffsetGroupClient::write(std::string object, client::CommittedOffsets offsets, OffsetMerge merge,
                                            client::Patience patience) {
  if (offsets.empty()) co_return Result<void>();
  WEIR_CO_TRY(const Group group, co_await find(std::move(object), patience));
  client::PartitionSet obsolete;
  for (const auto& [key, old] : group.offsets) {
    if (merge == OffsetMerge::kReplace && !offsets.contains(key)) obsolete.insert(key);
    if (merge == OffsetMerge::kReplace) continue;
    Offset& offset = offsets.try_emplace(key, old).first->second.offset;
    offset = merge == OffsetMerge::kKeepLower ? std::min(offset, old.offset) : old.offset;
  }
  for (auto& [key, committed] : offsets) committed.metadata = offset_metadata_of(context_.options.publisher);
  if (offsets == group.offsets) co_return Result<void>();
  const client::Committer committer{.group = group.id, .member_id = {}, .instance_id = {}};
  const auto commit = [&](const client::ConnectionPtr& coordinator, const client::Patience& once) {
    return commit_on_lane(&context_.cluster, coordinator->peer(), lane_, &committer, &offsets, once);
  };
  WEIR_CO_CHECK(co_await client::ask_coordinator<void>(context_.cluster, group.id, patience, commit));
  if (obsolete.empty()) co_return Result<void>();
  client::GroupAdmin admin(context_.cluster);
  co_return co_await admin.remove_offsets(group.id, std::move(obsolete), patience);
}

Task<Result<void>> OffsetGroupClient::remove(std::string object, client::Patience patience) {
  WEIR_CO_TRY(const Group group, co_await find(std::move(object), patience));
  if (group.offsets.empty()) co_return Result<void>();
  client::GroupAdmin admin(context_.cluster);
  const Result<void> removed = co_await admin.remove(group.id, patience);
  if (!removed && removed.error().code() == ErrorCode::kGroupIdNotFound) co_return Result<void>();
  co_return removed;
}

Task<Result<std::vector<std::string>>> OffsetGroupClient::list(client::Patience patience) {
  client::GroupAdmin admin(context_.cluster);
  WEIR_CO_TRY(const std::vector<client::ListedGroup> groups, co_await admin.list(std::move(patience)));
  const std::string suffix = "@" + context_.options.publisher;
  std::vector<std::string> objects;
  for (const client::ListedGroup& group : groups) {
    if (!is_sql_reader_group(group.name)) continue;
    std::string& name = objects.emplace_back(group.name.substr(kSqlReaderPrefix.size()));
    if (name.ends_with(suffix)) name.resize(name.size() - suffix.size());
  }
  co_return objects;
}

}  // namespace weir::engine
