#include "weir/alert/firing/key_rows.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <span>
#include <utility>

#include "weir/alert/delivery/report.h"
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

// As text, so that a column may have changed its type.
using RowSignature = std::vector<std::optional<std::string>>;

RowSignature row_signature(const Row& row, const columnar::Schema& schema, std::span<const size_t> columns) {
  RowSignature signature;
  for (const size_t column : columns) {
    const columnar::Value* const value = find_value(row, schema.fields[column].name);
    signature.push_back(value == nullptr || value->is_null() ? std::nullopt : std::optional(text_of(*value)));
  }
  return signature;
}

// Decides which rows of a key are the same before and after a change, or an edit of the alert.
// Returns pairs of indexes into `before` and `after`. `after` has the columns of `definition`, which are found in `before` by
// name. Rows are the same if they agree in the row key. If that is unknown or missing, as many rows as possible are paired, the
// most similar ones first.
std::vector<std::pair<size_t, size_t>> pair_rows(const Definition& definition, const std::vector<Row>& before,
                                                 const std::vector<Row>& after) {
  if (before.empty() || after.empty()) return {};
  const columnar::Schema& schema = *definition.plan->schema;
  const auto is_missing = [&](size_t column) { return find_value(before.front(), schema.fields[column].name) == nullptr; };
  std::vector<size_t> columns = definition.row_key.value_or(std::vector<size_t>());
  const bool is_exact = !columns.empty() && std::ranges::none_of(columns, is_missing);
  if (!is_exact) {
    // Texts and leading columns tend to name a row, and the others to measure it.
    columns.resize(schema.fields.size());
    std::iota(columns.begin(), columns.end(), 0);
    std::erase_if(columns, is_missing);
    std::ranges::sort(columns, {}, [&](size_t column) {
      return std::pair(schema.fields[column].type.kind != columnar::TypeKind::kText, column);
    });
  }
  std::vector<std::pair<size_t, size_t>> pairs;
  std::vector<bool> is_old_paired(before.size());
  std::vector<bool> is_new_paired(after.size());
  for (;; columns.pop_back()) {
    std::map<RowSignature, std::vector<size_t>> unpaired;
    for (size_t i = before.size(); i-- > 0;) {
      if (!is_old_paired[i]) unpaired[row_signature(before[i], schema, columns)].push_back(i);
    }
    for (size_t i = 0; i < after.size(); ++i) {
      const auto same = is_new_paired[i] ? unpaired.end() : unpaired.find(row_signature(after[i], schema, columns));
      if (same == unpaired.end() || same->second.empty()) continue;
      pairs.emplace_back(same->second.back(), i);
      is_old_paired[same->second.back()] = is_new_paired[i] = true;
      same->second.pop_back();
    }
    if (is_exact || pairs.size() == std::min(before.size(), after.size())) return pairs;
  }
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
  const std::string prefix = queue_prefix(key, has_fired);
  const auto first = rows_.first_from(prefix, prefix);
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
