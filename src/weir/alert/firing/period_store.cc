#include "weir/alert/firing/period_store.h"

#include <algorithm>
#include <map>
#include <utility>

#include "weir/alert/delivery/notifier_state.h"
#include "weir/alert/delivery/report.h"
#include "weir/alert/tick.h"
#include "weir/columnar/time/session_zone.h"

namespace weir::alert {
namespace {

// The entries of `keys_`. The mark is stored with the periods, because an earlier release that runs the job discards them.
constexpr std::string_view kReconciledMark = "r";
constexpr char kActiveKeyPrefix = 'k';
constexpr size_t kPeriodHeaderBytes = 4 * kTimeBytes + 1;
constexpr int64_t kPeriodDayUs = 86'400'000'000;
constexpr int64_t kPeriodDaysMax = 3'000'000;  // excludes infinite times

std::optional<size_t> period_time_column(const Definition& definition, bool has_event_time, bool stores_rows) {
  const std::vector<columnar::Field>& fields = definition.plan->schema->fields;
  for (const size_t column : definition.key) {
    // The key of an event is often its whole row, whose times can mean anything.
    const bool is_interval = stores_rows || fields[column].name == "window_start";
    if (is_interval && columnar::has_date(fields[column].type.kind)) return column;
  }
  // The rows that such an alert starts with can be much older than its clock.
  const bool starts_with_rows = !has_event_time || (definition.skips_history && stores_rows);
  for (size_t column = 0; starts_with_rows && column < fields.size(); ++column) {
    if (columnar::has_date(fields[column].type.kind)) return column;
  }
  return std::nullopt;
}

std::string newest_first_key(TimestampUs time, std::string_view rest) {
  std::string bytes;
  append_time(bytes, ~time);
  return bytes.append(rest);
}

FiringPeriod parse_period_header(std::string_view bytes) {
  const auto number = [&](size_t position) { return time_of(bytes.substr(position * kTimeBytes)); };
  return {static_cast<uint64_t>(number(0)), number(1), number(2), number(3), bytes[kPeriodHeaderBytes - 1] != 0};
}

// The time zone of a local time is the reader's choice.
bool period_overlaps(const FiringPeriod& period, const PeriodRange& range) {
  const int64_t margin = period.is_local ? kPeriodDayUs : 0;
  return period.from != streams::kNoTime && period.from - margin <= range.to &&
         (period.to == FiringPeriod::kOpenEnd || period.to + margin >= range.from);
}

}  // namespace

PeriodStore::PeriodStore(const Definition& definition, bool has_event_time, const KeyTracker& tracker, const FiringStore& firings,
                         streams::Table& metadata)
    : definition_(definition),
      tracker_(tracker),
      firings_(firings),
      tick_offset_us_(has_event_time ? kTickUs : 0),
      time_column_(period_time_column(definition, has_event_time, tracker.stores_rows())),
      keys_("active keys", streams::Table::Order::kHashed),
      active_("active periods", streams::Table::Order::kSorted),
      ended_("periods", streams::Table::Order::kSorted, kEnded, metadata) {}

PeriodStore::Entry PeriodStore::parse_entry(std::string_view bytes) {
  return {parse_period_header(bytes), parse_record({}, bytes.substr(kPeriodHeaderBytes))};
}

std::string PeriodStore::entry_bytes(const Entry& entry) {
  const FiringPeriod& period = entry.period;
  std::string bytes;
  for (const int64_t number : {static_cast<int64_t>(period.id), period.since, period.from, period.to}) append_time(bytes, number);
  return bytes + static_cast<char>(period.is_local) + bytes_of(entry.values);
}

Row PeriodStore::row_of(const FiringRecord& record) const {
  return decode_named_row(record.row, record.schema ? *record.schema : *definition_.plan->schema);
}

std::optional<TimestampUs> PeriodStore::row_time(const FiringRecord& record) const {
  if (!time_column_) return std::nullopt;
  const columnar::Field& field = definition_.plan->schema->fields[*time_column_];
  const Row row = row_of(record);
  const columnar::Value* const value = find_value(row, field.name);
  if (value == nullptr || value->is_null() || value->type.kind != field.type.kind) return std::nullopt;
  const int64_t time = std::get<int64_t>(value->datum);
  const bool is_date = field.type.kind == columnar::TypeKind::kDate;
  if (std::abs(is_date ? time : time / kPeriodDayUs) > kPeriodDaysMax) return std::nullopt;
  return is_date ? time * kPeriodDayUs : time;
}

PeriodStore::Entry PeriodStore::entry_of(const FiringRecord& record) const {
  FiringPeriod period{.id = record.firing.id, .since = record.firing.appeared};
  if (const std::optional<TimestampUs> time = row_time(record)) {
    period.from = *time;
    period.is_local = definition_.plan->schema->fields[*time_column_].type.kind != columnar::TypeKind::kTimestamptz;
    if (std::ranges::count(definition_.key, *time_column_) > 0) period.to = *time;
  } else if (period.since != streams::kNoTime) {
    period.from = period.since - tick_offset_us_;
  }
  return {std::move(period), {.row = record.row, .schema = record.schema}};
}

std::optional<PeriodStore::Entry> PeriodStore::find_active(const std::string& key) const {
  const std::optional<std::string_view> time = keys_.find(kActiveKeyPrefix + key);
  const std::optional<std::string_view> bytes = time ? active_.find(std::string(*time) + key) : std::nullopt;
  return bytes ? std::optional(parse_entry(*bytes)) : std::nullopt;
}

void PeriodStore::put_active(const std::string& key, const Entry& entry) {
  if (!keys_.find(kActiveKeyPrefix + key)) keys_.put(kActiveKeyPrefix + key, newest_first_key(entry.period.since, ""));
  active_.put(newest_first_key(entry.period.since, key), entry_bytes(entry));
}

void PeriodStore::erase_active(const std::string& key, const Entry& entry) {
  keys_.erase(kActiveKeyPrefix + key);
  active_.erase(newest_first_key(entry.period.since, key));
}

PeriodStore::Entry PeriodStore::ended_at(Entry entry, TimestampUs tick) const {
  const TimestampUs end = row_time(entry.values).value_or(tick == streams::kNoTime ? tick : tick - tick_offset_us_);
  if (entry.period.to == FiringPeriod::kOpenEnd) entry.period.to = std::max(entry.period.from, end);
  return entry;
}

void PeriodStore::put_ended(const Entry& entry) {
  if (entry.period.id == 0) return;
  const std::string bytes = entry_bytes(entry);
  ended_.put(newest_first_key(entry.period.to, std::string_view(bytes).substr(0, kTimeBytes)), bytes);
}

void PeriodStore::on_firing(const std::string& key, const FiringRecord& record) {
  if (!tracker_.stores_rows()) return put_ended(ended_at(entry_of(record), record.firing.appeared));
  if (const std::optional<Entry> active = find_active(key)) {
    if (active->period.id != 0) return;
    erase_active(key, *active);
  }
  put_active(key, entry_of(record));
}

void PeriodStore::on_changed(const std::string& key, const std::string& row, TimestampUs tick, bool is_replay) {
  std::optional<Entry> entry = find_active(key);
  if (!entry) {
    // The key has fired under another definition, or before periods were stored.
    if (!row.empty() && !tracker_.notified_row(key).empty())
      put_active(key, entry_of({.firing = {.appeared = streams::kNoTime}, .row = row}));
    return;
  }
  if (is_replay && entry->period.id != 0) return;
  if (row.empty()) {
    erase_active(key, *entry);
    return put_ended(ended_at(*std::move(entry), tick));
  }
  entry->values = {.row = row};
  put_active(key, *entry);
}

void PeriodStore::inherit(const PeriodStore& predecessor, TimestampUs time) {
  const Definition& before = predecessor.definition_;
  const bool has_other_columns = *before.plan->schema != *definition_.plan->schema;
  const auto inherited = [&](std::string_view bytes) {
    Entry entry = parse_entry(bytes);
    if (entry.values.schema == nullptr && has_other_columns) entry.values.schema = before.plan->schema;
    return entry;
  };
  std::map<std::string_view, std::string_view, std::greater<>> oldest_first;
  for (const size_t which : {size_t{0}, size_t{1}}) {
    predecessor.ended_.table(which).scan({}, [&](std::string_view storage_key, std::string_view bytes) {
      oldest_first.emplace(storage_key, bytes);
      return true;
    });
  }
  for (const auto& [storage_key, bytes] : oldest_first) put_ended(inherited(bytes));
  const bool keeps_keys = has_same_key_encoding(before, definition_);
  predecessor.active_.scan({}, [&](std::string_view storage_key, std::string_view bytes) {
    const Entry entry = inherited(bytes);
    const std::optional<std::string> key =
        keeps_keys ? std::string(storage_key.substr(kTimeBytes)) : converted_key(row_of(entry.values), definition_);
    // Of several keys that become one, the oldest continues.
    if (const std::optional<Entry> newer = key ? find_active(*key) : std::nullopt) {
      erase_active(*key, *newer);
      put_ended(predecessor.ended_at(*newer, time));
    }
    key ? put_active(*key, entry) : put_ended(predecessor.ended_at(entry, time));
    return true;
  });
}

bool PeriodStore::is_known() const { return keys_.find(kReconciledMark) || firings_.is_empty(); }

void PeriodStore::reconcile(TimestampUs tick) {
  if (keys_.find(kReconciledMark)) return;
  import_firings();
  std::vector<std::string> keys;
  active_.scan({}, [&](std::string_view storage_key, std::string_view) {
    keys.emplace_back(storage_key.substr(kTimeBytes));
    return true;
  });
  for (const std::string& key : keys) on_changed(key, tracker_.row_of(key), tick, false);
  keys_.put(kReconciledMark, {});
}

// The latest firing of a key that still has a row began its period. The end of the others is known only with SEND RESOLVED.
void PeriodStore::import_firings() {
  const bool imports_ended = active_.size() + ended_.table(0).size() + ended_.table(1).size() == 0;
  const auto add_ended = [&](const FiringRecord& record) {
    const Firing& firing = record.firing;
    if (imports_ended) put_ended(ended_at(entry_of(record), firing.resolved_at != 0 ? firing.resolved_at : firing.appeared));
  };
  std::map<std::string, FiringRecord> latest;
  firings_.for_each([&](const FiringRecord& record) {
    const Firing& firing = record.firing;
    if (firing.kind != Firing::Kind::kFiring || firing.state == Firing::State::kCancelled) return;
    const bool is_delayed = definition_.delay_us > 0;
    if (firing.state == Firing::State::kWaiting && (is_delayed || !tracker_.stores_rows())) return;
    const std::optional<std::string> key = converted_key(row_of(record), definition_);
    if (!key || (is_delayed ? tracker_.notified_row(*key) : tracker_.row_of(*key)).empty()) return add_ended(record);
    if (const auto [found, is_new] = latest.try_emplace(*key, record); !is_new) add_ended(std::exchange(found->second, record));
  });
  for (const auto& [key, record] : latest) on_firing(key, record);
}

PeriodList PeriodStore::list(size_t limit, const std::optional<PeriodRange>& range) const {
  PeriodList list{.is_known = is_known()};
  for (const size_t column : definition_.key) list.key.push_back(definition_.plan->schema->fields[column].name);
  for (const streams::Table* const table : {&active_, &ended_.table(0), &ended_.table(1)}) {
    size_t left = table == &active_ || range ? limit : 0;
    table->scan({}, [&](std::string_view, std::string_view bytes) {
      FiringPeriod period = parse_period_header(bytes);
      if (left == 0 || (table != &active_ && period.to + kPeriodDayUs < range->from)) return false;
      if (range && !period_overlaps(period, *range)) return true;
      period.row = row_of(parse_entry(bytes).values);
      list.periods.push_back(std::move(period));
      --left;
      return true;
    });
  }
  if (range) {
    std::ranges::sort(list.periods, std::greater(), &FiringPeriod::to);
    list.periods.resize(std::min(limit, list.periods.size()));
  } else {
    add_current_state(limit, list);
  }
  return list;
}

void PeriodStore::add_current_state(size_t limit, PeriodList& list) const {
  list.active_count = active_.size();
  active_.scan_back(newest_first_key(streams::kNoTime, ""), [&](std::string_view, std::string_view bytes) {
    list.oldest_since = parse_period_header(bytes).since;
    return false;
  });
  const auto period_of = [](const Firing& firing) {
    return FiringPeriod{.id = firing.id, .since = firing.appeared, .row = firing.row};
  };
  const auto add_waiting = [&](const Firing& firing) {
    FiringPeriod& period = list.waiting.emplace_back(period_of(firing));
    if (firing.due - firing.appeared > round_up_to_ticks(definition_.delay_us)) period.to = firing.due;  // its cooldown ends
  };
  if (definition_.delay_us > 0) list.waiting_count = firings_.visit_waiting(limit, add_waiting);
  if (tracker_.stores_rows()) return;
  const FiringFilter fired{
      .states = ~(1U << std::to_underlying(Firing::State::kWaiting) | 1U << std::to_underlying(Firing::State::kCancelled)),
      .kinds = 1U << std::to_underlying(Firing::Kind::kFiring)};
  for (const Firing& firing : firings_.newest(1, fired)) list.last_event = period_of(firing);
}

}  // namespace weir::alert
