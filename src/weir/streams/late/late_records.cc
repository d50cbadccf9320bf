#include "weir/streams/late/late_records.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include <fmt/core.h>

#include "weir/streams/source/error_policy.h"
#include "weir/streams/view/view.h"

namespace weir::streams {
namespace {

using EarlierDataflows = std::span<const std::unique_ptr<Dataflow>>;

constexpr std::string_view kLateTopicNote = "name";

// Null if the input is a source.
Dataflow* input_view_named(EarlierDataflows earlier, const std::string& name) {
  const auto found = std::ranges::find_if(earlier, [&](const auto& one) { return one->name() == name; });
  return found == earlier.end() ? nullptr : found->get();
}

std::vector<OriginTracer::Input> traced_inputs_of(EarlierDataflows earlier, const LateSpec& spec) {
  std::vector<OriginTracer::Input> inputs;
  for (const std::string& name : earlier.back()->inputs()) {
    OriginTracer::Input& input = inputs.emplace_back();
    input.is_traced = spec.inputs.contains(name);
    Dataflow* const view = input_view_named(earlier, name);
    if (!input.is_traced || view == nullptr) continue;
    input.log = view->origin_log();
    input.key = spec.inputs.at(name);
    if (input.log != nullptr) input.log->add_reader(earlier.back()->name());
  }
  return inputs;
}

std::vector<size_t> traced_result_key(const Dataflow& reader) {
  const View* const view = as_view(reader);
  return view == nullptr ? std::vector<size_t>() : view->layout().key;
}

}  // namespace

LateRecords::LateRecords(EarlierDataflows earlier, const LateSpec& spec)
    : name_(earlier.back()->name()), tracer_(name_, spec, traced_inputs_of(earlier, spec), traced_result_key(*earlier.back())) {
  earlier.back()->graph()->set_tracer(tracer_);
  for (const std::string& input : earlier.back()->inputs()) {
    const Dataflow* const view = input_view_named(earlier, input);
    is_in_other_job_.push_back(view != nullptr && view->kind() == DataflowKind::kViewCopy);
  }
  // The tables are named after the topic that is read, because a source's name and its late topic can change.
  std::map<std::string, int> sources_of_topic;
  for (const LateRoute& route : tracer_.routes()) {
    SinkDefinition sink = dead_letter_sink({.name = name_, .schema = source_schema({})}, route.late_topic);
    sink.table_prefix = fmt::format("late {} {} ", route.topic, sources_of_topic[route.topic]++);
    sinks_.push_back(std::make_unique<TopicSink>(std::move(sink)));
  }
}

std::vector<Table*> LateRecords::tables() {
  std::vector<Table*> all{&positions_, &tracer_.log().table()};
  for (const auto& sink : sinks_) std::ranges::copy(sink->batch_outbox()->tables(), std::back_inserter(all));
  return all;
}

int64_t LateRecords::stored_position(size_t input) const {
  const std::optional<std::string_view> row = positions_.find(std::to_string(input));
  return row ? from_big_endian<int64_t>(*row) : 0;
}

void LateRecords::on_restored() {
  tracer_.log().on_restored();
  for (size_t number = 0; number < tracer_.inputs().size(); ++number) {
    OriginTracer::Input& input = tracer_.inputs()[number];
    input.read = input.consumed = stored_position(number);
    if (input.log != nullptr) input.log->acknowledge(name_, input.consumed);
  }
  for (const auto& sink : sinks_) {
    BatchOutbox& outbox = *sink->batch_outbox();
    outbox.on_restored();
    if (outbox.notes().find(kLateTopicNote) != sink->definition().topic) outbox.forget_topic();
  }
}

void LateRecords::begin_epoch(uint64_t epoch, TimestampMs now) {
  for (const auto& sink : sinks_) {
    BatchOutbox& outbox = *sink->batch_outbox();
    outbox.begin(epoch, now);
    if (outbox.topic() && !outbox.notes().find(kLateTopicNote)) outbox.notes().put(kLateTopicNote, sink->definition().topic);
  }
  for (const OriginTracer::Letter& letter : tracer_.take_letters()) sinks_[letter.route]->batch_outbox()->add("", letter.packed);
  for (size_t number = 0; number < tracer_.inputs().size(); ++number) {
    const OriginTracer::Input& input = tracer_.inputs()[number];
    if (input.log == nullptr || input.consumed == stored_position(number)) continue;
    positions_.put(std::to_string(number), big_endian(input.consumed));
    if (is_in_other_job_[number])
      unsynced_.push_back({epoch, input.log, input.consumed});
    else
      input.log->acknowledge(name_, input.consumed);
  }
}

Step LateRecords::finish_epoch(const Frontier& at) {
  constexpr int64_t kUsPerMs = 1000;
  if (!is_finishing_) begin_epoch(at.epoch, at.now / kUsPerMs);
  is_finishing_ = std::ranges::any_of(sinks_, [](const auto& sink) { return sink->batch_outbox()->prepare_step(); });
  return is_finishing_ ? Step::kMoreOutput : Step::kDone;
}

void LateRecords::on_durable(uint64_t epoch) {
  for (const auto& sink : sinks_) sink->batch_outbox()->on_durable(epoch);
  for (; !unsynced_.empty() && unsynced_.front().epoch <= epoch; unsynced_.pop_front())
    unsynced_.front().log->acknowledge(name_, unsynced_.front().number);
}

size_t LateRecords::pending_bytes() const {
  size_t bytes = tracer_.log().bytes();
  for (const auto& sink : sinks_) bytes += sink->outbox().pending_bytes();
  return bytes;
}

void LateRecords::limit_buffers(size_t bytes) {
  tracer_.limit(std::min(bytes, kOriginBytesMax));
  backlog_bytes_max_ = std::min(bytes, BatchOutbox::kBacklogBytes);
  for (const auto& sink : sinks_) sink->batch_outbox()->limit_in_flight(bytes);
}

std::optional<uint64_t> LateRecords::backlog_progress() const {
  for (const auto& sink : sinks_) {
    if (sink->outbox().backlog_bytes() > backlog_bytes_max_) return sink->outbox().acknowledgements();
  }
  return std::nullopt;
}

bool LateRecords::has_unsynced_output() const {
  return std::ranges::any_of(sinks_, [](const auto& sink) { return sink->outbox().needs_sync(); });
}

bool LateRecords::needs_epoch(TimestampUs /*now*/) const {
  return std::ranges::any_of(sinks_, [](const auto& sink) { return sink->outbox().needs_epoch(); });
}

}  // namespace weir::streams
