#include "weir/alert/firing_store.h"

#include <algorithm>

#include "weir/alert/tick.h"

namespace weir::alert {
namespace {

using streams::Table;

std::string place_of(const FiringKey& key) {
  std::string bytes;
  append_time(bytes, ~key.appeared);
  append_time(bytes, static_cast<int64_t>(key.id));
  return bytes;
}
FiringKey key_at(std::string_view place) { return {~time_of(place), static_cast<uint64_t>(time_of(place.substr(kTimeBytes)))}; }

}  // namespace

FiringStore::FiringStore(std::string alert, columnar::SchemaPtr schema, Table& notes)
    : alert_(std::move(alert)),
      schema_(std::move(schema)),
      waiting_("waiting", Table::Order::kSorted),
      unsettled_("outbox", Table::Order::kSorted),
      history_("history", Table::Order::kSorted, kHistory, notes),
      cancelled_("cancelled", Table::Order::kSorted, kCancelled, notes) {}

void FiringStore::put(const FiringRecord& record) {
  const std::string place = place_of(record.key());
  const std::string bytes = bytes_of(record);
  const bool is_waiting = record.firing.state == Firing::State::kWaiting;
  if (!is_waiting) waiting_.erase(place);
  if (!record.is_open()) unsettled_.erase(place);
  if (is_waiting) {
    waiting_.put(place, bytes);
  } else if (record.is_open()) {
    unsettled_.put(place, bytes);
  } else if (record.firing.state == Firing::State::kCancelled) {
    cancelled_.put(place, bytes);
  } else {
    history_.put(place, bytes);
  }
}

void FiringStore::erase_waiting(const FiringKey& key) { waiting_.erase(place_of(key)); }

std::optional<FiringRecord> FiringStore::find_open(const FiringKey& key) const {
  const std::string place = place_of(key);
  auto bytes = waiting_.find(place);
  if (!bytes) bytes = unsettled_.find(place);
  if (!bytes) return std::nullopt;
  return parse_record(key, *bytes);
}

std::vector<FiringKey> FiringStore::unsettled() const {
  std::vector<FiringKey> keys;
  unsettled_.scan_all([&](std::string_view place, std::string_view) {
    keys.push_back(key_at(place));
    return true;
  });
  std::ranges::reverse(keys);
  return keys;
}

std::vector<const Table*> FiringStore::shelves() const {
  return {&waiting_, &unsettled_, &history_.table(0), &history_.table(1), &cancelled_.table(0), &cancelled_.table(1)};
}

std::vector<Firing> FiringStore::newest(size_t limit) const {
  std::vector<std::pair<std::string_view, std::string_view>> found;
  for (const Table* shelf : shelves()) {
    size_t left = limit;
    shelf->scan({}, [&](std::string_view place, std::string_view bytes) {
      if (left == 0) return false;
      --left;
      found.emplace_back(place, bytes);
      return true;
    });
  }
  std::ranges::sort(found);
  std::vector<Firing> firings;
  for (const auto& [place, bytes] : found) {
    if (firings.size() == limit) break;
    firings.push_back(shown(parse_record(key_at(place), bytes, false)));
  }
  return firings;
}

std::optional<Firing> FiringStore::find(uint64_t id) const {
  std::optional<Firing> found;
  for (const Table* shelf : shelves()) {
    shelf->scan({}, [&](std::string_view place, std::string_view bytes) {
      const FiringKey key = key_at(place);
      if (key.id == id) found = shown(parse_record(key, bytes));
      return !found;
    });
    if (found) break;
  }
  return found;
}

Firing FiringStore::shown(FiringRecord record) const {
  Firing firing = std::move(record.firing);
  firing.alert = alert_;
  for (Message& message : firing.messages) message.headers.clear();
  firing.row = named_row(record.row, record.schema ? *record.schema : *schema_);
  return firing;
}

void FiringStore::each(FunctionRef<void(const FiringRecord&)> visit) const {
  std::vector<std::pair<std::string_view, std::string_view>> all;
  for (const Table* shelf : shelves()) {
    shelf->scan_all([&](std::string_view place, std::string_view bytes) {
      all.emplace_back(place, bytes);
      return true;
    });
  }
  std::ranges::sort(all, std::greater());
  for (const auto& [place, bytes] : all) visit(parse_record(key_at(place), bytes));
}

std::optional<TimestampUs> FiringStore::forgotten_before() const {
  if (history_.table(0).size() == 0 || history_.table(1).size() == 0) return std::nullopt;
  TimestampUs oldest = INT64_MAX;
  for (const Table* shelf : {&history_.table(0), &history_.table(1)}) {
    shelf->scan_all([&](std::string_view place, std::string_view) {
      oldest = std::min(oldest, key_at(place).appeared);
      return true;
    });
  }
  return oldest;
}

std::vector<Table*> FiringStore::tables() {
  return {&waiting_, &unsettled_, &history_.table(0), &history_.table(1), &cancelled_.table(0), &cancelled_.table(1)};
}

}  // namespace weir::alert
