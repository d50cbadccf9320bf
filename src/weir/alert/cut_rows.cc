#include "weir/alert/cut_rows.h"

#include <algorithm>
#include <string>

#include "weir/alert/metadata_table.h"
#include "weir/columnar/time/infinity.h"
#include "weir/streams/ops/time/event_time.h"
#include "weir/streams/source/partition_watermark.h"
#include "weir/streams/weighted_rows.h"

namespace weir::alert {
namespace {

// Chunk numbers: the first that is stored, has no tick, and is unused.
constexpr std::string_view kFirstCutChunk = "first";
constexpr std::string_view kHeldCutChunk = "held";
constexpr std::string_view kNextCutChunk = "next";
constexpr std::string_view kCutRowCount = "count";
// Of the rows without a tick.
constexpr std::string_view kCutEventTime = "event time";
constexpr std::string_view kCutRecordTime = "record time";

std::string cut_chunk_key(char kind, int64_t number) {
  std::string key(1, kind);
  append_time(key, number);
  return key;
}
std::string cut_rows_key(int64_t chunk) { return cut_chunk_key('r', chunk); }
// Only the first chunk of a release has a tick.
std::string cut_tick_key(int64_t chunk) { return cut_chunk_key('t', chunk); }

bool only_looks_up_captured_tables(const streams::PlanNode& plan, const std::vector<streams::SourceDefinition>& inputs) {
  const auto source = std::ranges::find(inputs, plan.name, &streams::SourceDefinition::name);
  if (source != inputs.end()) return source->checkpoint_topic.empty();
  const auto is_looked_up = [&](const streams::PlanPtr& input) { return only_looks_up_captured_tables(*input, inputs); };
  return plan.temporal ? is_looked_up(plan.inputs.front()) : std::ranges::all_of(plan.inputs, is_looked_up);
}

}  // namespace

CutRows::CutRows(const streams::PlanNode& plan, const std::vector<streams::SourceDefinition>& inputs)
    : inputs_(inputs), uses_oldest_time_(only_looks_up_captured_tables(plan, inputs)) {}

int64_t CutRows::rows() const { return find_metadata(table_, kCutRowCount).value_or(0); }

void CutRows::add(size_t input, const columnar::Batch& rows) {
  const int64_t number = find_metadata(table_, kNextCutChunk).value_or(0);
  std::string chunk;
  streams::append_count(chunk, input);
  streams::append_weighted_rows(chunk, rows);
  table_.put(cut_rows_key(number), chunk);
  put_metadata(table_, kNextCutChunk, number + 1);
  put_metadata(table_, kCutRowCount, this->rows() + rows.rows);
  const streams::SourceDefinition& source = inputs_[input];
  if (source.topic.empty()) return;
  note_time(kCutEventTime, *rows.columns[TickRows::time_column(source)], rows.rows);
  note_time(kCutRecordTime, *rows.columns[TickRows::hidden_column(source, streams::HiddenColumn::kTimestamp)], rows.rows);
}

void CutRows::note_time(std::string_view key, const columnar::Column& times, uint32_t rows) {
  std::optional<TimestampUs> chosen = find_metadata(table_, key);
  for (uint32_t row = 0; row < rows; ++row) {
    const auto time = times.get<TimestampUs>(row);
    if (times.is_null(row) || columnar::is_infinite_time(time)) continue;
    if (!chosen || (time < *chosen) == uses_oldest_time_) chosen = time;
  }
  if (chosen) put_metadata(table_, key, *chosen);
}

TimestampUs CutRows::take_time(std::string_view key) {
  const TimestampUs time = find_metadata(table_, key).value_or(streams::kNoTime);
  table_.erase(key);
  return time;
}

void CutRows::release(TimestampUs done, TimestampUs now) {
  const int64_t held = find_metadata(table_, kHeldCutChunk).value_or(0);
  const int64_t next = find_metadata(table_, kNextCutChunk).value_or(0);
  if (held == next) return;
  const TimestampUs time = streams::PartitionWatermark::plausible_time(take_time(kCutEventTime), take_time(kCutRecordTime), now);
  if (time == streams::kNoTime && done == streams::kNoTime) return;  // the changes of views wait for the first tick
  put_metadata(table_, cut_tick_key(held),
               tick_of(std::max({streams::shifted_time(time, -lead_us_), done, streams::kNoTime + kTickUs})));
  put_metadata(table_, kHeldCutChunk, next);
}

std::optional<TimestampUs> CutRows::next_tick() const {
  return is_empty() ? std::nullopt : find_metadata(table_, cut_tick_key(find_metadata(table_, kFirstCutChunk).value_or(0)));
}

// A release with an earlier tick than the one before it joins that one.
std::optional<TickRows::Chunk> CutRows::take(TimestampUs tick) {
  if (is_empty() || next_tick().value_or(tick) > tick) return std::nullopt;
  const int64_t first = find_metadata(table_, kFirstCutChunk).value_or(0);
  if (first == find_metadata(table_, kHeldCutChunk).value_or(0)) return std::nullopt;
  TickRows::Chunk chunk = read_chunk(first);
  table_.erase(cut_rows_key(first));
  table_.erase(cut_tick_key(first));
  put_metadata(table_, kFirstCutChunk, first + 1);
  put_metadata(table_, kCutRowCount, rows() - chunk.rows.rows);
  if (find_metadata(table_, kNextCutChunk) == first + 1) {
    for (const std::string_view key : {kFirstCutChunk, kHeldCutChunk, kNextCutChunk, kCutRowCount}) table_.erase(key);
  }
  return chunk;
}

TickRows::Chunk CutRows::read_chunk(int64_t number) const {
  std::string buffer;
  std::string_view chunk = table_.peek(cut_rows_key(number), buffer).value_or("");
  const size_t input = streams::take_count(chunk);
  columnar::BatchBuilder rows(inputs_.at(input).schema);
  while (!chunk.empty()) streams::WeightedRow::take(chunk).add_to(rows);
  return {input, rows.finish()};
}

void CutRows::visit(size_t input, streams::BufferedInput::Visit visit) const {
  const int64_t end = find_metadata(table_, kNextCutChunk).value_or(0);
  for (int64_t number = find_metadata(table_, kFirstCutChunk).value_or(0); number < end; ++number) {
    if (const TickRows::Chunk chunk = read_chunk(number); chunk.input == input) visit(chunk.rows);
  }
}

}  // namespace weir::alert
