#include "weir/streams/ops/unnest.h"

#include <algorithm>

#include "weir/base/assert.h"
#include "weir/columnar/array.h"
#include "weir/streams/batch_bytes.h"
#include "weir/streams/ops/map.h"

namespace weir::streams {

using columnar::BatchBuilder;
using columnar::ColumnPtr;

namespace {

constexpr size_t kUnnestedBatchesPerStep = 8;

}  // namespace

Unnest::Unnest(const PlanNode& plan)
    : schema_(plan.schema), arrays_(plan.columns), has_ordinal_(plan.has_ordinal), keeps_empty_(plan.keeps_left) {
  const size_t added = arrays_.size() + (has_ordinal_ ? 1 : 0);
  WEIR_ASSERT(plan.kind == PlanNode::Kind::kUnnest && schema_->fields.size() == plan.inputs.at(0)->schema->fields.size() + added,
              schema_->fields.size());
}

// Appends `row` with its next element, or with NULL if it has none.
void Unnest::add(const Batch& delta, uint32_t row, BatchBuilder& into) const {
  const size_t before = delta.columns.size();
  const uint32_t element = cursor_->next_element;
  for (size_t i = 0; i < before; ++i) into.column(i).add_from(*delta.columns[i], row);
  bool has_any = false;
  for (size_t i = 0; i < cursor_->elements.size(); ++i) {
    const bool has_value = element < cursor_->elements[i]->rows;
    has_value ? into.column(before + i).add_from(*cursor_->elements[i], element) : into.column(before + i).add_null();
    has_any = has_any || has_value;
  }
  if (has_ordinal_) {
    columnar::ColumnBuilder& ordinal = into.column(before + cursor_->elements.size());
    has_any ? ordinal.add(int64_t{element} + 1) : ordinal.add_null();
  }
  into.end_row(delta.weight(row));
}

size_t Unnest::pending_bytes() const {
  if (!cursor_) return 0;
  size_t bytes = 0;
  for (const ColumnPtr& array : cursor_->arrays) bytes += memory_bytes(*array);
  for (const ColumnPtr& elements : cursor_->elements) bytes += memory_bytes(*elements);
  return bytes;
}

Step Unnest::change(size_t, const Batch& delta, Output& out) {
  if (!cursor_) {
    Cursor open;
    open.arrays = evaluate_columns(arrays_, delta, open.rows, out);
    cursor_ = std::move(open);
  }
  BatchBuilder expanded(schema_);
  size_t repeated_bytes = 0;  // the bytes of input rows, which are repeated for each element
  for (; cursor_->next_row < cursor_->rows.size(); ++cursor_->next_row) {
    const uint32_t row = cursor_->rows[cursor_->next_row];
    if (cursor_->elements.empty()) {
      for (const ColumnPtr& array : cursor_->arrays) {
        const std::string_view bytes = array->is_null(row) ? std::string_view() : array->text(row);
        cursor_->elements.push_back(columnar::elements_of(bytes, array->type.element));
      }
    }
    uint32_t count = 0;
    for (const ColumnPtr& elements : cursor_->elements) count = std::max(count, elements->rows);
    if (count == 0 && keeps_empty_) count = 1;
    const size_t row_bytes = value_bytes(delta, row);
    for (; cursor_->next_element < count; ++cursor_->next_element) {
      if (expanded.is_full() || repeated_bytes >= kStepBytesMax) {
        out.batches.push_back(expanded.finish());
        if (out.batches.size() >= kUnnestedBatchesPerStep || repeated_bytes >= kStepBytesMax) return Step::kMoreOutput;
      }
      repeated_bytes += row_bytes;
      add(delta, row, expanded);
    }
    cursor_->elements.clear();
    cursor_->next_element = 0;
  }
  cursor_.reset();
  if (expanded.rows() > 0) out.batches.push_back(expanded.finish());
  return Step::kDone;
}

}  // namespace weir::streams
