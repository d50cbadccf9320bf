#include "weir/alert/firing/key_rows.h"

#include <utility>

#include "weir/alert/firing/row_pairing.h"
#include "weir/alert/metadata_table.h"
#include "weir/alert/tick.h"
#include "weir/base/assert.h"

namespace weir::alert {
namespace {

constexpr size_t kFiringKeyBytes = 2 * kTimeBytes;

std::string queue_prefix(std::string_view key, bool has_fired) { return std::string(key) + static_cast<char>(has_fired); }

KeyRows::Entry queue_entry(std::string_view storage_key, std::string_view row) {
  return {parse_firing_key(storage_key), std::string(row), storage_key[storage_key.size() - kFiringKeyBytes - 1] != 0};
}

}  // namespace

std::string bytes_of(const FiringKey& firing) {
  std::string bytes;
  append_time(bytes, firing.appeared);
  append_time(bytes, static_cast<int64_t>(firing.id));
  return bytes;
}

FiringKey parse_firing_key(std::string_view bytes) {
  bytes.remove_prefix(bytes.size() - kFiringKeyBytes);
  return {time_of(bytes), static_cast<uint64_t>(time_of(bytes.substr(kTimeBytes)))};
}

void KeyRows::put(std::string_view key, const Entry& entry) {
  const std::string firing = bytes_of(entry.firing);
  rows_.erase(queue_prefix(key, !entry.has_fired) + firing);
  rows_.put(queue_prefix(key, entry.has_fired) + firing, entry.row);
  firings_.put(entry.row, firing);
}

void KeyRows::erase(std::string_view key, const Entry& entry) {
  rows_.erase(queue_prefix(key, entry.has_fired) + bytes_of(entry.firing));
  firings_.erase(entry.row);
}

std::optional<KeyRows::Entry> KeyRows::find(std::string_view key, const FiringKey& firing) const {
  for (const bool has_fired : {false, true}) {
    if (const auto row = rows_.find(queue_prefix(key, has_fired) + bytes_of(firing)))
      return Entry{firing, std::string(*row), has_fired};
  }
  return std::nullopt;
}

std::optional<KeyRows::Entry> KeyRows::oldest(std::string_view key, bool has_fired) const {
  const std::optional<TableEntry> first = first_entry(rows_, queue_prefix(key, has_fired));
  return first ? std::optional(queue_entry(first->key, first->row)) : std::nullopt;
}

void KeyRows::for_each(FunctionRef<void(std::string_view, const Entry&)> visit) const {
  rows_.scan_all([&](std::string_view storage_key, std::string_view row) {
    visit(storage_key.substr(0, storage_key.size() - kFiringKeyBytes - 1), queue_entry(storage_key, row));
    return true;
  });
}

std::vector<FiringKey> KeyRows::update(const std::string& key, const std::vector<std::string>& removed,
                                       std::vector<std::string>& added) {
  if (removed.empty()) return {};
  std::vector<Entry> old;
  std::vector<Row> before;
  for (const std::string& row : removed) {
    const std::optional<std::string_view> firing = firings_.find(row);
    std::optional<Entry> entry = firing ? find(key, parse_firing_key(*firing)) : std::nullopt;
    WEIR_ASSERT(entry, definition_.name);
    erase(key, *entry);
    old.push_back(*std::move(entry));
    before.push_back(decode(row));
  }
  std::vector<Row> after;
  after.reserve(added.size());
  for (const std::string& row : added) after.push_back(decode(row));
  for (const auto& [was, is] : pair_rows(definition_, before, after)) {
    put(key, {old[was].firing, std::exchange(added[is], {}), old[was].has_fired});
    old[was].row.clear();
  }
  std::erase(added, std::string());
  std::vector<FiringKey> ended;
  for (const Entry& entry : old) {
    if (!entry.row.empty()) ended.push_back(entry.firing);
  }
  return ended;
}

void KeyRows::adopt(const std::string& key, const std::vector<FiringRecord>& earlier) {
  std::vector<Entry> current;
  std::vector<Row> after;
  rows_.scan(key, [&](std::string_view storage_key, std::string_view row) {
    if (!storage_key.starts_with(key)) return false;
    current.push_back(queue_entry(storage_key, row));
    after.push_back(decode(row));
    return true;
  });
  std::vector<Row> before;
  before.reserve(earlier.size());
  for (const FiringRecord& record : earlier) before.push_back(decode_named_row(record.row, *record.schema));
  for (const auto& [was, is] : pair_rows(definition_, before, after)) {
    erase(key, current[is]);
    put(key, {earlier[was].key(), current[is].row, earlier[was].firing.state != Firing::State::kWaiting});
  }
}

}  // namespace weir::alert
