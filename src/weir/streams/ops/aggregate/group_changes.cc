#include "weir/streams/ops/aggregate/group_changes.h"

#include <cstring>
#include <utility>

#include "weir/base/assert.h"

namespace weir::streams {
namespace {

void emit_group_rows(const Batch& batch, const std::vector<uint32_t>& rows, int64_t weight, Output& out) {
  if (rows.empty()) return;
  Batch picked = rows.size() < batch.rows ? pick(batch, rows) : batch;
  if (weight != 1) picked.weights.assign(picked.rows, weight);
  out.batches.push_back(std::move(picked));
}

void mark_changed_groups(const columnar::Column& a, const columnar::Column& b, std::vector<char>& changed) {
  const size_t width = fixed_width(a.type.kind);
  for (uint32_t row = 0; row < a.rows; ++row) {
    if (changed[row] != 0) continue;
    const bool is_same =
        width != 0 ? std::memcmp(&a.fixed[row * width], &b.fixed[row * width], width) == 0 : a.text(row) == b.text(row);
    if (!is_same || a.is_null(row) != b.is_null(row)) changed[row] = 1;
  }
}

}  // namespace

void emit_shown(const GroupResults& results, int64_t weight, Output& out) {
  std::vector<uint32_t> rows;
  for (uint32_t row = 0; row < results.rows.rows; ++row) {
    if (results.is_shown[row] != 0) rows.push_back(row);
  }
  emit_group_rows(results.rows, rows, weight, out);
}

void emit_difference(const GroupResults& before, const GroupResults& after, Output& out) {
  const uint32_t count = before.rows.rows;
  WEIR_ASSERT(after.rows.rows == count && before.is_shown.size() == count && after.is_shown.size() == count, count);
  std::vector<char> is_changed(count);
  for (uint32_t row = 0; row < count; ++row) is_changed[row] = before.is_shown[row] != after.is_shown[row] ? 1 : 0;
  for (size_t i = 0; i < before.rows.columns.size(); ++i) {
    const columnar::ColumnPtr& column = before.rows.columns[i];
    if (column != after.rows.columns[i]) mark_changed_groups(*column, *after.rows.columns[i], is_changed);
  }
  std::vector<uint32_t> retracted;
  std::vector<uint32_t> inserted;
  for (uint32_t row = 0; row < count; ++row) {
    if (is_changed[row] == 0) continue;
    if (before.is_shown[row] != 0) retracted.push_back(row);
    if (after.is_shown[row] != 0) inserted.push_back(row);
  }
  emit_group_rows(before.rows, retracted, -1, out);
  emit_group_rows(after.rows, inserted, 1, out);
}

void scan_group_states(const Table& table, size_t range, std::string_view least, VisitGroupStates visit) {
  std::vector<std::string> keys;
  std::vector<std::string> rows;
  table.scan_range(range, [&](std::string_view key, std::string_view row) {
    if (key < least) return true;
    keys.emplace_back(key);
    rows.emplace_back(row);
    return true;
  });
  for (size_t next = 0; next < keys.size();) {
    std::vector<std::string_view> some_keys;
    std::vector<char*> states;
    for (size_t bytes = 0; next < keys.size() && states.size() < columnar::kBatchRowsMax && bytes < kStepBytesMax; ++next) {
      some_keys.emplace_back(keys[next]);
      states.push_back(rows[next].data());
      bytes += keys[next].size() + rows[next].size();
    }
    visit({some_keys, states}, std::span(rows).subspan(next - states.size(), states.size()));
  }
}

}  // namespace weir::streams
