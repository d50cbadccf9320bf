#include "weir/streams/source/error_policy.h"

#include <algorithm>
#include <memory>
#include <utility>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/base/sql_state.h"
#include "weir/streams/dead_letter.h"
#include "weir/streams/late/origin.h"
#include "weir/streams/record_format.h"
#include "weir/streams/source/topic_consumer.h"

namespace weir::streams {
namespace {

constexpr size_t kStopReasonBytesMax = 300;

// As in the option skip_offsets: "0:17,2:5".
std::string skip_offsets_text(const std::vector<RecordPosition>& positions) {
  std::string text;
  for (const RecordPosition& one : positions)
    text += fmt::format("{}{}:{}", text.empty() ? "" : ",", one.partition.value(), one.offset.value());
  return text;
}

const record::Record& original_record(RecordPosition position, std::span<const RecordSlice> slices) {
  const auto slice = std::ranges::find_if(slices, [&](const RecordSlice& one) {
    return one.batch->partition == position.partition && one.records.back().offset >= position.offset;
  });
  WEIR_ASSERT(slice != slices.end(), position.offset.value());
  const auto found = std::ranges::lower_bound(slice->records, position.offset, {}, &record::Record::offset);
  WEIR_ASSERT(found->offset == position.offset, position.offset.value());
  return *found;
}

}  // namespace

bool has_error_action(const SourceDefinition& source, ErrorPolicy::Action action) {
  return source.on_error != nullptr && source.on_error->action == action;
}

std::string error_policy_text(const SourceDefinition& source) {
  std::string late = source.late_topic.empty() ? "" : "\nlate records of " + source.name;
  if (source.format != nullptr && source.format->event_columns) {
    const EventColumns& events = *source.format->event_columns;
    late += fmt::format("\nchecks since {} {} {} {} {} {}", events.since_ms, events.has_envelopes, events.awaits_transactions,
                        events.needs_all_records, source.format->transaction_topic.has_value(), source.checkpoint_topic);
  }
  if (source.on_error == nullptr) return late;
  if (source.on_error->action == ErrorPolicy::Action::kStop)
    return late + "\nstops except " + skip_offsets_text(source.on_error->skipped);
  return late + "\ndead letters of " + source.name;
}

SinkDefinition dead_letter_sink(const SourceDefinition& source, std::string topic) {
  auto leaf = std::make_shared<PlanNode>();
  leaf->kind = PlanNode::Kind::kSource;
  leaf->name = source.name;
  leaf->schema = source.schema;
  auto no_columns = std::make_shared<PlanNode>();
  no_columns->schema = std::make_shared<columnar::Schema>();
  no_columns->inputs = {std::move(leaf)};
  return {.name = source.name,
          .plan = std::move(no_columns),
          .key = std::nullopt,
          .topic = std::move(topic),
          .writes_dead_letters = true};
}

columnar::Batch dead_letters_of(const SourceDefinition& source, const SourceBatch& batch, std::span<const RecordSlice> slices) {
  auto schema = std::make_shared<columnar::Schema>();
  schema->fields.push_back({"dead_letter", {columnar::TypeKind::kText}});
  columnar::BatchBuilder letters(std::move(schema));
  for (const SourceBatch::BadRecord& bad : batch.bad_records) {
    const DeadLetterCause cause{.object = source.name, .reason = bad.reason, .topic = source.topic, .position = bad.position};
    letters.column(0).add_text(pack_dead_letter(make_dead_letter(original_record(bad.position, slices), cause)));
    letters.end_row();
  }
  return letters.finish();
}

size_t set_record_origins(const SourceDefinition& source, columnar::Batch& rows, std::span<const RecordSlice> slices) {
  const columnar::Column& partitions = *rows.columns[source.declared + static_cast<size_t>(HiddenColumn::kPartition)];
  const columnar::Column& offsets = *rows.columns[source.declared + static_cast<size_t>(HiddenColumn::kOffset)];
  size_t bytes = 0;
  rows.origins.reserve(rows.rows);
  for (uint32_t row = 0; row < rows.rows; ++row) {
    const RecordPosition at{PartitionIndex(partitions.get<int32_t>(row)), Offset(offsets.get<int64_t>(row))};
    // The rows are in the order of the slices.
    while (slices.size() > 1 &&
           (slices.front().batch->partition != at.partition || slices.front().records.back().offset < at.offset))
      slices = slices.subspan(1);
    rows.origins.push_back(make_origin(source.name, source.topic, at.partition, original_record(at, slices)));
    bytes += sizeof(RowOrigin) + sizeof(std::string) + rows.origins.back()->size();
  }
  return bytes;
}

std::vector<SourceBatch::BadRecord> stopping_records(const SourceDefinition& source, std::span<const SourceBatch> batches) {
  std::vector<SourceBatch::BadRecord> stops;
  for (const SourceBatch& batch : batches) {
    for (const SourceBatch::BadRecord& bad : batch.bad_records) {
      const auto is_this_record = [&](const RecordPosition& one) {
        return one.partition == bad.position.partition && one.offset == bad.position.offset;
      };
      const auto is_earlier = [&](const SourceBatch::BadRecord& one) { return one.position.partition == bad.position.partition; };
      if (std::ranges::none_of(source.on_error->skipped, is_this_record) && std::ranges::none_of(stops, is_earlier))
        stops.push_back(bad);
    }
  }
  return stops;
}

std::vector<RecordSlice> records_before(std::span<const SourceBatch::BadRecord> stops, std::span<const RecordSlice> slices) {
  std::vector<RecordSlice> before;
  for (RecordSlice slice : slices) {
    for (const SourceBatch::BadRecord& stop : stops) {
      if (stop.position.partition != slice.batch->partition) continue;
      slice.records = {slice.records.begin(),
                       std::ranges::lower_bound(slice.records, stop.position.offset, {}, &record::Record::offset)};
    }
    if (!slice.records.empty()) before.push_back(std::move(slice));
  }
  return before;
}

Error stop_error(const SourceDefinition& source, const SourceBatch::BadRecord& record) {
  std::vector<RecordPosition> skipped = source.on_error->skipped;
  skipped.push_back(record.position);
  return Error(ErrorCode::kInvalidRecord,
               fmt::format("cannot read the record at {}: {}. To continue, replace the definition of \"{}\" (CREATE OR REPLACE) "
                           "with skip_offsets = '{}', or with on_error = 'dead_letter'",
                           location_of(source.topic, record.position), printable_reason(record.reason, kStopReasonBytesMax),
                           source.name.substr(0, source.name.find('\0')), skip_offsets_text(skipped)))
      .with(SqlState::kDataException);
}

}  // namespace weir::streams
