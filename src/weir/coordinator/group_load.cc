// How the groups of a partition of __consumer_offsets are loaded when this broker begins to lead it.
#include "weir/coordinator/group_coordinator.h"
#include "weir/record/control.h"

namespace weir::coordinator {

GroupPartition::GroupPartition(GroupCoordinator& coordinator, WriterPlace place)
    : owner(coordinator),
      partition(place.partition.partition),
      load(std::make_unique<GroupLoad>(GroupLoad{.began = place.environment.executor.now()})),
      writer(std::make_shared<PartitionWriter<GroupWrite>>(std::move(place), *this)) {}

// In the order of the log; the later one wins.
void GroupPartition::on_record(const record::BatchView& batch, const record::Record& one) {
  if (batch.is_control()) return on_marker(batch.producer_id(), one);
  Result<LoggedRecord> read = read_record(one);
  if (!read) {
    owner.environment_.log.error("{}-{}: {}", kOffsetsTopic, partition, read.error().describe());
  } else if (auto* offset = std::get_if<OffsetRecord>(&*read)) {
    if (offset->change.value) offset->change.value->record_at = one.offset;
    if (batch.is_transactional())
      hold(batch.producer_id(), offset->group, offset->change);
    else
      apply(*offset);
  } else if (auto* group = std::get_if<GroupRecord>(&*read)) {
    loading(group->group).state =
        group->value ? group::from_record(group->group, *group->value, owner.now()) : group::GroupState{.id = group->group};
  } else if (auto* modern = std::get_if<ModernRecord>(&*read)) {
    apply(*modern);
  } else {
    ++load->unknown;
  }
}

void GroupPartition::apply(const ModernRecord& read) {
  GroupEntry& entry = loading(read.group);
  if (entry.modern == nullptr || entry.modern->kind() != read.kind) {
    if (!read.row.value) return;
    entry.modern = owner.make_kept(read.kind, read.group);
  }
  if (const Result<void> applied = entry.modern->apply(read.row); !applied) {
    owner.environment_.log.error("{}-{}: group {}: {}", kOffsetsTopic, partition, read.group, applied.error().describe());
  }
  if (entry.modern->is_deleted()) entry.modern.reset();
}

void GroupPartition::on_marker(ProducerId producer, const record::Record& marker) {
  const auto type = marker.key ? record::parse_control_key(*marker.key) : record::ControlType::kUnknown;
  if (!type || (*type != record::ControlType::kCommit && *type != record::ControlType::kAbort)) return;
  end_transaction(producer, *type == record::ControlType::kCommit);
}

void GroupPartition::hold(ProducerId producer, const std::string& group, const OffsetChange& change) {
  if (!change.value) return;  // nobody deletes in a transaction
  owner.entry(*this, group).offsets.hold(producer, change.place, *change.value);
  in_transactions[producer].insert(group);
}

void GroupPartition::end_transaction(ProducerId producer, bool is_committed) {
  const auto ended = in_transactions.extract(producer);
  if (ended.empty()) return;
  for (const std::string& group : ended.mapped()) {
    GroupEntry* found = owner.existing(*this, group);
    if (found != nullptr) found->offsets.decide(producer, is_committed);
  }
}

void GroupPartition::apply(const OffsetRecord& read) {
  Offsets& offsets = loading(read.group).offsets;
  const PlantedBugs& planted = owner.options_.planted;
  if (planted.reload_keeps_first && offsets.find(read.change.place.topic, read.change.place.partition)) return;
  offsets.apply(read.change);
}

GroupEntry& GroupPartition::loading(const std::string& group) {
  if (load->last == nullptr || load->last->state.id != group) load->last = &owner.entry(*this, group);
  return *load->last;
}

void GroupPartition::opened() {
  const std::unique_ptr<GroupLoad> done = std::move(load);
  const Logger& log = owner.environment_.log;
  if (done->unknown > 0) log.warning("{}-{}: {} records of unknown types passed over", kOffsetsTopic, partition, done->unknown);
  std::erase_if(groups, [](const auto& row) {
    return !row.second->state.protocol_type && row.second->modern == nullptr && row.second->offsets.empty();
  });
  loaded = true;
  for (const auto& [id, entry] : groups) {
    if (entry->modern != nullptr) entry->modern->opened(owner.now());
    owner.arm(*entry);
  }
  for (const DeletedTopic& topic : std::exchange(deleted_meanwhile, {})) owner.forget_topic(*this, topic);
  const auto took_ms = (owner.environment_.executor.now() - done->began).count() / 1'000'000;
  owner.metrics_.load_ms.record(took_ms);
  if (!groups.empty()) log.info("loaded {} groups of {}-{} in {} ms", groups.size(), kOffsetsTopic, partition, took_ms);
}

void GroupPartition::closed() {
  gone = true;
  for (const auto& [id, entry] : groups) {
    owner.carry_out(*entry, group::end(entry->state, ErrorCode::kNotCoordinator, owner.now()));
    entry->disarm();
  }
  for (GroupWrite& write : writer->close()) owner.finish(*this, write, ErrorCode::kNotCoordinator);
}

}  // namespace weir::coordinator
