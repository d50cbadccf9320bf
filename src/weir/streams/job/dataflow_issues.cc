#include "weir/streams/job/dataflow_issues.h"

#include <algorithm>

#include "weir/base/endian.h"
#include "weir/streams/job/unreadable_keys.h"
#include "weir/streams/sink/outbox_rows.h"

namespace weir::streams {
namespace {

constexpr size_t kStoredReasonBytesMax = 400;
constexpr std::string_view kResumedRequestKey = "resumed";
constexpr std::string_view kFollowedRecoveryKey = "recovery";
constexpr std::string_view kEditOffsetsKey = "edited";
constexpr size_t kEditPositionBytes = sizeof(int32_t) + sizeof(int64_t);

// The rows of the table are described in docs/formats/epoch-log.md.
std::string_view issue_key(RowIssue::Kind kind) {
  switch (kind) {
    case RowIssue::Kind::kSkipped: return "skipped";
    case RowIssue::Kind::kLate: return "late";
    case RowIssue::Kind::kFailed: return "failed";
    case RowIssue::Kind::kInputGap: return "gap";
    case RowIssue::Kind::kDoubt: return "doubt";
    case RowIssue::Kind::kOutputGap: break;  // see OutputNotes
  }
  return {};
}

std::string issue_key(RowIssue::Kind kind, bool is_held) { return (is_held ? "held " : "") + std::string(issue_key(kind)); }

}  // namespace

RowIssue DataflowIssues::stored(RowIssue::Kind kind, bool is_held) const {
  RowIssue issue{.kind = kind};
  const std::optional<std::string_view> row = table_.find(issue_key(kind, is_held));
  if (!row || row->size() < sizeof issue.count) return issue;
  issue.count = load_be<int64_t>(reinterpret_cast<const std::byte*>(row->data()));
  const std::string_view texts = row->substr(sizeof issue.count);
  const size_t separator = texts.find('\0');
  issue.location = texts.substr(0, separator);
  if (separator != std::string_view::npos) issue.reason = texts.substr(separator + 1);
  return issue;
}

void DataflowIssues::add(const RowIssue& more) {
  if (more.count == 0) return;
  const bool is_held = is_held_ && more.kind != RowIssue::Kind::kInputGap && more.kind != RowIssue::Kind::kDoubt;
  const RowIssue before = stored(more.kind, is_held);
  const int64_t count = before.count + more.count;
  if (count == 0 || (count < 0 && !is_held)) {
    table_.erase(issue_key(more.kind, is_held));
    return;
  }
  const RowIssue& last = more.count > 0 ? more : before;
  std::string row(sizeof count, '\0');
  store_be(reinterpret_cast<std::byte*>(row.data()), count);
  row.append(last.location).append(1, '\0').append(last.reason, 0, kStoredReasonBytesMax);
  table_.put(issue_key(more.kind, is_held), row);
}

void DataflowIssues::on_restored(const DroppedRowCounts& dropped) {
  last_late_count_ = dropped.late.count;
  last_untimed_count_ = dropped.untimed.count;
  last_failed_count_ = dropped.failed.count;
  if (stored(RowIssue::Kind::kFailed).count == 0)
    add({.kind = RowIssue::Kind::kFailed, .count = dropped.failed.count, .reason = dropped.failed.reason});
}

void DataflowIssues::recount_failed(const DroppedRows& failed) {
  add({.kind = RowIssue::Kind::kFailed, .count = failed.count - stored(RowIssue::Kind::kFailed).count, .reason = failed.reason});
}

void DataflowIssues::set_held(bool is_held) {
  is_held_ = is_held;
  if (!std::exchange(may_have_held_counts_, is_held) || is_held) return;
  for (const RowIssue::Kind kind : {RowIssue::Kind::kSkipped, RowIssue::Kind::kLate, RowIssue::Kind::kFailed}) {
    add(stored(kind, true));
    table_.erase(issue_key(kind, true));
  }
}

void DataflowIssues::add_skipped(const RowIssue& skipped) {
  if (skipped.count == 0) return;
  skipped_.count += skipped.count;
  skipped_.reason = skipped.reason;
  skipped_.location = skipped.location;
}

void DataflowIssues::set_doubt(const SourceDefinition& source, SourceBatch::Doubt doubt, std::span<const size_t> columns) {
  std::string reason(doubt.column == SourceBatch::kWholeValue ? doubt.reason : "");
  if (std::ranges::binary_search(columns, doubt.column))
    reason.append("field ").append(source.schema->fields[doubt.column].name).append(": ").append(doubt.reason);
  const std::string location = "topic \"" + source.topic + '"';
  const RowIssue old = stored(RowIssue::Kind::kDoubt);
  if (old.reason == reason || (old.count > 0 && old.location != location)) return;
  table_.erase(issue_key(old.kind));
  add({old.kind, reason.empty() ? 0 : 1, reason, location});
}

void DataflowIssues::publish(const DroppedRowCounts& dropped, std::string late_location, std::string untimed_location,
                             std::string failed_location) {
  add(std::exchange(skipped_, {}));
  const int64_t late = dropped.late.count - std::exchange(last_late_count_, dropped.late.count);
  const int64_t failed = dropped.failed.count - std::exchange(last_failed_count_, dropped.failed.count);
  const int64_t untimed = dropped.untimed.count - std::exchange(last_untimed_count_, dropped.untimed.count);
  add({RowIssue::Kind::kSkipped, untimed, dropped.untimed.reason, std::move(untimed_location)});
  if (late != 0) add({RowIssue::Kind::kLate, late, dropped.late.reason, std::move(late_location)});
  if (failed != 0) add({RowIssue::Kind::kFailed, failed, dropped.failed.reason, std::move(failed_location)});
}

void DataflowIssues::set_resumed(int64_t request_id) { table_.put(kResumedRequestKey, std::to_string(request_id)); }

bool DataflowIssues::has_resumed(int64_t request_id) const {
  const std::string row = std::to_string(request_id);
  return table_.find(kResumedRequestKey) == std::string_view(row);
}

int64_t DataflowIssues::followed_recovery() const {
  const std::optional<std::string_view> row = table_.find(kFollowedRecoveryKey);
  return row ? from_big_endian<int64_t>(*row) : 0;
}

void DataflowIssues::set_followed_recovery(int64_t number) { table_.put(kFollowedRecoveryKey, big_endian(number)); }

void DataflowIssues::set_edit_offsets(const std::vector<EditOffset>& offsets) {
  std::string row;
  for (const EditOffset& edit : offsets) {
    row.append(edit.topic).append(1 + kEditPositionBytes, '\0');
    auto* const position = reinterpret_cast<std::byte*>(row.data() + row.size() - kEditPositionBytes);
    store_be(position, edit.partition);
    store_be(position + sizeof edit.partition, edit.offset);
  }
  table_.put(kEditOffsetsKey, row);
}

std::vector<EditOffset> DataflowIssues::edit_offsets() const {
  std::vector<EditOffset> offsets;
  for (std::string_view row = table_.find(kEditOffsetsKey).value_or("");;) {
    const std::string_view topic = row.substr(0, row.find('\0'));
    if (row.size() <= topic.size() + kEditPositionBytes) return offsets;
    const auto* const position = reinterpret_cast<const std::byte*>(row.data() + topic.size() + 1);
    offsets.push_back({std::string(topic), load_be<int32_t>(position), load_be<int64_t>(position + sizeof(int32_t))});
    row.remove_prefix(topic.size() + 1 + kEditPositionBytes);
  }
}

std::vector<RowIssue> DataflowIssues::all() const {
  std::vector<RowIssue> issues;
  for (const RowIssue::Kind kind : {RowIssue::Kind::kSkipped, RowIssue::Kind::kLate, RowIssue::Kind::kFailed,
                                    RowIssue::Kind::kInputGap, RowIssue::Kind::kDoubt}) {
    RowIssue issue = stored(kind);
    if (kind == RowIssue::Kind::kSkipped) issue.unreadable_keys = count_unreadable_keys(table_);
    if (issue.count > 0) issues.push_back(std::move(issue));
  }
  return issues;
}

}  // namespace weir::streams
