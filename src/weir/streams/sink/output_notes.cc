#include "weir/streams/sink/output_notes.h"

#include <algorithm>
#include <utility>

#include "weir/streams/sink/outbox_notes.h"

namespace weir::streams {
namespace {

constexpr char kAcknowledgedNotePrefix = '@';
constexpr std::string_view kLossNote = "loss";
constexpr std::string_view kAcceptedLossesNote = "accepted losses";
constexpr std::string_view kResumedNote = "resumed";

std::string acknowledged_note(PartitionIndex partition) { return kAcknowledgedNotePrefix + big_endian(partition.value()); }

std::vector<PartitionIndex> noted_partitions(const Table& notes, char prefix) {
  std::vector<PartitionIndex> partitions;
  notes.scan_all([&](std::string_view key, std::string_view) {
    if (key.starts_with(prefix)) partitions.emplace_back(from_big_endian<int32_t>(key.substr(1)));
    return true;
  });
  return partitions;
}

}  // namespace

void OutputNotes::put(std::string_view key, const std::string& row) {
  if (notes_.find(key) != std::string_view(row)) notes_.put(key, row);
}

std::optional<LogPosition> OutputNotes::acknowledged(Uuid topic, PartitionIndex partition) const {
  const std::optional<std::string_view> row = notes_.find(acknowledged_note(partition));
  if (!row || uuid_from_bytes(*row) != topic) return std::nullopt;
  return LogPosition{Offset(from_big_endian<int64_t>(row->substr(sizeof(Uuid)))),
                     LeaderEpoch(from_big_endian<int32_t>(row->substr(sizeof(Uuid) + sizeof(int64_t))))};
}

LogPositions OutputNotes::all_acknowledged(Uuid topic) const {
  LogPositions positions;
  for (const PartitionIndex partition : noted_partitions(notes_, kAcknowledgedNotePrefix)) {
    if (const std::optional<LogPosition> position = acknowledged(topic, partition)) positions[partition] = *position;
  }
  return positions;
}

void OutputNotes::set_acknowledged(Uuid topic, PartitionIndex partition, LogPosition position) {
  put(acknowledged_note(partition), uuid_bytes(topic) + big_endian(position.next.value()) + big_endian(position.epoch.value()));
}

void OutputNotes::set_safe_offset(PartitionIndex partition, Offset offset) {
  put(safe_offset_note(partition), big_endian(offset.value()));
}

void OutputNotes::remove_safe_offsets(size_t first_partition) {
  for (const PartitionIndex partition : noted_partitions(notes_, kSafeOffsetNotePrefix)) {
    if (std::cmp_greater_equal(partition.value(), first_partition)) notes_.erase(safe_offset_note(partition));
  }
}

std::optional<std::string> OutputNotes::loss() const {
  const std::optional<std::string_view> row = notes_.find(kLossNote);
  return row ? std::optional<std::string>(*row) : std::nullopt;
}

void OutputNotes::set_loss(const std::string& description) { put(kLossNote, description); }

void OutputNotes::accept_loss(const std::string& description, Uuid topic) {
  put(kAcceptedLossesNote, uuid_bytes(topic) + big_endian(accepted_losses().count + 1) + description);
  notes_.erase(kLossNote);
  for (const PartitionIndex partition : noted_partitions(notes_, kAcknowledgedNotePrefix))
    notes_.erase(acknowledged_note(partition));
}

bool OutputNotes::is_accepted_topic(Uuid topic) const {
  const std::optional<std::string_view> row = notes_.find(kAcceptedLossesNote);
  return row && uuid_from_bytes(*row) == topic;
}

RowIssue OutputNotes::accepted_losses() const {
  RowIssue issue{.kind = RowIssue::Kind::kOutputGap};
  if (const std::optional<std::string_view> row = notes_.find(kAcceptedLossesNote)) {
    issue.count = from_big_endian<int64_t>(row->substr(sizeof(Uuid)));
    issue.reason = row->substr(sizeof(Uuid) + sizeof issue.count);
  }
  return issue;
}

std::vector<RecoveryEffect> OutputNotes::move_to_fork(const Recovery& recovery, const TopicFork& fork) {
  std::vector<RecoveryEffect> losses;
  for (const auto& [partition, position] : all_acknowledged(fork.id)) {
    const Offset at = fork.at(partition).offset;
    if (position.next > at) losses.push_back({RecoveryEffect::Kind::kLacksOutput, fork.name, partition, at, position.next});
    set_acknowledged(fork.id, partition, {position.next, kNoLeaderEpoch});
  }
  for (const PartitionIndex partition : noted_partitions(notes_, kSafeOffsetNotePrefix)) {
    const Offset safe(from_big_endian<int64_t>(*notes_.find(safe_offset_note(partition))));
    set_safe_offset(partition, std::min(safe, fork.at(partition).offset));
  }
  if (!losses.empty()) accept_loss("a promotion has lost its last records; see weir recovery status", fork.id);
  if (notes_.find(kSinkTopicNote)) put(kForeignProducerNote, "1");
  // The copied group of a transactional sink may name a commit that the copied topic lacks, so the sink gets another one.
  if (const std::optional<std::string_view> writer = notes_.find(kSinkWriterNote); writer && !recovery.is_clean()) {
    const Uuid id = uuid_from_bytes(*writer);
    put(kSinkWriterNote, uuid_bytes({id.high ^ recovery.id.high, id.low ^ recovery.id.low}).append(writer->substr(sizeof id)));
  }
  return losses;
}

bool OutputNotes::has_foreign_producer() const { return notes_.find(kForeignProducerNote).has_value(); }

bool OutputNotes::has_resumed(int64_t request_id) const {
  const std::string row = big_endian(request_id);
  return notes_.find(kResumedNote) == std::string_view(row);
}

void OutputNotes::set_resumed(int64_t request_id) { put(kResumedNote, big_endian(request_id)); }

}  // namespace weir::streams
