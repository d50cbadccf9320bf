#include "weir/engine/system/sampled_view.h"

#include <algorithm>
#include <set>
#include <utility>

#include "weir/base/assert.h"
#include "weir/columnar/row.h"
#include "weir/sql/system_views.h"

namespace weir::engine {

SampledView::SampledView(std::string_view name)
    : view_(sql::system_view_definition(name)), schema_(view_.definition().plan->schema) {}

// The result has an additional cell, for is_stale.
SampledRow SampledView::stale_row(std::string_view bytes) const {
  Result<std::vector<columnar::Value>> values = columnar::read_row(bytes, *schema_);
  WEIR_ASSERT(values.has_value(), view_.name());
  SampledRow row;
  row.is_stale = true;
  for (columnar::Value& value : *values) row.cells.push_back(std::move(value.datum));
  return row;
}

void SampledView::restore(const streams::Table& stored) {
  Sample sample{.has_all_rows = false};
  stored.scan_all([&](std::string_view, std::string_view bytes) {
    sample.rows.emplace_back(stale_row(bytes)).cells.pop_back();
    return true;
  });
  apply(std::move(sample));
}

bool SampledView::apply(Sample sample) {
  const std::vector<columnar::Field>& fields = schema_->fields;
  const streams::Table& published = view_.row_table();
  bool is_complete = sample.has_all_rows && std::ranges::all_of(sample.has_all_rows_of, [](const auto& of) { return of.second; });
  columnar::BatchBuilder rows(schema_);
  const auto add = [&](SampledRow& row) {
    is_complete = is_complete && !row.is_stale;
    row.cells.resize(fields.size() - 1);
    row.boolean(row.is_stale);
    for (size_t i = 0; i < fields.size(); ++i) rows.column(i).add_value({fields[i].type, std::move(row.cells[i])});
    rows.end_row();
    if (rows.is_full()) update(rows.finish());
  };

  std::set<std::string, std::less<>> keys;
  std::string buffer;
  for (SampledRow& row : sample.rows) {
    WEIR_ASSERT(row.cells.size() + 1 == fields.size(), view_.name(), row.cells.size());
    const std::string key = key_of(row);
    if (!keys.insert(key).second) continue;
    row.is_stale = row.is_stale || row.unread != 0;
    if (const auto bytes = row.unread != 0 || row.is_provisional ? published.peek(key, buffer) : std::nullopt) {
      SampledRow previous = stale_row(*bytes);
      for (size_t i = 0; i < row.cells.size(); ++i) {
        if ((row.unread >> i & 1U) != 0) row.cells[i] = previous.cells[i];
      }
      if (row.is_provisional && std::get<bool>(previous.cells.back())) row = std::move(previous);
    }
    add(row);
  }

  columnar::BatchBuilder removed(schema_);
  published.scan_all([&](std::string_view key, std::string_view bytes) {
    if (keys.contains(key)) return true;
    SampledRow row = stale_row(bytes);
    const auto known = sample.has_all_rows_of.find(columnar::text_of({fields.front().type, row.cells.front()}));
    if (known == sample.has_all_rows_of.end() ? sample.has_all_rows : known->second)
      (void)columnar::read_row(bytes, removed, -1);
    else
      add(row);
    if (removed.is_full()) feed(removed.finish());
    return true;
  });
  feed(removed.finish());
  update(rows.finish());
  publish();
  return is_complete;
}

void SampledView::apply_changes(std::vector<SampledRow> rows, const std::vector<SampledRow>& removed) {
  columnar::BatchBuilder batch(schema_);
  std::string buffer;
  for (const SampledRow& row : removed) {
    if (const auto bytes = view_.row_table().peek(key_of(row), buffer)) (void)columnar::read_row(*bytes, batch, -1);
    if (batch.is_full()) feed(batch.finish());
  }
  feed(batch.finish());
  for (SampledRow& row : rows) {
    WEIR_ASSERT(row.cells.size() == schema_->fields.size(), view_.name(), row.cells.size());
    for (size_t i = 0; i < row.cells.size(); ++i) batch.column(i).add_value({schema_->fields[i].type, std::move(row.cells[i])});
    batch.end_row();
    if (batch.is_full()) update(batch.finish());
  }
  update(batch.finish());
  publish();
}

std::string SampledView::key_of(const SampledRow& row) const {
  std::string key;
  for (const size_t column : view_.definition().key) columnar::append_key(key, {schema_->fields[column].type, row.cells[column]});
  return key;
}

void SampledView::publish() {
  const streams::Frontier at{.epoch = ++epoch_, .positions = {}};
  while (view_.finish_epoch(at) != streams::Step::kDone) {
  }
  view_.publish(at);
}

void SampledView::update(const columnar::Batch& batch) {
  columnar::BatchBuilder changes(schema_);
  std::string buffer;
  for (uint32_t row = 0; row < batch.rows; ++row) {
    std::string key;
    std::string bytes;
    columnar::append_key(key, batch, row, view_.definition().key);
    columnar::append_row(bytes, batch, row);
    const std::optional<std::string_view> previous = view_.row_table().peek(key, buffer);
    if (previous == bytes) continue;
    if (previous) (void)columnar::read_row(*previous, changes, -1);
    if (changes.is_full()) feed(changes.finish());
    changes.add_row(batch, row, 1);
    if (changes.is_full()) feed(changes.finish());
  }
  feed(changes.finish());
}

void SampledView::feed(const columnar::Batch& changes) {
  while (changes.rows > 0 && view_.change(0, changes) != streams::Step::kDone) {
  }
}

}  // namespace weir::engine
