#include "weir/streams/takeover/takeover.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/streams/json_key_scope.h"
#include "weir/streams/ops/convertible.h"
#include "weir/streams/ops/rank/rank_row.h"
#include "weir/streams/ops/time/event_time.h"
#include "weir/streams/result_buffer.h"
#include "weir/streams/takeover/passes.h"
#include "weir/streams/takeover/step_values.h"
#include "weir/streams/view/view.h"

namespace weir::streams {
namespace {

// A smaller table is converted in one step.
constexpr size_t kRangedConversionRowsMin = 64;

// The name of a table without the number of its step.
std::string_view unnumbered_name(const Table* table) {
  const std::string_view name = table->name();
  return name.substr(std::min(name.find_first_not_of("0123456789"), name.size()));
}

void add_unclaimed_tables(const OldAndNew<std::vector<Table*>>& tables, const TableConversions& conversions,
                          ConversionPasses& passes) {
  for (Table* const table : tables.next) {
    if (passes.is_claimed(*table)) continue;
    const auto old = std::ranges::find(tables.old, unnumbered_name(table), unnumbered_name);
    if (old == tables.old.end()) return passes.fail(fmt::format("its previous version has no state table \"{}\"", table->name()));
    const auto conversion = conversions.find(unnumbered_name(table));
    passes.add(**old, *table, conversion == conversions.end() ? TableConversion() : conversion->second);
  }
}

// The stored watermark moves with the limit that is subtracted from it, so exactly the same times are closed. It never decreases,
// and is therefore a floor until the real watermark passes it.
TableConversion shift_stored_watermark(int64_t longer_us) {
  return [longer_us](std::string_view key, std::string_view row, Table& into) {
    std::string shifted;
    append_sorted_time(shifted, shifted_time(read_sorted_time(row), longer_us));
    into.put(key, shifted);
    return Result<void>();
  };
}

TableConversion project_stored_rows(const RowMapping& mapping) {
  return [&mapping](std::string_view key, std::string_view row, Table& into) -> Result<void> {
    WEIR_TRY(const std::string mapped, mapping.project(row));
    into.put(key, mapped);
    return {};
  };
}

TableConversion project_top_n_rows(const RowMapping& mapping, RankingOperator& top, bool compares_json_by_value) {
  const auto recode = [&mapping, from = RankRowCodec(mapping.from), to = RankRowCodec(mapping.to)](std::string_view row) {
    columnar::BatchBuilder one(mapping.from);
    from.read(row, one);
    one.end_row();
    std::string bytes;
    to.append(bytes, mapping.project(one.finish()), 0);
    return bytes;
  };
  return [&top, recode, compares_json_by_value](std::string_view key, std::string_view row, Table&) {
    const JsonKeyScope scope(compares_json_by_value);
    top.put_recoded(key, row, recode);
    return Result<void>();
  };
}

void add_step_passes(const StepTakeover& step, OldAndNew<Graph*> graphs, PlantedBug planted, ConversionPasses& passes) {
  const OldAndNew<Operator*> operators{graphs.old->operator_at(step.lines.old), graphs.next->operator_at(step.lines.next)};
  WEIR_ASSERT(operators.old != nullptr && operators.next != nullptr, step.lines.old, step.lines.next);
  const OldAndNew<std::vector<Table*>> tables{operators.old->tables(), operators.next->tables()};
  if (tables.next.empty() || passes.is_claimed(*tables.next.front())) return;  // a shared step is listed for each reader
  WEIR_ASSERT(!(step.upsert || step.top_n) || !tables.old.empty(), step.lines.old);
  if (step.group) add_group_passes(step, operators, planted, passes);
  if (step.schedule) add_schedule_passes(step, graphs, passes);
  if (step.upsert && !step.upsert->is_identity())
    passes.add(*tables.old.front(), *tables.next.front(), project_stored_rows(*step.upsert));
  if (step.top_n && !step.top_n->is_identity()) {
    passes.add(*tables.old.front(), *tables.next.front(),
               project_top_n_rows(*step.top_n, dynamic_cast<RankingOperator&>(*operators.next), step.compares_json_by_value));
  }
  TableConversions conversions;
  if (!step.watermark_table.empty() && planted != PlantedBug::kReopenedWindow)
    conversions.emplace(step.watermark_table, shift_stored_watermark(step.longer_us));
  add_unclaimed_tables(tables, conversions, passes);
  if (step.schedule) add_schedule_corrections(step, graphs, passes);
}

bool is_view_with_failed_rows(Dataflow& dataflow) {
  const View* const view = as_view(dataflow);
  return view != nullptr && view->missing().count + dataflow.graph()->result_buffer()->stored_failures().weight != 0;
}

}  // namespace

void ConversionPasses::add(size_t steps, Work work) {
  if (steps > 0) passes_.push_back({steps, std::move(work)});
}

void ConversionPasses::add(const Table& from, Table& into, TableConversion convert) {
  WEIR_ASSERT(&from != &into, into.name());
  claim(into);
  if (from.size() == 0) return;
  const size_t ranges = from.size() < kRangedConversionRowsMin ? kRanges : 1;
  add(kRanges / ranges, [&from, &into, ranges, convert = std::move(convert)](size_t first) {
    Result<void> result;
    for (size_t range = first; result && range < first + ranges; ++range) {
      from.scan_range(range, [&](std::string_view key, std::string_view row) {
        if (convert)
          result = convert(key, row, into);
        else
          into.put(key, row);
        return result.has_value();
      });
    }
    return result;
  });
}

void ConversionPasses::fail(std::string reason) {
  WEIR_ASSERT(next_step_ == 0, next_step_);
  will_fail_ = true;
  passes_.push_front({1, [reason = std::move(reason)](size_t) -> Result<void> { return cannot_continue(reason); }});
}

Result<Step> ConversionPasses::step() {
  if (passes_.empty()) return Step::kDone;
  WEIR_CHECK(passes_.front().work(next_step_));
  if (++next_step_ == passes_.front().steps) {
    passes_.pop_front();
    next_step_ = 0;
  }
  return passes_.empty() ? Step::kDone : Step::kMoreOutput;
}

struct StateConverter::State : ConversionPasses {
  std::vector<std::pair<const Table*, size_t>> old_sizes;
  bool has_failed = false;
};

StateConverter::StateConverter(const Takeover& takeover, Dataflow& old, Dataflow& next) : state_(std::make_unique<State>()) {
  for (const Table* const table : next.tables()) WEIR_ASSERT(table->size() == 0, next.name(), table->name());
  for (const Table* const table : old.tables()) state_->old_sizes.emplace_back(table, table->size());
  if (takeover.planted == PlantedBug::kEmptyTakeover) return;
  if (takeover.may_retract_unchecked && is_view_with_failed_rows(old))
    state_->fail("it lacks rows that a removed expression could not compute, and must be rebuilt");
  for (const StepTakeover& step : takeover.steps) add_step_passes(step, {old.graph(), next.graph()}, takeover.planted, *state_);
  add_result_passes(takeover, {&old, &next}, *state_);
  if (takeover.planted == PlantedBug::kLostOutbox) return;
  add_unclaimed_tables({old.tables(), next.tables()}, takeover.own_tables, *state_);
  for (const Table* const table : next.tables())
    WEIR_ASSERT(state_->will_fail() || state_->is_claimed(*table), next.name(), table->name());
}

StateConverter::StateConverter(const Takeover& takeover, const Table& old_rows, Table& rows) : state_(std::make_unique<State>()) {
  WEIR_ASSERT(rows.size() == 0, rows.name());
  state_->old_sizes.emplace_back(&old_rows, old_rows.size());
  add_copy_passes(takeover, old_rows, rows, *state_);
}

StateConverter::~StateConverter() = default;

Result<Step> StateConverter::step() {
  WEIR_ASSERT(!state_->has_failed);
  Result<Step> step = state_->step();
  state_->has_failed = !step;
  if (step != Step::kDone) return step;
  for (const auto& [table, size] : state_->old_sizes) WEIR_ASSERT(table->size() == size, table->name(), table->size(), size);
  return step;
}

}  // namespace weir::streams
