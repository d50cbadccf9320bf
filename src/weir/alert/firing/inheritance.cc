#include "weir/alert/firing/inheritance.h"

#include <algorithm>
#include <map>
#include <set>

#include "weir/alert/delivery/notifier_state.h"
#include "weir/alert/delivery/report.h"
#include "weir/alert/metadata_table.h"
#include "weir/columnar/row.h"

namespace weir::alert {
namespace {

using streams::kNoTime;

constexpr std::string_view kGenerationKey = "generation";
constexpr std::string_view kReplayEndKey = "replay end";
constexpr std::string_view kInheritedOffsetKey = "inherited clock offset";
constexpr std::string_view kEvictedKey = "history forgotten before";
constexpr std::string_view kMasksKey = "inherited key columns";
constexpr TimestampUs kForever = INT64_MAX;
constexpr TimestampUs kLongAgo = kNoTime + 1;  // as the time of a firing: it is known to have no cooldown

// The first byte of a key in the table of marks.
constexpr char kByIdentity = 'i';  // then a mask, one '0' or '1' for each key column, and the values of those with '1'
constexpr char kByKey = 'k';       // then the key: both definitions have the same key columns
constexpr char kPresentRow = 'r';  // then the key and a row that the predecessor had; requires the same key columns
constexpr char kTrackedRow = 'n';  // then the new key and a firing; the mark is its record. Both definitions have a row key
constexpr char kNoCooldown = 'x';  // then the key; `fired` is the time of a firing whose cooldown has ended early

std::string identity_text(const columnar::Value& value) { return value.is_null() ? std::string() : '=' + text_of(value); }

std::string mask_of(const std::vector<std::optional<std::string>>& identity) {
  std::string mask;
  for (const std::optional<std::string>& value : identity) mask += value ? '1' : '0';
  return mask;
}

std::string identity_key(const std::vector<std::optional<std::string>>& identity, std::string_view mask) {
  std::string storage_key = kByIdentity + std::string(mask);
  for (size_t i = 0; i < identity.size(); ++i) {
    const std::optional<std::string>& value = identity[i];
    if (mask[i] == '0' || !value) continue;
    append_time(storage_key, static_cast<int64_t>(value->size()));
    storage_key += *value;
  }
  return storage_key;
}

const columnar::Field& key_field(const Definition& definition, size_t number) {
  return definition.plan->schema->fields[definition.key[number]];
}

}  // namespace

// Converts the state of a predecessor to marks.
class Inheritance::Importer {
 public:
  Importer(Inheritance& successor, const Predecessor& old)
      : successor_(successor),
        old_(old),
        is_old_replaying_(old.time < old.inheritance.replay_end_),
        is_old_append_only_(streams::is_append_only(*old.definition.plan)),
        is_new_append_only_(streams::is_append_only(*successor.definition_.plan)) {
    const Definition& now = successor.definition_;
    has_same_key_ = now.key.size() == old.definition.key.size();
    for (size_t i = 0; i < now.key.size(); ++i) {
      const columnar::Field& field = key_field(now, i);
      old_names_.push_back(field.name);
      if (now.key.size() != old.definition.key.size()) continue;
      const columnar::Field& before = key_field(old.definition, i);
      const bool is_renamed = !old.definition.plan->schema->find(field.name) && !now.plan->schema->find(before.name);
      if (is_renamed && before.type == field.type) old_names_.back() = before.name;
      has_same_key_ = has_same_key_ && before.name == old_names_.back() && before.type == field.type;
    }
  }

  void run() {
    old_.firings.for_each([&](const FiringRecord& record) { add_firing(record); });
    old_.inheritance.marks_.scan_all([&](std::string_view storage_key, std::string_view bytes) {
      if (storage_key.front() == kTrackedRow)
        add_tracked_row(parse_record(parse_firing_key(storage_key), bytes));
      else
        add_inherited(storage_key);
      return true;
    });
    if (!is_old_replaying_) add_tracked_rows();
    if (has_same_key_) add_keys();
    std::string masks;
    for (const std::string& mask : masks_) masks += mask + ';';
    successor_.metadata_.put(kMasksKey, masks);
    if (const auto time = old_.firings.evicted_before(); time && is_new_append_only_)
      put_metadata(successor_.metadata_, kEvictedKey, *time);
  }

 private:
  void add_firing(const FiringRecord& record) {
    const Firing& firing = record.firing;
    if (firing.state == Firing::State::kCancelled || firing.kind != Firing::Kind::kFiring) return;
    const Row row = decode_named_row(record.row, record.schema ? *record.schema : *old_.definition.plan->schema);
    if (firing.state == Firing::State::kWaiting) return add(identity_of(row), {.waiting_since = firing.appeared});
    Mark mark{.notified_until = firing.due, .fired = began_cooldown(firing) ? firing.due : kLongAgo};
    // Rows that arrived during the cooldown count as notified. If they now come from a view, they are all in its snapshot.
    if (is_old_append_only_ && began_cooldown(firing)) mark.notified_until += old_.definition.cooldown_us;
    if (old_.definition.row_key) mark.notified_until = firing.appeared;
    if (is_old_append_only_ && !is_new_append_only_) mark.notified_until = kForever;
    add(identity_of(row), mark);
    if (is_old_append_only_) return;
    const std::optional<std::string> key = old_key_of(row);
    const std::string present = key ? old_.tracker.notified_row(*key) : std::string();
    if (!present.empty())
      add(identity_of(decode_named_row(present, *old_.definition.plan->schema)),
          {.notified_until = kForever, .fired = mark.fired});
  }

  void add_tracked_rows() {
    if (is_old_append_only_) return;
    old_.tracker.key_rows().for_each([&](std::string_view, const KeyRows::Entry& entry) {
      const Firing::State state = entry.has_fired ? Firing::State::kSent : Firing::State::kWaiting;
      add_tracked_row({.firing = {.id = entry.firing.id, .state = state, .appeared = entry.firing.appeared},
                       .row = entry.row,
                       .schema = old_.definition.plan->schema});
    });
  }

  void add_tracked_row(const FiringRecord& record) {
    const Row row = decode_named_row(record.row, *record.schema);
    const std::optional<std::string> key = has_same_key_ ? old_key_of(row) : converted_key(row, successor_.definition_);
    if (key && successor_.definition_.row_key && !is_new_append_only_)
      successor_.marks_.put(kTrackedRow + *key + bytes_of(record.key()), bytes_of(record));
    else if (record.firing.state != Firing::State::kWaiting)
      add(identity_of(row), {.notified_until = kForever});
  }

  // The history is bounded, but the cooldowns and current rows are complete.
  void add_keys() {
    old_.tracker.for_each_cooldown([&](std::string_view key, TimestampUs until) {
      successor_.merge(kByKey + std::string(key), {.fired = until - old_.cooldown_us});
    });
    old_.tracker.for_each_row(
        [&](std::string_view key_and_row) { successor_.marks_.put(kPresentRow + std::string(key_and_row), {}); });
  }

  // Once the predecessor has finished its own replay, only the cooldowns that it inherited still matter.
  void add_inherited(std::string_view storage_key) {
    if (storage_key.front() == kPresentRow) {
      if (has_same_key_ && is_old_replaying_) successor_.marks_.put(storage_key, {});
      return;
    }
    Mark mark = old_.inheritance.mark_at(storage_key);
    if (!is_old_replaying_) mark = {.fired = mark.fired};
    if (storage_key.front() == kByKey || storage_key.front() == kNoCooldown) {
      if (has_same_key_) successor_.merge(storage_key, mark);
      return;
    }
    const std::string_view mask = storage_key.substr(1, old_.definition.key.size());
    storage_key.remove_prefix(1 + mask.size());
    Identity identity(old_names_.size());
    for (size_t i = 0; i < mask.size(); ++i) {
      if (mask[i] == '0') continue;
      const std::string_view value = storage_key.substr(kTimeBytes, static_cast<size_t>(time_of(storage_key)));
      storage_key.remove_prefix(kTimeBytes + value.size());
      const auto name = std::ranges::find(old_names_, key_field(old_.definition, i).name);
      if (name != old_names_.end()) identity[static_cast<size_t>(name - old_names_.begin())] = value;
    }
    add(identity, mark);
  }

  void add(const Identity& identity, Mark mark) {
    const std::string mask = mask_of(identity);
    if (!mask.empty() && !mask.contains('1')) return;
    if (mask.contains('0')) mark.fired = kNoTime;  // a cooldown applies only to a complete key
    masks_.insert(mask);
    successor_.merge(identity_key(identity, mask), mark);
  }

  Identity identity_of(const Row& row) const {
    Identity identity(old_names_.size());
    for (size_t i = 0; i < identity.size(); ++i) {
      const columnar::Value* value = find_value(row, old_names_[i]);
      if (value == nullptr) value = find_value(row, key_field(successor_.definition_, i).name);
      if (value != nullptr) identity[i] = identity_text(*value);
    }
    return identity;
  }

  // Returns nullopt if the row is from an even earlier definition and lacks a column.
  std::optional<std::string> old_key_of(const Row& row) const {
    std::string key;
    for (size_t i = 0; i < old_.definition.key.size(); ++i) {
      const columnar::Value* const value = find_value(row, key_field(old_.definition, i).name);
      if (value == nullptr) return std::nullopt;
      columnar::append_key(key, *value);
    }
    return key;
  }

  Inheritance& successor_;
  const Predecessor& old_;
  const bool is_old_replaying_;
  const bool is_old_append_only_;
  const bool is_new_append_only_;
  bool has_same_key_ = false;
  std::vector<std::string> old_names_;  // the old names of the new key columns
  std::set<std::string> masks_;
};

Inheritance::Inheritance(const Definition& definition, streams::Table& metadata)
    : definition_(definition), metadata_(metadata), marks_("inherited", streams::Table::Order::kSorted) {}

void Inheritance::inherit(const Predecessor& predecessor, bool awaits_snapshot) {
  const Inheritance& older = predecessor.inheritance;
  generation_ = older.generation_ + 1;
  put_metadata(metadata_, kGenerationKey, generation_);
  Importer(*this, predecessor).run();
  set_replay_end(awaits_snapshot ? kForever : std::max(predecessor.time, older.replay_end_));
  if (predecessor.clock_offset_us) put_metadata(metadata_, kInheritedOffsetKey, *predecessor.clock_offset_us);
}

void Inheritance::begin_replay(TimestampUs time) {
  if (find_metadata(metadata_, kGenerationKey)) return;
  put_metadata(metadata_, kGenerationKey, generation_);
  set_replay_end(time);
}

void Inheritance::on_restored() {
  generation_ = find_metadata(metadata_, kGenerationKey).value_or(0);
  replay_end_ = find_metadata(metadata_, kReplayEndKey).value_or(kNoTime);
}

std::optional<int64_t> Inheritance::clock_offset_us() const { return find_metadata(metadata_, kInheritedOffsetKey); }

void Inheritance::end_replay(TimestampUs time) {
  if (time < replay_end_) set_replay_end(time);
}

void Inheritance::set_replay_end(TimestampUs time) {
  replay_end_ = time;
  put_metadata(metadata_, kReplayEndKey, time);
}

void Inheritance::expire(TimestampUs time) {
  if (replay_end_ == kNoTime || time <= replay_end_ || time - definition_.cooldown_us <= replay_end_) return;
  replay_end_ = kNoTime;
  marks_.clear();
  for (const std::string_view entry : {kReplayEndKey, kInheritedOffsetKey, kEvictedKey, kMasksKey}) metadata_.erase(entry);
}

std::optional<KeyHistory> Inheritance::history_of(std::string_view key, std::string_view row, TimestampUs tick) const {
  if (replay_end_ == kNoTime) return std::nullopt;
  const Row values = decode_named_row(row, *definition_.plan->schema);
  Identity identity;
  for (const size_t column : definition_.key) identity.emplace_back(identity_text(values[column].second));
  Mark known = mark_at(kByKey + std::string(key));
  for (std::string_view masks = metadata_.find(kMasksKey).value_or(""); !masks.empty();
       masks.remove_prefix(identity.size() + 1)) {
    const Mark mark = mark_at(identity_key(identity, masks.substr(0, identity.size())));
    known = {std::max(known.notified_until, mark.notified_until), std::max(known.fired, mark.fired),
             std::max(known.waiting_since, mark.waiting_since)};
  }
  KeyHistory history{.fired = known.fired};
  if (known.fired != kNoTime && mark_at(kNoCooldown + std::string(key)).fired == known.fired) history.fired = kLongAgo;
  const auto has_mark = [&](std::string_view prefix) { return marks_.first_from(prefix, prefix).has_value(); };
  if (tick > replay_end_ || has_mark(kTrackedRow + std::string(key))) return history;
  history.is_notified = tick <= known.notified_until || tick < find_metadata(metadata_, kEvictedKey).value_or(kNoTime);
  // A snapshot does not record when its rows appeared.
  if (replay_end_ == kForever) history.waiting_since = known.waiting_since;
  if (history.is_notified || known.waiting_since != kNoTime) return history;
  history.is_notified = has_mark(kPresentRow + std::string(key));
  return history;
}

void Inheritance::pass_rows_to(KeyTracker& tracker) {
  std::map<std::string, std::vector<FiringRecord>> rows;
  marks_.scan({&kTrackedRow, 1}, [&](std::string_view storage_key, std::string_view bytes) {
    if (storage_key.front() != kTrackedRow) return false;
    const FiringKey firing = parse_firing_key(storage_key);
    storage_key.remove_suffix(bytes_of(firing).size());
    rows[std::string(storage_key.substr(1))].push_back(parse_record(firing, bytes));
    return true;
  });
  for (const auto& [key, earlier] : rows) {
    tracker.adopt(key, earlier);
    for (const FiringRecord& record : earlier) marks_.erase(kTrackedRow + key + bytes_of(record.key()));
  }
}

void Inheritance::end_cooldown(const std::string& key, TimestampUs fired) {
  if (generation_ > 0 && fired <= replay_end_) merge(kNoCooldown + key, {.fired = fired});
}

Inheritance::Mark Inheritance::mark_at(std::string_view storage_key) const {
  const auto bytes = marks_.find(storage_key);
  if (!bytes) return {};
  return {time_of(*bytes), time_of(bytes->substr(kTimeBytes)), time_of(bytes->substr(2 * kTimeBytes))};
}

void Inheritance::merge(std::string_view storage_key, const Mark& mark) {
  const Mark known = mark_at(storage_key);
  std::string bytes;
  append_time(bytes, std::max(known.notified_until, mark.notified_until));
  append_time(bytes, std::max(known.fired, mark.fired));
  append_time(bytes, std::max(known.waiting_since, mark.waiting_since));
  marks_.put(storage_key, bytes);
}

}  // namespace weir::alert
