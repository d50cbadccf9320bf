#include "replay_views.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "weir/streams/ops/time/event_time.h"
#include "weir/streams/plan_properties.h"
#include "weir/streams/source/source_columns.h"
#include "weir/streams/state/spill.h"
#include "weir/streams/view/read_rows_test.h"

namespace weir::replay {
namespace {

using columnar::Batch;
using streams::Step;

std::string cell_text(const Batch& batch, size_t column, uint32_t row) {
  const columnar::Value value = batch.columns[column]->value(row);
  return value.is_null() ? "NULL" : text_of(value);
}

std::vector<Batch> all_rows(const streams::View& view) { return streams::read_batches({view.pin(), streams::scan_in_order()}); }

}  // namespace

void add_rows(const std::vector<Batch>& batches, size_t columns, RowWeights& rows) {
  for (const Batch& batch : batches) {
    for (uint32_t row = 0; row < batch.rows; ++row) {
      std::string text;
      for (size_t column = 0; column < columns; ++column) text += (column == 0 ? "" : "|") + cell_text(batch, column, row);
      if ((rows[text] += batch.weight(row)) == 0) rows.erase(text);
    }
  }
}

void Views::add_source(streams::SourceDefinition definition) {
  const std::string name = definition.name;
  sources_.insert_or_assign(name, Source{.definition = std::move(definition)});
}

void Views::add_view(streams::ViewDefinition definition) {
  remove(definition.name);
  members_.push_back({.view = std::make_unique<streams::View>(std::move(definition))});
}

void Views::remove(const std::string& name) {
  sources_.erase(name);
  outputs_.erase(name);
  std::erase_if(members_, [&](const Member& one) { return one.view->name() == name; });
}

const streams::SourceDefinition& Views::source(const std::string& name) const {
  if (!sources_.contains(name)) throw Failure{"unknown source " + name};
  return sources_.at(name).definition;
}

const Views::Member& Views::member(const std::string& name) const {
  const auto found = std::ranges::find(members_, name, [](const Member& one) { return one.view->name(); });
  if (found == members_.end()) throw Failure{"unknown materialized view " + name};
  return *found;
}

void Views::produce(const std::string& name, Record record) {
  sources_.at(source(name).name).records.push_back(std::move(record));
}

std::map<std::string, size_t> Views::pending() const {
  std::map<std::string, size_t> counts;
  for (const auto& [name, source] : sources_) {
    if (source.delivered < source.records.size()) counts[name] = source.records.size() - source.delivered;
  }
  return counts;
}

bool Views::needs_epoch(columnar::TimestampUs now) const {
  return std::ranges::any_of(members_, [now](const Member& one) { return one.is_new || one.view->needs_epoch(now); });
}

std::vector<Batch> Views::decode(const Source& source, size_t begin, size_t end, std::vector<size_t> columns,
                                 streams::PartitionWatermark* watermark) {
  constexpr columnar::TimestampUs kNoClock = INT64_MAX / 2;
  const auto bytes = [](const std::optional<std::string>& text) { return text ? std::optional(as_bytes(*text)) : std::nullopt; };
  std::vector<record::Record> records;
  for (size_t i = begin; i < end; ++i) {
    const Record& one = source.records[i];
    records.push_back({Offset(static_cast<int64_t>(i)), one.timestamp / 1000, bytes(one.key), bytes(one.value), {}});
  }
  streams::SourceRows rows(source.definition, columns);
  rows.begin(PartitionIndex(0), 0);
  std::vector<Batch> batches;
  for (size_t done = 0; done < records.size();) {
    done += rows.add(std::span(records).subspan(done));
    streams::RowIssue skipped;
    std::vector<streams::EventTime> times;
    Batch batch = rows.rows_for(rows.take(times), columns, skipped);
    for (size_t i = 0; watermark != nullptr && i < times.size(); ++i) times[i].advance(*watermark, kNoClock);
    if (batch.rows > 0) batches.push_back(std::move(batch));
  }
  return batches;
}

std::vector<Batch> Views::content(const streams::PlanNode& plan, const std::string& input, bool has_trimmed) const {
  const auto source = sources_.find(input);
  if (source == sources_.end()) return all_rows(*member(input).view);
  return decode(source->second, has_trimmed ? 0 : source->second.first, source->second.delivered,
                streams::columns_read(plan, input));
}

void Views::backfill_new_views() {
  for (Member& one : members_) {
    if (!std::exchange(one.is_new, false)) continue;
    for (const std::string& input : one.view->inputs()) feed(one, input, content(*one.view->definition().plan, input));
  }
  for (auto& [name, output] : outputs_) {
    if (!std::exchange(output.is_new, false)) continue;
    for (const std::string& input : output.dataflow->inputs()) output.feed(input, content(*output.plan, input));
  }
}

// The limit grows with each step, so that every epoch counts as large, but none has thousands of steps.
void Views::spill_between_steps(Member& member) const {
  if (mode_ != Mode::kSpill) return;
  std::vector<streams::Table*> tables = member.view->spillable_tables();
  store(member, tables);
  std::erase_if(tables, [](const streams::Table* table) { return streams::spillable_bytes(*table) == 0; });
  streams::spill_to_memory(tables);
  ++member.steps;
  member.view->limit_epoch(member.steps * member.steps * member.steps);
}

void Views::feed(Member& member, const std::string& input, const std::vector<Batch>& batches) {
  const std::vector<std::string>& inputs = member.view->inputs();
  const auto index = static_cast<size_t>(std::ranges::find(inputs, input) - inputs.begin());
  if (index == inputs.size()) return;
  for (const Batch& batch : batches) {
    spill_between_steps(member);
    while (member.view->change(index, batch) == Step::kMoreOutput) spill_between_steps(member);
  }
}

std::vector<Batch> Views::finish_view(Member& member, const streams::Frontier& at) {
  std::vector<Batch> changes;
  spill_between_steps(member);
  while (member.view->finish_epoch(at) == Step::kMoreOutput) {
    for (Batch& early : member.view->take_early_changes()) changes.push_back(std::move(early));
    spill_between_steps(member);
  }
  member.steps = 0;
  changes.insert(changes.end(), member.view->changes().begin(), member.view->changes().end());
  for (Member& reader : members_) feed(reader, member.view->name(), changes);
  feed_outputs(member.view->name(), changes);
  return changes;
}

// The watermark would close everything if an operator saw it.
void Views::hold_epoch() {
  const streams::Frontier at{.epoch = ++epoch_, .positions = {}, .watermark = INT64_MAX / 2, .now = last_now_, .is_held = true};
  for (Member& one : members_) {
    const auto before = std::pair(one.view->changed_epoch(), one.view->missing().count);
    const bool has_changes = !finish_view(one, at).empty();
    one.view->publish(at);
    if (has_changes || before != std::pair(one.view->changed_epoch(), one.view->missing().count))
      throw Failure{fmt::format("view {} has changed in a held epoch", one.view->name())};
    store(one, one.view->tables());
  }
  finish_outputs(at);
  if (random_.chance(10)) restart();
}

void Views::deliver(const std::string& name, size_t count) {
  const size_t held = mode_ == Mode::kHold && random_.chance(60) ? random_.below(count + 1) : 0;
  if (held > 0) {
    deliver_at_once(name, held);
    hold_epoch();
  }
  deliver_at_once(name, count - held);
}

void Views::deliver_at_once(const std::string& name, size_t count) {
  backfill_new_views();
  idle_clock_ = streams::kNoTime;
  Source& source = sources_.at(name);
  const size_t begin = std::exchange(source.delivered, source.delivered + count);
  decode(source, begin, source.delivered, {}, &source.watermark);
  for (Member& one : members_) {
    if (std::ranges::find(one.view->inputs(), name) == one.view->inputs().end()) continue;
    feed(one, name, decode(source, begin, source.delivered, streams::columns_read(*one.view->definition().plan, name)));
  }
  for (const auto& [reader, output] : outputs_)
    output.feed(name, decode(source, begin, source.delivered, streams::columns_read(*output.plan, name)));
}

streams::Watermark Views::watermark_of(const std::string& input) {
  const auto found = sources_.find(input);
  if (found == sources_.end()) return member(input).watermark;
  Source& source = found->second;
  const bool has_time_column = source.definition.time_column.has_value();
  const bool has_pending = source.delivered < source.records.size();
  source.watermark.end_backlog();
  const columnar::TimestampUs time = streams::shifted_time(source.watermark.time({}, INT64_MAX), -source.definition.delay_us);
  return streams::Watermark({.time = std::max(time, least_watermark_),
                             .has_time_column = has_time_column,
                             .is_idle = !has_time_column && !has_pending,
                             .is_catching_up = has_pending,
                             .idle_clock = idle_clock_});
}

void Views::finish_epoch(columnar::TimestampUs now) {
  backfill_new_views();
  streams::Frontier at{.epoch = ++epoch_, .positions = {}, .now = now};
  last_now_ = now;
  std::vector<std::vector<Batch>> changes;
  for (Member& one : members_) {
    at.inputs.clear();
    one.watermark = {};
    for (const std::string& input : one.view->inputs()) one.watermark.merge(at.inputs.emplace_back(watermark_of(input)));
    at.watermark = one.watermark.for_windows();
    changes.push_back(finish_view(one, at));
  }
  for (size_t i = 0; i < members_.size(); ++i) {
    Member& one = members_[i];
    one.view->publish(at);
    add_rows(changes[i], one.view->schema().fields.size(), one.changes);
    check_properties(*one.view, changes[i]);
    store(one, one.view->tables());
  }
  finish_outputs(at);
  if (mode_ == Mode::kRestart) restart();
  if (mode_ == Mode::kSpill) {
    for (Member& one : members_) streams::spill_to_memory(one.view->tables());
  }
}

void Views::check_properties(const streams::View& view, const std::vector<Batch>& changes) {
  const streams::PlanProperties properties = streams::properties_of(*view.definition().plan);
  const auto retracts = [](const Batch& batch) { return std::ranges::any_of(batch.weights, [](int64_t w) { return w < 0; }); };
  if (properties.is_append_only && std::ranges::any_of(changes, retracts))
    throw Failure{fmt::format("view {} is derived to be append-only, but retracted a row", view.name())};
  if (changes.empty()) return;
  const std::vector<Batch> rows = all_rows(view);
  for (const std::vector<size_t>& key : properties.unique_keys) {
    std::set<std::string> seen;
    for (const Batch& batch : rows) {
      for (uint32_t row = 0; row < batch.rows; ++row) {
        std::string text;
        for (const size_t column : key) text += cell_text(batch, column, row) + "|";
        if (batch.weight(row) != 1 || !seen.insert(text).second)
          throw Failure{
              fmt::format("view {} has two rows with the derived key ({}): {}", view.name(), fmt::join(key, ", "), text)};
      }
    }
  }
}

void Views::store(Member& member, const std::vector<streams::Table*>& tables) {
  for (streams::Table* const table : tables) {
    std::map<std::string, std::string>& stored = member.stored[table->name()];
    table->take_changes([&](std::string_view key, std::optional<std::string_view> row) {
      ++member.written_rows;
      if (row)
        stored[std::string(key)] = *row;
      else
        stored.erase(std::string(key));
    });
  }
}

void Views::restore(Member& member) {
  member.late_before_restart += member.view->dropped_rows().late.count;
  member.view = std::make_unique<streams::View>(member.view->definition());
  for (streams::Table* const table : member.view->tables()) {
    for (const auto& [key, row] : member.stored[table->name()]) table->put(key, row);
    table->take_changes([](std::string_view, std::optional<std::string_view>) {});
  }
  member.view->on_restored();
}

void Views::restart() { std::ranges::for_each(members_, restore); }

Result<std::vector<Batch>> Views::query(const streams::PlanNode& plan, columnar::TimestampUs now) const {
  streams::Graph graph(plan);
  for (size_t input = 0; input < graph.inputs().size(); ++input) {
    for (const Batch& batch : content(plan, graph.inputs()[input], true)) {
      while (graph.change(input, batch) == Step::kMoreOutput) {
      }
    }
  }
  streams::Output output;
  while (graph.finish_epoch({.epoch = 1, .positions = {}, .now = now}, output) == Step::kMoreOutput) {
  }
  if (!output.failed_rows.empty()) return fail(output.failed_rows.front().state, output.failed_rows.front().reason);
  return std::move(output.batches);
}

RowWeights Views::rows(const std::string& view) const {
  RowWeights rows;
  add_rows(all_rows(*member(view).view), member(view).view->schema().fields.size(), rows);
  return rows;
}

RowWeights Views::take_changes(const std::string& view) {
  return std::exchange(members_[static_cast<size_t>(&member(view) - members_.data())].changes, {});
}

int64_t Views::take_written_rows(const std::string& view) {
  return std::exchange(members_[static_cast<size_t>(&member(view) - members_.data())].written_rows, 0);
}

uint64_t Views::state_rows(const std::string& name) const {
  streams::View& view = *member(name).view;
  uint64_t rows = 0;
  // The names of operator tables begin with the number of their step.
  for (const streams::Table* const table : view.tables()) {
    if (table->name().front() >= '0' && table->name().front() <= '9') rows += table->size();
  }
  return rows;
}

int64_t Views::late_rows(const std::string& view) const {
  return member(view).late_before_restart + member(view).view->dropped_rows().late.count;
}

int64_t Views::failed_rows(const std::string& view) const { return member(view).view->missing().count; }

}  // namespace weir::replay
