// Converts the rows that are stored whole: those of a view, of its copies, of held output and of schedules.
#include <utility>

#include "weir/streams/ops/convertible.h"
#include "weir/streams/ops/map.h"
#include "weir/streams/ops/time/event_time.h"
#include "weir/streams/ops/time/row_schedule.h"
#include "weir/streams/result_buffer.h"
#include "weir/streams/stored_value.h"
#include "weir/streams/takeover/passes.h"
#include "weir/streams/takeover/step_values.h"
#include "weir/streams/view/stored_rows.h"
#include "weir/streams/view/view.h"
#include "weir/streams/weighted_rows.h"

namespace weir::streams {
namespace {

// Stores changes in the new form, and counts their failed rows.
using StoreChanges = std::function<Result<void>(const Output& changes)>;

void add_counted_view_row(const ViewLayout& layout, std::string key, const std::string& values, int64_t weight, Table& table) {
  if (!layout.stores_rows_once) {
    const std::optional<std::string_view> plain = table.find(key);
    if (plain ? plain->substr(sizeof weight) != values : table.find(key + values).has_value()) key += values;
  }
  add_to_counted_row(table, key, weight, values);
}

Result<void> write_view_rows(const ViewLayout& layout, const Batch& changes, Table& table) {
  const StoredRows format(layout);
  for (uint32_t row = 0; row < changes.rows; ++row) {
    std::string key;
    std::string values;
    format.append_table_key(key, changes, row);
    if (!layout.stores_rows_once) append_row(values, changes, row);
    if (format.is_counted())
      add_counted_view_row(layout, std::move(key), values, changes.weight(row), table);
    else if (changes.weight(row) < 0)
      table.erase(key);
    else if (changes.weight(row) == 1 && !table.find(key))
      table.put(key, values);
    else
      return cannot_continue("its stored rows are not unique in its new key");
  }
  return {};
}

Result<void> scan_view_rows(const ViewLayout& layout, const Table& table, size_t range,
                            FunctionRef<Result<void>(const Batch&)> visit) {
  const StoredRows format(layout);
  columnar::BatchBuilder rows(layout.schema);
  Result<void> result;
  table.scan_range(range, [&](std::string_view key, std::string_view value) {
    const StoredRow row = format.row_of(key, value);
    result = read_row(row.values, rows, row.count);
    if (result && rows.is_full()) result = visit(rows.finish());
    return result.has_value();
  });
  return result && rows.rows() > 0 ? visit(rows.finish()) : result;
}

Output open_rows_of(Operator& group, const std::vector<PlanPtr>& maps, size_t range) {
  Output rows;
  dynamic_cast<GroupingOperator&>(group).emit_open_rows(range, rows);
  for (const PlanPtr& step : maps) {
    for (const Batch& batch : std::exchange(rows.batches, {})) Map(*step).change(0, batch, rows);
  }
  return rows;
}

// Replaces the open rows by those of the new plan. Unless `are_mapped`, the old ones were not stored.
void add_recomputation(const RowConversion& conversion, OldAndNew<Graph*> graphs, bool are_mapped, const StoreChanges& store,
                       ConversionPasses& passes) {
  if (!conversion.recomputed) return;
  const OpenRows& open = *conversion.recomputed;
  passes.add(kRanges, [&conversion, &open, graphs, are_mapped, store](size_t range) {
    Output rows = open_rows_of(*graphs.old->operator_at(open.lines.old), open.maps.old, range);
    for (FailedRow& failure : rows.failed_rows) failure.weight = -failure.weight;
    for (Batch& batch : std::exchange(rows.batches, {})) {
      batch.weights.assign(batch.rows, -1);
      if (are_mapped) conversion.mapping.apply(batch, rows);
    }
    return store(rows);
  });
  passes.add(kRanges, [&open, graphs, store](size_t range) {
    return store(open_rows_of(*graphs.next->operator_at(open.lines.next), open.maps.next, range));
  });
}

void add_schedule_pass(const RowMapping& mapping, OldAndNew<RowSchedule*> schedules, int64_t later_us, ConversionPasses& passes) {
  if (mapping.is_identity() && later_us == 0) return;
  passes.claim(schedules.next->table());
  passes.add(kRanges, [&mapping, schedules, later_us](size_t range) {
    columnar::BatchBuilder one(mapping.from);
    schedules.old->scan_range(range, [&](TimestampUs time, std::string_view row, int64_t weight) {
      WeightedRow{weight, row}.add_to(one);
      Output mapped;
      mapping.apply(one.finish(), mapped);
      for (const Batch& batch : mapped.batches) schedules.next->add(shifted_time(time, later_us), batch, 0, weight);
    });
    schedules.next->flush();
    return Result<void>();
  });
}

StoreChanges store_as_held(ResultBuffer& buffer) {
  return [&buffer](const Output& changes) {
    for (const Batch& batch : changes.batches) {
      buffer.add(batch);
      buffer.store_some();
    }
    buffer.finish_failures(true, changes.failed_rows);
    return Result<void>();
  };
}

StoreChanges store_as_published(View& view) {
  return [&view, layout = view.layout()](const Output& changes) -> Result<void> {
    view.add_missing(changes.failed_rows);
    for (const Batch& batch : changes.batches) WEIR_CHECK(write_view_rows(layout, batch, *view.result_tables().front()));
    return {};
  };
}

void add_held_output(const RowMapping& mapping, OldAndNew<ResultBuffer*> buffers, bool are_mapped, ConversionPasses& passes) {
  passes.claim(buffers.next->table());
  buffers.next->finish_failures(true, {buffers.old->stored_failures()});
  passes.add(are_mapped ? buffers.old->stored_parts() : 0, [&mapping, buffers](size_t part) {
    Output changes;
    for (const Batch& batch : buffers.old->stored_part(part)) mapping.apply(batch, changes);
    return store_as_held(*buffers.next)(changes);
  });
}

bool keeps_view_format(const RowMapping& mapping, const OldAndNew<ViewLayout>& layouts) {
  return mapping.is_identity() && layouts.old.key == layouts.next.key &&
         layouts.old.stores_rows_once == layouts.next.stores_rows_once;
}

void add_published_rows(const Takeover& takeover, const Table& old_rows, View& view, ConversionPasses& passes) {
  if (keeps_view_format(takeover.result.mapping, takeover.layouts)) return passes.add(old_rows, *view.result_tables().front());
  passes.add(kRanges, [&takeover, &old_rows, store = store_as_published(view)](size_t range) {
    return scan_view_rows(takeover.layouts.old, old_rows, range, [&](const Batch& rows) {
      Output mapped;
      takeover.result.mapping.apply(rows, mapped);
      return store(mapped);
    });
  });
}

}  // namespace

void add_schedule_passes(const StepTakeover& step, OldAndNew<Graph*> graphs, ConversionPasses& passes) {
  const std::vector<RowSchedule*> old = dynamic_cast<SchedulingOperator&>(*graphs.old->operator_at(step.lines.old)).schedules();
  auto& next = dynamic_cast<SchedulingOperator&>(*graphs.next->operator_at(step.lines.next));
  for (size_t i = 0; i < old.size(); ++i)
    add_schedule_pass(step.schedule->mapping, {old[i], next.schedules()[i]}, i == 0 ? step.longer_ttl_us : 0, passes);
}

void add_schedule_corrections(const StepTakeover& step, OldAndNew<Graph*> graphs, ConversionPasses& passes) {
  auto& hold = dynamic_cast<SchedulingOperator&>(*graphs.next->operator_at(step.lines.next));
  const auto correct = [&hold](const Output& changes) {
    for (const Batch& batch : changes.batches) hold.correct(batch);
    return Result<void>();
  };
  add_recomputation(*step.schedule, graphs, true, correct, passes);
}

// With held output, the state is ahead of the published rows, so what is computed from it is held too.
void add_result_passes(const Takeover& takeover, OldAndNew<Dataflow*> dataflows, ConversionPasses& passes) {
  const OldAndNew<Graph*> graphs{dataflows.old->graph(), dataflows.next->graph()};
  const OldAndNew<ResultBuffer*> buffers{graphs.old->result_buffer(), graphs.next->result_buffer()};
  if (buffers.next == nullptr) return;
  const RowConversion& result = takeover.result;
  const bool is_held = buffers.old->stored_parts() > 0;
  const bool are_mapped = !result.recomputed || !result.recomputed->are_all || (is_held && takeover.copy);
  add_held_output(result.mapping, buffers, are_mapped, passes);
  if (dataflows.next->kind() != DataflowKind::kView) return;
  auto& old = static_cast<View&>(*dataflows.old);
  auto& view = static_cast<View&>(*dataflows.next);
  // The view builds its indexes again.
  for (const Table* const table : view.result_tables()) passes.claim(*table);
  const DroppedRowCounts dropped = old.dropped_rows();
  view.add_missing({{dropped.failed.reason, dropped.failed.count}});
  if (are_mapped) add_published_rows(takeover, old.row_table(), view, passes);
  add_recomputation(result, graphs, are_mapped, is_held && are_mapped ? store_as_held(*buffers.next) : store_as_published(view),
                    passes);
}

void add_copy_passes(const Takeover& takeover, const Table& old_rows, Table& rows, ConversionPasses& passes) {
  if (!takeover.copy) return passes.fail("the key of a view that it reads differs");
  if (keeps_view_format(*takeover.copy, takeover.layouts)) return passes.add(old_rows, rows);
  passes.add(kRanges, [&takeover, &old_rows, &rows](size_t range) {
    return scan_view_rows(takeover.layouts.old, old_rows, range, [&](const Batch& batch) {
      return write_view_rows(takeover.layouts.next, takeover.copy->project(batch), rows);
    });
  });
}

}  // namespace weir::streams
