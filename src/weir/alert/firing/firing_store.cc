#include "weir/alert/firing/firing_store.h"

#include <algorithm>

#include "weir/alert/tick.h"

namespace weir::alert {
namespace {

using streams::Table;

std::string storage_key_of(const FiringKey& key) {
  std::string bytes;
  append_time(bytes, ~key.appeared);
  append_time(bytes, static_cast<int64_t>(key.id));
  return bytes;
}
FiringKey key_at(std::string_view storage_key) {
  return {~time_of(storage_key), static_cast<uint64_t>(time_of(storage_key.substr(kTimeBytes)))};
}

// The first byte of a record is its state, except that a withdrawn firing has that of a canceled one.
bool record_matches(std::string_view storage_key, std::string_view bytes, const FiringFilter& filter) {
  const auto state = static_cast<Firing::State>(bytes.front());
  const uint32_t possible = 1U << std::to_underlying(state) |
                            (state == Firing::State::kCancelled ? 1U << std::to_underlying(Firing::State::kWithdrawn) : 0);
  if ((filter.states & possible) == 0) return false;
  if ((filter.states & possible) == possible && filter.messages == FiringFilter::Messages::kIgnored && filter.kinds == UINT32_MAX)
    return true;
  return matches_filter(parse_record(key_at(storage_key), bytes, false).firing, filter);
}

}  // namespace

FiringStore::FiringStore(std::string alert, columnar::SchemaPtr schema, Table& metadata, const std::vector<size_t>& key)
    : alert_(std::move(alert)),
      schema_(std::move(schema)),
      waiting_("waiting", Table::Order::kSorted),
      pending_("outbox", Table::Order::kSorted),
      history_("history", Table::Order::kSorted, kHistory, metadata),
      cancelled_("cancelled", Table::Order::kSorted, kCancelled, metadata),
      failed_("failed", Table::Order::kSorted, kFailed, metadata) {
  for (const size_t column : key) key_columns_.push_back(schema_->fields[column].name);
}

void FiringStore::put(const FiringRecord& record) {
  const std::string storage_key = storage_key_of(record.key());
  const std::string bytes = bytes_of(record);
  mark_changed();
  written_bytes_ += bytes.size();
  const bool is_waiting = record.firing.state == Firing::State::kWaiting || record.is_held;
  if (!is_waiting) waiting_.erase(storage_key);
  if (!record.is_open()) pending_.erase(storage_key);
  failed_.erase(storage_key);
  if (is_waiting) {
    waiting_.put(storage_key, bytes);
  } else if (record.is_open()) {
    pending_.put(storage_key, bytes);
  } else if (record.has_kept_message()) {
    failed_.put(storage_key, bytes);
  } else if (record.firing.state == Firing::State::kCancelled) {
    cancelled_.put(storage_key, bytes);
  } else {
    history_.put(storage_key, bytes);
  }
}

void FiringStore::replace(const FiringRecord& record) {
  history_.erase(storage_key_of(record.key()));
  put(record);
}

std::optional<FiringRecord> FiringStore::find(const FiringKey& key) const {
  const auto bytes = history_.find(storage_key_of(key));
  return bytes ? std::optional(parse_record(key, *bytes)) : find_unsent(key);
}

std::optional<FiringRecord> FiringStore::find_unsent(const FiringKey& key, bool with_details) const {
  const auto bytes = failed_.find(storage_key_of(key));
  return bytes ? std::optional(parse_record(key, *bytes, with_details)) : find_open(key, with_details);
}

void FiringStore::erase_waiting(const FiringKey& key) {
  mark_changed();
  waiting_.erase(storage_key_of(key));
}

std::optional<FiringRecord> FiringStore::find_open(const FiringKey& key, bool with_details) const {
  const std::string storage_key = storage_key_of(key);
  auto bytes = waiting_.find(storage_key);
  if (!bytes) bytes = pending_.find(storage_key);
  if (!bytes) return std::nullopt;
  return parse_record(key, *bytes, with_details);
}

std::vector<FiringKey> FiringStore::pending_keys() const {
  std::vector<FiringKey> keys;
  pending_.scan_all([&](std::string_view storage_key, std::string_view) {
    keys.push_back(key_at(storage_key));
    return true;
  });
  std::ranges::reverse(keys);
  return keys;
}

std::vector<FiringKey> FiringStore::failed_keys() const {
  std::vector<FiringKey> keys;
  for (const Table* table : {&failed_.table(0), &failed_.table(1)}) {
    table->scan_all([&](std::string_view storage_key, std::string_view) {
      keys.push_back(key_at(storage_key));
      return true;
    });
  }
  return keys;
}

bool FiringStore::is_empty() const { return waiting_.size() + pending_.size() + history_.size() + failed_.size() == 0; }

size_t FiringStore::visit_waiting(size_t limit, FunctionRef<void(const Firing&)> visit) const {
  const FiringFilter filter{.states = 1U << std::to_underlying(Firing::State::kWaiting)};
  size_t count = 0;
  waiting_.scan({}, [&](std::string_view storage_key, std::string_view bytes) {
    if (record_matches(storage_key, bytes, filter) && ++count <= limit)
      visit(to_firing(parse_record(key_at(storage_key), bytes, false)));
    return true;
  });
  return count;
}

std::vector<const Table*> FiringStore::all_tables() const {
  return {&waiting_,         &pending_,        &history_.table(0), &history_.table(1), &cancelled_.table(0), &cancelled_.table(1),
          &failed_.table(0), &failed_.table(1)};
}

std::vector<Firing> FiringStore::newest(size_t limit, const FiringFilter& filter) const {
  const std::string after = storage_key_of({filter.after_appeared, filter.after_id});
  std::vector<std::pair<std::string_view, std::string_view>> found;
  for (const Table* table : all_tables()) {
    size_t left = limit;
    table->scan(after, [&](std::string_view storage_key, std::string_view bytes) {
      if (left == 0) return false;
      if (storage_key == after || !record_matches(storage_key, bytes, filter)) return true;
      --left;
      found.emplace_back(storage_key, bytes);
      return true;
    });
  }
  std::ranges::sort(found);
  std::vector<Firing> firings;
  for (const auto& [storage_key, bytes] : found) {
    if (firings.size() == limit) break;
    firings.push_back(to_firing(parse_record(key_at(storage_key), bytes, false)));
  }
  return firings;
}

std::optional<Firing> FiringStore::find(uint64_t id) const {
  std::optional<Firing> found;
  for (const Table* table : all_tables()) {
    table->scan({}, [&](std::string_view storage_key, std::string_view bytes) {
      const FiringKey key = key_at(storage_key);
      if (key.id == id) found = to_firing(parse_record(key, bytes));
      return !found;
    });
    if (found) break;
  }
  return found;
}

Firing FiringStore::to_firing(FiringRecord record) const {
  Firing firing = std::move(record.firing);
  firing.alert = alert_;
  for (Message& message : firing.messages) message.headers.clear();
  firing.row = decode_named_row(record.row, record.schema ? *record.schema : *schema_);
  return firing;
}

void FiringStore::for_each(FunctionRef<void(const FiringRecord&)> visit) const {
  std::vector<std::pair<std::string_view, std::string_view>> all;
  for (const Table* table : all_tables()) {
    table->scan_all([&](std::string_view storage_key, std::string_view bytes) {
      all.emplace_back(storage_key, bytes);
      return true;
    });
  }
  std::ranges::sort(all, std::greater());
  for (const auto& [storage_key, bytes] : all) visit(parse_record(key_at(storage_key), bytes));
}

std::optional<TimestampUs> FiringStore::evicted_before() const {
  if (history_.table(0).size() == 0 || history_.table(1).size() == 0) return std::nullopt;
  TimestampUs oldest = INT64_MAX;
  for (const Table* table : {&history_.table(0), &history_.table(1)}) {
    table->scan_all([&](std::string_view storage_key, std::string_view) {
      oldest = std::min(oldest, key_at(storage_key).appeared);
      return true;
    });
  }
  return oldest;
}

void FiringStore::visit_range(size_t range, FunctionRef<void(const FiringKey&, std::string_view)> visit) const {
  // These tables never spill, so their rows stay in place.
  std::vector<std::pair<FiringKey, std::string_view>> found;
  for (const Table* table : all_tables()) {
    table->scan_range(range, [&](std::string_view storage_key, std::string_view bytes) {
      found.emplace_back(key_at(storage_key), bytes);
      return true;
    });
  }
  std::ranges::sort(found, {}, [](const auto& one) { return one.first.id; });
  for (size_t i = 0, end = 0; i < found.size(); i = end) {
    const auto& [key, bytes] = found[i];
    while (end < found.size() && found[end].first.id == key.id) ++end;
    // A record that was written again may be in two tables.
    const std::optional<FiringRecord> current = end - i > 1 ? find(key) : std::nullopt;
    visit(key, current ? std::string_view(bytes_of(*current)) : bytes);
  }
}

FiringStore::Revision FiringStore::revision() const {
  if (revision_ == nullptr) revision_ = std::make_shared<char>();
  return revision_;
}

Row FiringStore::key_of(const Row& row) const {
  Row key;
  for (const std::string& name : key_columns_) {
    const auto found = std::ranges::find(row, name, &Row::value_type::first);
    if (found != row.end()) key.push_back(*found);
  }
  return key;
}

std::string FiringStore::key_text(const Row& row) const {
  std::string text;
  for (const auto& [name, value] : key_of(row)) text.append(value.is_null() ? "" : columnar::text_of(value)).push_back(',');
  if (!text.empty()) text.pop_back();
  return text;
}

std::vector<Table*> FiringStore::tables() {
  return {&waiting_,         &pending_,        &history_.table(0), &history_.table(1), &cancelled_.table(0), &cancelled_.table(1),
          &failed_.table(0), &failed_.table(1)};
}

}  // namespace weir::alert
