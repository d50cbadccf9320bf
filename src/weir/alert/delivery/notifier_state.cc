#include "weir/alert/delivery/notifier_state.h"

#include <algorithm>
#include <utility>

#include "weir/alert/delivery/report.h"
#include "weir/alert/firing/key_rows.h"
#include "weir/alert/tick.h"
#include "weir/columnar/row.h"

namespace weir::alert {
namespace {

std::string notifier_key(NotifierState::Kind kind, std::string_view name) { return static_cast<char>(kind) + std::string(name); }

}  // namespace

bool has_same_key_encoding(const Definition& before, const Definition& now) {
  return std::ranges::equal(before.key, now.key, [&](size_t old_column, size_t column) {
    const columnar::Field& was = before.plan->schema->fields[old_column];
    const columnar::Field& is = now.plan->schema->fields[column];
    return was.type == is.type && (was.name == is.name || !now.plan->schema->find(was.name));
  });
}

std::optional<std::string> converted_key(const Row& row, const Definition& now) {
  std::string key;
  for (const size_t column : now.key) {
    const columnar::Field& field = now.plan->schema->fields[column];
    const columnar::Value* const value = find_value(row, field.name);
    if (value == nullptr) return std::nullopt;
    if (value->type != field.type && !(is_integer(value->type.kind) && is_integer(field.type.kind))) return std::nullopt;
    columnar::append_key(key, columnar::Value{field.type, value->datum});
  }
  return key;
}

std::string NotifierState::row_subject(const FiringKey& firing) { return '\xfe' + bytes_of(firing); }

std::optional<NotifierState::Entry> NotifierState::find(Kind kind, std::string_view name) const {
  const std::optional<std::string_view> bytes = metadata_.find(notifier_key(kind, name));
  if (!bytes) return std::nullopt;
  const auto number = [&](size_t position) { return time_of(bytes->substr(position * kTimeBytes)); };
  return Entry{number(0), number(1), {number(2), static_cast<uint64_t>(number(3))}, std::string(bytes->substr(4 * kTimeBytes))};
}

std::optional<NotifierState::Entry> NotifierState::take(Kind kind, std::string_view name) {
  std::optional<Entry> entry = find(kind, name);
  if (entry) metadata_.erase(notifier_key(kind, name));
  return entry;
}

void NotifierState::put(Kind kind, std::string_view name, const Entry& entry) {
  std::string bytes;
  for (const int64_t number : {entry.count, entry.time, entry.firing.appeared, static_cast<int64_t>(entry.firing.id)})
    append_time(bytes, number);
  metadata_.put(notifier_key(kind, name), bytes + entry.data);
}

std::vector<std::string> NotifierState::names(Kind kind) const {
  std::vector<std::string> found;
  metadata_.scan_all([&](std::string_view key, std::string_view) {
    if (key.starts_with(static_cast<char>(kind))) found.emplace_back(key.substr(1));
    return true;
  });
  std::ranges::sort(found);
  return found;
}

void NotifierState::inherit(const NotifierState& old, const FiringStore& old_firings, const Definition& before,
                            const Definition& now) {
  using enum Kind;
  const bool keeps_keys = has_same_key_encoding(before, now);
  // A key that cannot be converted, or that another one was converted to, becomes one that no row has.
  const auto convert = [&](Kind kind, const std::string& key, const FiringKey& firing) {
    if (keeps_keys && !find(kind, key)) return key;
    const std::optional<FiringRecord> record = old_firings.find(firing);
    std::optional<std::string> converted = record ? converted_key(old_firings.to_firing(*record).row, now) : std::nullopt;
    if (converted && !find(kind, *converted)) return *converted;
    return "\xff unmatched " + std::to_string(firing.id);
  };
  for (const Kind kind : {kHeld, kWatched, kWithdrawn, kOpen, kIncident, kGroup, kMember, kLimit, kSummary, kExample}) {
    for (std::string& name : old.names(kind)) {
      Entry entry = *old.find(kind, name);
      const bool has_subject = kind == kHeld || kind == kWatched;
      if (has_subject && entry.count != 0 && !now.row_key) name = std::exchange(entry, {.firing = entry.firing}).data;
      if (kind == kOpen || (has_subject && entry.count == 0))
        name = convert(kind, name, entry.firing);
      else if (kind == kMember || has_subject)
        entry.data = convert(kind, entry.data, entry.firing);
      if (kind == kIncident || kind == kExample) {
        FiringRecord record = parse_record(entry.firing, entry.data);
        if (record.schema == nullptr) record.schema = before.plan->schema;
        entry.data = bytes_of(record);
      }
      put(kind, name, entry);
    }
  }
}

}  // namespace weir::alert
