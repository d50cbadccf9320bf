#include "weir/streams/late/origin_tracer.h"

#include <algorithm>
#include <utility>

#include "weir/base/assert.h"
#include "weir/columnar/row.h"
#include "weir/streams/batch_bytes.h"
#include "weir/streams/dead_letter.h"
#include "weir/streams/row_record.h"

namespace weir::streams {
namespace {

std::string traced_view_key(const Batch& rows, uint32_t row, const std::vector<size_t>& columns) {
  std::string key;
  columns.empty() ? append_key(key, rows, row) : append_key(key, rows, row, columns);
  return key;
}

}  // namespace

OriginTracer::OriginTracer(std::string reader, LateSpec spec, std::vector<Input> inputs, std::vector<size_t> key)
    : reader_(std::move(reader)),
      spec_(std::move(spec)),
      routes_(spec_.routes.begin(), spec_.routes.end()),
      key_(std::move(key)),
      inputs_(std::move(inputs)) {}

bool OriginTracer::reads_traced_input(const PlanNode& step) const {
  return spec_.inputs.contains(step.name) ||
         std::ranges::any_of(step.inputs, [this](const PlanPtr& input) { return reads_traced_input(*input); });
}

void OriginTracer::add_step(const PlanNode& step, bool feeds_state) {
  steps_.push_back({StepOrigins(step), reads_traced_input(step), step.kind == PlanNode::Kind::kJoin, feeds_state});
}

Batch OriginTracer::with_origins(size_t input, Batch rows) {
  Input& from = inputs_[input];
  if (!from.is_traced) rows.origins.assign(rows.rows, untraced_);
  if (from.log == nullptr) return rows;
  from.read = from.log->read_after(from.read, from.index);
  rows.origins.resize(rows.rows);
  for (uint32_t row = 0; row < rows.rows; ++row) rows.origins[row] = from.index.find(traced_view_key(rows, row, from.key));
  return rows;
}

void OriginTracer::on_input(size_t step, size_t input, const Batch& rows) {
  TracedStep& traced = steps_[step];
  if (traced.is_traced && (traced.feeds_state || log_.has_readers())) traced.origins.add_input(input, rows);
}

void OriginTracer::on_output(size_t step, const Batch* input, Output& output) {
  TracedStep& traced = steps_[step];
  for (Batch& rows : output.batches) {
    if (!traced.is_traced) rows.origins.assign(rows.rows, untraced_);
    traced.origins.set_origins(rows);
    // The pair also contains a stored row, whose record is no longer known.
    if (traced.is_traced && traced.is_join)
      std::ranges::replace_if(rows.origins, [](const RowOrigin& one) { return one != nullptr && one->empty(); }, nullptr);
  }
  if (output.late_input) input = &*output.late_input;
  if (!traced.is_traced || output.late.empty()) return;
  WEIR_ASSERT(input != nullptr, reader_);
  std::set<RowOrigin> seen;  // many rows may share a large origin
  for (const LateRow& late : output.late) {
    WEIR_ASSERT(late.row < input->rows, late.row, input->rows);
    const RowOrigin origin = input->origin(late.row);
    if (origin != nullptr && !seen.insert(origin).second) continue;
    origin != nullptr ? report_records(origin, output.reason_of(late)) : report_row(*input, late.row, output.reason_of(late));
  }
}

// A stored origin has the name that its source had at that time.
std::optional<size_t> OriginTracer::route_of(const OriginRecord& record) const {
  std::optional<size_t> found;
  for (size_t route = 0; route < routes_.size(); ++route) {
    if (routes_[route].topic == record.topic && (!found || routes_[route].source == record.source)) found = route;
  }
  return found;
}

void OriginTracer::report_records(const RowOrigin& origin, std::string_view reason) {
  for (std::string_view rest = *origin; !rest.empty();) {
    const OriginRecord record = take_origin_record(rest);
    if (record.topic.empty() && reported_.emplace(record.identity).second) {
      constexpr std::string_view kDropped = "further late records may be missing, because too many were waiting at once";
      add_to_all_topics(
          pack_dead_letter(make_dead_letter(std::nullopt, "{}", {reader_, DeadLetterCause::Stage::kLate, kDropped})));
    }
    const std::optional<size_t> route = route_of(record);
    if (!route || !reported_.emplace(record.identity).second) continue;
    DeadLetter letter = unpack_dead_letter(record.content);
    add_cause_headers(letter, {reader_, DeadLetterCause::Stage::kLate, reason, record.topic, record.position, record.timestamp});
    add_letter(*route, pack_dead_letter(letter));
  }
}

void OriginTracer::report_row(const Batch& rows, uint32_t row, std::string_view reason) {
  std::string value = "{}";  // a query would skip a record without a value
  if (spec_.has_one_source) {
    std::vector<columnar::Value> values;
    values.reserve(rows.columns.size());
    for (const columnar::ColumnPtr& column : rows.columns) values.push_back(column->value(row));
    value = record_value(*rows.schema, values);
  }
  DeadLetter letter = make_dead_letter(std::nullopt, std::move(value), {reader_, DeadLetterCause::Stage::kLate, reason});
  letter.headers.emplace_back("__connect.errors.diff", std::to_string(rows.weight(row)));
  add_to_all_topics(pack_dead_letter(letter));
}

void OriginTracer::add_to_all_topics(const std::string& packed) {
  std::set<std::string_view> topics;
  for (size_t route = 0; route < routes_.size(); ++route) {
    if (topics.insert(routes_[route].late_topic).second) add_letter(route, packed);
  }
}

void OriginTracer::add_letter(size_t route, std::string packed) {
  letter_bytes_ += sizeof(Letter) + kMapEntryBytes + packed.capacity();
  letters_.push_back({route, std::move(packed)});
}

void OriginTracer::on_result(Batch& rows) {
  std::string chunk;
  for (uint32_t row = 0; row < rows.rows && log_.has_readers() && !log_.is_full(chunk.size()); ++row) {
    const RowOrigin origin = rows.origin(row);
    if (origin == nullptr) continue;
    const std::string key = traced_view_key(rows, row, key_);
    if (!key_.empty() && std::exchange(logged_[key], origin) == origin) continue;
    append_sized(chunk, key);
    append_sized(chunk, *origin);
  }
  if (!chunk.empty()) log_.add(std::move(chunk));
  if (log_.is_full(0)) log_.add("");
  rows.origins = std::vector<RowOrigin>();
}

void OriginTracer::end_epoch(const Frontier& at) {
  for (TracedStep& step : steps_) step.origins.clear();
  if (!logged_.empty()) logged_ = decltype(logged_)();
  if (at.is_held) return;  // the rest of a view's changes may follow
  for (Input& input : inputs_) {
    input.index.clear();
    input.consumed = input.read;
  }
}

std::vector<OriginTracer::Letter> OriginTracer::take_letters() {
  reported_.clear();
  letter_bytes_ = 0;
  return std::exchange(letters_, {});
}

size_t OriginTracer::pending_bytes() const {
  size_t bytes = letter_bytes_ + log_.added_bytes();
  for (const TracedStep& step : steps_) bytes += step.origins.bytes();
  for (const Input& input : inputs_) bytes += input.index.bytes();
  return bytes;
}

void OriginTracer::limit(size_t bytes_max) {
  for (TracedStep& step : steps_) step.origins.limit(bytes_max);
  for (Input& input : inputs_) input.index.limit(2 * bytes_max);
  log_.limit(bytes_max / 2);  // its chunks are also in its table
}

}  // namespace weir::streams
