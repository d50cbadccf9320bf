// What becomes of groups over time: topics that are deleted, positions that expire, leaderships that end.
#include "weir/coordinator/group_coordinator.h"
#include "weir/storage/log_options.h"

namespace weir::coordinator {

InternalTopicSpec GroupCoordinator::kept_topic(const Options& options) {
  return {.name = std::string(kOffsetsTopic),
          .partitions = options.topic_partitions,
          .replicas = options.topic_replicas,
          .configs = {{"cleanup.policy", "compact"},
                      {"compression.type", "producer"},
                      {"segment.bytes", fmt::format("{}", options.topic_segment_bytes)}},
          .commit_timeout = std::chrono::milliseconds(options.commit_timeout_ms),
          .load_bytes = static_cast<size_t>(options.load_bytes),
          .planted_commit_at_once = options.planted.answer_before_commit};
}

Task<void> GroupCoordinator::on_metadata(const metadata::MetadataDelta& delta, metadata::ImageRef image) {
  if (resigned_) co_return;
  group_context_.on_metadata(delta, image);
  runtime_.on_metadata(*image);
  for (const Uuid& id : delta.deleted_topics()) {
    const metadata::Topic* deleted = delta.before().topic(id);
    WEIR_ASSERT(deleted != nullptr);
    if (deleted->name == kOffsetsTopic) continue;
    for (const std::shared_ptr<CoordinatorPartition>& book : runtime_.all()) {
      GroupPartition& home = static_cast<GroupPartition&>(*book);
      const DeletedTopic topic{deleted->name, id};
      if (home.loaded) forget_topic(home, topic);
      else home.deleted_meanwhile.push_back(topic);
    }
  }
}

void GroupCoordinator::resign() {
  resigned_ = true;
  stop_.request_stop();
  runtime_.resign();
}

Task<void> GroupCoordinator::stop() {
  WEIR_ASSERT(resigned_);
  (void)co_await tasks_.join();
  co_await runtime_.stop();
}

void GroupCoordinator::forget_topic(GroupPartition& home, const DeletedTopic& topic) {
  const auto busy = home.busy_groups();
  for (const auto& [id, entry] : home.groups) {
    const Offsets& offsets = entry->offsets;
    if (!offsets.topics().contains(topic.name) && !offsets.has_undecided() && !busy.contains(id)) continue;
    GroupWrite write{.group = id};
    OffsetsBatch batch = new_batch();
    Result<void> queued;
    for (const OffsetPlace& place : home.places_of(*entry, &topic)) {
      write.changes.push_back({place, std::nullopt});
      if (queued) queued = batch.add(id, write.changes.back());
    }
    if (batch.empty()) continue;
    if (queued) queued = append(home, std::move(batch), std::move(write));
    if (queued) continue;
    environment_.log.warning("offsets of the deleted topic {} stay in group {}: {}", topic.name, id, queued.error().describe());
  }
}

// Forgets every retention check interval what has expired, and groups that nothing is left of.
Task<void> GroupCoordinator::sweep(GroupCoordinator* self) {
  runtime::Executor& executor = self->environment_.executor;
  const Duration interval = storage::duration_of_ms(self->options_.retention_check_ms);
  while (co_await runtime::sleep_until(executor, executor.now() + interval, self->stop_.token())) {
    for (const std::shared_ptr<CoordinatorPartition>& book : self->runtime_.all()) {
      GroupPartition& home = static_cast<GroupPartition&>(*book);
      if (!home.loaded || home.gone) continue;
      std::vector<std::string> bare;
      const auto busy = home.busy_groups();
      for (const auto& [id, entry] : home.groups) {
        // A tombstone would follow a commit under way, and undo it.
        if (!busy.contains(id)) self->forget_expired(home, *entry, bare);
      }
      for (const std::string& id : bare) home.groups.erase(id);
    }
  }
}

// A group that was never recorded and has no positions is named in `bare`: it needs no record to go.
void GroupCoordinator::forget_expired(GroupPartition& home, GroupEntry& entry, std::vector<std::string>& bare) {
  if (share_group(&entry) != nullptr) return;  // where it reads on is kept elsewhere, and does not expire
  const std::string& id = entry.state.id;
  std::vector<OffsetPlace> due = expired(entry.state, entry.offsets, options_.retention_ms, environment_.clock.wall_ms());
  if (entry.modern != nullptr) std::erase_if(due, [&](const OffsetPlace& place) { return entry.modern->reads(place.topic); });
  const bool goes = due.size() == entry.offsets.count() && !entry.offsets.has_undecided() && !entry.has_members() && entry.state.pending_members.empty();
  if (goes && due.empty() && !entry.state.protocol_type && entry.modern == nullptr) return bare.push_back(id);
  if (due.empty() && !goes) return;
  GroupWrite write{.group = id, .deletes_group = goes, .counter = &metrics_.offset_expirations};
  OffsetsBatch batch = new_batch();
  Result<void> queued;
  for (const OffsetPlace& place : due) {
    write.changes.push_back({place, std::nullopt});
    if (queued) queued = batch.add(id, write.changes.back());
  }
  if (goes && queued) queued = end_group(entry, batch);
  if (queued) queued = append(home, std::move(batch), std::move(write));
  if (!queued) {
    environment_.log.warning("expired offsets of group {} stay: {}", id, queued.error().describe());
  } else if (goes) {
    (void)group::end(entry.state, ErrorCode::kCoordinatorNotAvailable, now());
  }
}

}  // namespace weir::coordinator
