#include "weir/coordinator/group_partition.h"

#include <utility>

#include "weir/base/assert.h"
#include "weir/base/internal_topics.h"
#include "weir/coordinator/group/machine.h"

namespace weir::coordinator {
namespace {

constexpr const protocol::GroupMetadataValue* kClassicTombstone = nullptr;

}  // namespace

void GroupEntry::on_fire() { partition.on_timer(*this); }

Result<void> add_tombstones(const GroupEntry& entry, OffsetsBatch& batch) {
  if (entry.modern == nullptr) return batch.add(entry.state.id, kClassicTombstone);
  for (const modern::Row& row : entry.modern->tombstones()) batch.add(row);
  return {};
}

GroupPartition::GroupPartition(WriterPlace place, GroupServices services, GroupListener& listener)
    : services_(services),
      listener_(listener),
      unload_(place.unload),
      index_(place.partition.partition),
      load_(std::make_unique<Load>(Load{.start_time = place.environment.executor.now()})),
      writer_(std::make_shared<PartitionWriter<GroupWrite>>(std::move(place),
                                                            static_cast<PartitionWriter<GroupWrite>::Listener&>(*this))) {}

GroupEntry* GroupPartition::find(std::string_view group) const {
  const auto found = groups_.find(group);
  return found == groups_.end() ? nullptr : found->second.get();
}

GroupEntry& GroupPartition::find_or_create(const std::string& group) {
  std::unique_ptr<GroupEntry>& slot = groups_[group];
  if (slot == nullptr) {
    slot = std::make_unique<GroupEntry>(*this);
    slot->state.id = group;
    slot->state.phase_since_ms = services_.environment.clock.wall_ms();
  }
  return *slot;
}

void GroupPartition::arm(GroupEntry& entry) {
  if (entry.wake_at() >= entry.armed_for) return;  // a timer that fires early finds nothing due and is armed again
  entry.armed_for = entry.wake_at();
  services_.environment.executor.arm(entry, entry.armed_for);
}

void GroupPartition::on_timer(GroupEntry& entry) {
  entry.armed_for = kFarFuture;
  listener_.on_timer(entry);
}

// Records arrive in log order, so a later record replaces an earlier one.
void GroupPartition::on_record(const record::BatchView& batch, const record::Record& one) {
  WEIR_ASSERT(!is_loaded(), index_);
  if (batch.is_control()) return replay_marker(batch.producer_id(), one);
  Result<LoggedRecord> read = read_record(one);
  if (!read) {
    services_.environment.log.error("{}-{}: {}", kOffsetsTopic, index_, read.error().describe());
  } else if (auto* offset = std::get_if<OffsetRecord>(&*read)) {
    if (offset->change.value) offset->change.value->record_at = one.offset;
    if (batch.is_transactional())
      add_pending_offset(batch.producer_id(), offset->group, offset->change);
    else
      replay_offset(*offset);
  } else if (auto* group = std::get_if<GroupRecord>(&*read)) {
    entry_for_replay(group->group).state =
        group->value ? group::from_record(group->group, *group->value, services_.now()) : group::GroupState{.id = group->group};
  } else if (auto* modern = std::get_if<ModernRecord>(&*read)) {
    replay_modern(*modern);
  } else {
    ++load_->unknown_records;
  }
}

void GroupPartition::replay_offset(const OffsetRecord& read) {
  Offsets& offsets = entry_for_replay(read.group).offsets;
  const PlantedBugs& planted = services_.options.planted;
  if (planted.reload_keeps_first && offsets.find(read.change.place.topic, read.change.place.partition)) return;
  offsets.apply(read.change);
}

void GroupPartition::replay_modern(const ModernRecord& read) {
  GroupEntry& entry = entry_for_replay(read.group);
  if (entry.modern == nullptr || entry.modern->kind() != read.kind) {
    if (!read.row.value) return;
    entry.modern = listener_.create_group(read.kind, read.group);
  }
  if (const Result<void> applied = entry.modern->apply(read.row); !applied) {
    services_.environment.log.error("{}-{}: group {}: {}", kOffsetsTopic, index_, read.group, applied.error().describe());
  }
  if (entry.modern->is_deleted()) entry.modern.reset();
}

void GroupPartition::replay_marker(ProducerId producer, const record::Record& marker) {
  const auto type = marker.key ? record::parse_control_key(*marker.key) : record::ControlType::kUnknown;
  if (!type || (*type != record::ControlType::kCommit && *type != record::ControlType::kAbort)) return;
  end_transaction(producer, *type == record::ControlType::kCommit);
}

GroupEntry& GroupPartition::entry_for_replay(const std::string& group) {
  if (load_->last_group == nullptr || load_->last_group->state.id != group) load_->last_group = &find_or_create(group);
  return *load_->last_group;
}

void GroupPartition::defer_topic_deletion(DeletedTopic topic) {
  WEIR_ASSERT(!is_loaded(), index_);
  load_->deleted_topics.push_back(std::move(topic));
}

void GroupPartition::on_loaded() {
  WEIR_ASSERT(!is_loaded() && !is_closed_, index_);
  const std::unique_ptr<Load> load = std::move(load_);
  const Logger& log = services_.environment.log;
  if (load->unknown_records > 0)
    log.warning("{}-{}: skipped {} records of unknown types", kOffsetsTopic, index_, load->unknown_records);
  std::erase_if(groups_, [](const auto& row) {
    return !row.second->state.protocol_type && row.second->modern == nullptr && row.second->offsets.empty();
  });
  for (const auto& [id, entry] : groups_) {
    if (entry->modern != nullptr) entry->modern->on_loaded(services_.now());
    arm(*entry);
  }
  for (const DeletedTopic& topic : load->deleted_topics) listener_.on_topic_deleted(*this, topic);
  const auto took_ms = (services_.environment.executor.now() - load->start_time).count() / 1'000'000;
  services_.metrics.load_ms.record(took_ms);
  if (!groups_.empty()) log.info("loaded {} groups of {}-{} in {} ms", groups_.size(), kOffsetsTopic, index_, took_ms);
}

void GroupPartition::on_unloaded() {
  WEIR_ASSERT(!is_closed_, index_);
  is_closed_ = true;
  for (const auto& [id, entry] : groups_) {
    listener_.on_unload(*entry);
    entry->disarm();
  }
  for (GroupWrite& write : writer_->close()) finish(write, ErrorCode::kNotCoordinator);
}

Result<void> GroupPartition::append(OffsetsBatch batch, GroupWrite write, const storage::AppendInfo& info) {
  WEIR_ASSERT(is_loaded() && !batch.empty(), index_);
  WEIR_TRY(SharedBytes bytes, std::move(batch).build(services_.codecs));
  WEIR_CHECK(writer_->append(std::move(bytes), std::move(write), info));
  return {};
}

Result<std::shared_ptr<WriteOutcome>> GroupPartition::append_marker(const record::MarkerBatch& marker,
                                                                    int8_t transaction_version) {
  WEIR_ASSERT(is_loaded(), index_);
  WEIR_TRY(const Bytes bytes, record::build_marker_batch(marker, services_.codecs));
  auto outcome = std::make_shared<WriteOutcome>();
  GroupWrite write{
      .producer_id = marker.producer_id, .marker_is_commit = marker.type == record::ControlType::kCommit, .outcome = outcome};
  const storage::AppendInfo info{.transaction_version = transaction_version};
  WEIR_CHECK(writer_->append(SharedBytes::copy_of(bytes), std::move(write), info));
  return outcome;
}

Result<void> GroupPartition::append_tombstones(const GroupEntry& entry) {
  WEIR_ASSERT(&entry.partition == this, entry.state.id);
  OffsetsBatch batch = new_batch();
  WEIR_CHECK(add_tombstones(entry, batch));
  return append(std::move(batch), {.group = entry.state.id});
}

Result<void> GroupPartition::write(GroupEntry& entry, const modern::Rows& rows, bool replaces_classic) {
  const std::string& id = entry.state.id;
  if (rows.empty()) return {};
  WEIR_ASSERT(is_loaded() && &entry.partition == this, id);
  OffsetsBatch batch = new_batch();
  if (replaces_classic) WEIR_CHECK(batch.add(id, kClassicTombstone));
  for (const modern::Row& row : rows) batch.add(row);
  WEIR_TRY(SharedBytes bytes, std::move(batch).build(services_.codecs));
  const auto outcome = std::make_shared<WriteOutcome>();
  const Result<Offset> last = writer_->append(std::move(bytes), {.group = id, .outcome = outcome});
  if (!last) {
    // The rows may have removed a member whose deadlines are already cleared. Restart all sessions so that it expires again.
    if (entry.modern != nullptr) entry.modern->on_loaded(services_.now());
    arm(entry);
    return fail(last.error());
  }
  entry.last_write_offset = *last;
  entry.last_outcome = outcome;
  if (entry.modern == nullptr) return {};
  const int32_t epoch = entry.modern->epoch();
  for (const modern::Row& row : rows) {
    const Result<void> applied = entry.modern->apply(row);
    WEIR_ASSERT(applied, id);  // the caller has just encoded the row
  }
  record_epoch(entry, epoch);
  return {};
}

void GroupPartition::record_epoch(GroupEntry& entry, int32_t before) const {
  WEIR_ASSERT(entry.modern != nullptr, entry.state.id);
  const modern::ModernGroup& group = *entry.modern;
  const TimestampMs wall = services_.environment.clock.wall_ms();
  if (group.epoch() != before) entry.history.begin(group.cause(), group.epoch(), wall);
  if (entry.history.is_in_progress() && group.is_stable()) entry.history.end(wall);
}

void GroupPartition::on_committed(GroupWrite& write, Offset last) {
  WEIR_ASSERT(last > committed_, last, committed_);
  committed_ = last;
  if (write.counter != nullptr) write.counter->add(write.changes.size());
  for (OffsetChange& change : write.changes) {
    if (change.value) change.value->record_at = last;
  }
  if (write.marker_is_commit) {
    end_transaction(write.producer_id, *write.marker_is_commit);
  } else if (write.producer_id != kNoProducerId) {
    for (const OffsetChange& change : write.changes) add_pending_offset(write.producer_id, write.group, change);
  } else if (write.deletes_group) {
    groups_.erase(write.group);
  } else if (!write.changes.empty()) {
    Offsets& offsets = find_or_create(write.group).offsets;
    for (const OffsetChange& change : write.changes) offsets.apply(change);
  }
  finish(write, ErrorCode::kNone);
}

// Reports the result of a write once: a write that has timed out may still be committed later.
void GroupPartition::finish(GroupWrite& write, ErrorCode error) {
  if (write.outcome != nullptr) {
    if (error != ErrorCode::kNone) write.outcome->result = fail(error);
    write.outcome->done.set();
    write.outcome.reset();
  }
  const uint64_t group_write = std::exchange(write.group_write, 0);
  if (group_write == 0) return;
  if (GroupEntry* const found = find(write.group)) listener_.on_group_write(*found, group_write, error);
}

void GroupPartition::add_pending_offset(ProducerId producer, const std::string& group, const OffsetChange& change) {
  if (!change.value) return;  // offsets are never deleted in a transaction
  find_or_create(group).offsets.hold(producer, change.place, *change.value);
  groups_by_producer_[producer].insert(group);
}

void GroupPartition::end_transaction(ProducerId producer, bool commit) {
  const auto ended = groups_by_producer_.extract(producer);
  if (ended.empty()) return;
  for (const std::string& group : ended.mapped()) {
    if (GroupEntry* const found = find(group)) found->offsets.decide(producer, commit);
  }
}

std::set<std::string, std::less<>> GroupPartition::groups_with_pending_writes() const {
  std::set<std::string, std::less<>> busy;
  writer_->for_each([&](const GroupWrite& write) { busy.insert(write.group); });
  return busy;
}

std::set<OffsetPlace> GroupPartition::partitions_with_offsets(const GroupEntry& group, const DeletedTopic* only) const {
  std::set<OffsetPlace> places;
  const auto visit = [&](OffsetPlace place, const CommittedOffset& offset) {
    const bool matches = only == nullptr || (place.topic == only->name && offset.fits(only->id));
    // The latest offset of a partition decides, so that an offset of a re-created topic is not deleted with the old topic.
    if (matches)
      places.insert(std::move(place));
    else
      places.erase(place);
  };
  for (const auto& [topic, partitions] : group.offsets.topics()) {
    for (const auto& [partition, committed] : partitions) visit({topic, partition}, committed);
  }
  group.offsets.for_each_undecided(visit);
  writer_->for_each([&](const GroupWrite& write) {
    if (write.group != group.state.id) return;
    for (const OffsetChange& change : write.changes) {
      if (change.value) visit(change.place, *change.value);
    }
  });
  return places;
}

}  // namespace weir::coordinator
