#include "weir/streams/source/decoded_chunk.h"

#include <algorithm>
#include <numeric>
#include <span>
#include <utility>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/columnar/value_limit.h"
#include "weir/streams/batch_bytes.h"
#include "weir/streams/record_format.h"
#include "weir/streams/source/error_policy.h"
#include "weir/streams/source/source_fields.h"
#include "weir/streams/source/table_start.h"

namespace weir::streams {
namespace {

std::vector<RecordSlice> first_records_of(const std::vector<RecordSlice>& slices, size_t count) {
  std::vector<RecordSlice> first;
  for (size_t i = 0; count > 0; ++i) {
    first.push_back({slices[i].batch, slices[i].records.first(std::min(count, slices[i].records.size()))});
    count -= first.back().records.size();
  }
  return first;
}

}  // namespace

std::string decoding_text(const SourceDefinition& source) {
  std::string text =
      fmt::format("plain {} unit {} time {} tombstones {} key", source.is_plain, static_cast<int>(source.time_unit),
                  source.time_column.value_or(source.schema->fields.size()), source.skips_tombstones);
  for (const size_t column : source.key) text += fmt::format(" {}", column);
  if (keeps_future_rows(source)) text += " future";
  if (source.reads_dates_with_offset) text += " offsets";
  if (source.reads_connect_schemas) text += " connect";
  text += format_text(source.format.get());
  if (const RecordFormat* const format = source.format.get()) {
    text += fmt::format(" login {} {} {}", format->registry.user, format->registry.password, format->registry.ca_file);
    for (const ReaderField& field : format->reader_fields) {
      text += fmt::format("\n{} {} {:d}{:d}{:d} default {}", field.record, field.column, field.is_required, field.is_composite,
                          field.is_key, field.default_json);
      for (const std::string& alias : field.aliases) text += " alias " + alias;
    }
    for (const std::string& name : format->type_names) text += "\ntype " + name;
    if (format->follows_versions) text += "\nfollows " + format->value_subject("") + " " + format->key_subject("");
    if (format->value_reader != nullptr) text += "\nvalues " + reader_schema_text(*format->value_reader);
    const EventColumns required = format->event_columns.value_or(EventColumns());
    for (const std::string& name : required.names) text += fmt::format("\nevent {}", name);
    if (format->key_reader != nullptr) text += "\nkeys " + reader_schema_text(*format->key_reader);
  }
  if (source.table_start != nullptr) text += " start " + source.table_start->text();
  if (source.range.since_ms) text += fmt::format(" since {}", *source.range.since_ms);
  for (const columnar::Field& field : source.schema->fields)
    text += fmt::format("\n{} {} {}", field.name.size(), field.name, columnar::name_of(field.type));
  std::vector<size_t> declared(source.declared);
  std::ranges::iota(declared, size_t{0});
  return text + "\n" + fields_text(source, declared) + error_policy_text(source);
}

Decoding::Decoding(std::string decoding_text, const SourceDefinition& source, std::vector<size_t> used_columns)
    : text(std::move(decoding_text)), columns(std::move(used_columns)), rows(source, columns) {}

const DecodedChunk::Rows& DecodedChunk::rows_of(const std::string& decoding_text) const {
  const auto found = std::ranges::find_if(rows, [&](const Rows& one) { return one.decoding->text == decoding_text; });
  WEIR_ASSERT(found != rows.end(), decoding_text);
  return *found;
}

ChunkDecoder::ChunkDecoder(Decodings decodings, uint64_t memory_max) : decodings_(std::move(decodings)), memory_max_(memory_max) {
  for (const std::shared_ptr<Decoding>& decoding : decodings_)
    decoders_.push_back(std::make_unique<SourceRows>(decoding->rows.definition(), decoding->columns, &decoding->schemas));
}

void ChunkDecoder::apply_error_policy(const std::vector<RecordSlice>& slices, DecodedChunk::Rows& rows) {
  const SourceDefinition& source = rows.decoding->rows.definition();
  if (source.on_error == nullptr) return;
  if (source.on_error->action == ErrorPolicy::Action::kDeadLetter) {
    for (SourceBatch& batch : rows.batches) {
      if (!batch.bad_records.empty()) batch.dead_letters = dead_letters_of(source, batch, slices);
    }
    return;
  }
  const std::vector<SourceBatch::BadRecord> stops = stopping_records(source, rows.batches);
  if (stops.empty()) return;
  rows.stop = stops.front();
  rows.before_stop = decode(records_before(stops, slices));
}

DecodedChunkPtr ChunkDecoder::decode(const std::vector<RecordSlice>& slices) {
  const columnar::ValueLimitScope values(memory_max_);
  auto chunk = std::make_shared<DecodedChunk>();
  std::vector<size_t> range_of_slice;
  for (const RecordSlice& slice : slices) {
    const PartitionIndex partition = slice.batch->partition;
    const auto known = std::ranges::find(chunk->ranges, partition, &DecodedChunk::Range::partition);
    const auto range = static_cast<size_t>(known - chunk->ranges.begin());
    if (known == chunk->ranges.end()) chunk->ranges.push_back({partition, slice.records.front().offset, {}});
    chunk->ranges[range].after = {slice.records.back().offset.next(), slice.batch->leader_epoch};
    range_of_slice.push_back(range);
    chunk->records += slice.records.size();
    chunk->record_bytes += slice.bytes();
  }
  for (size_t decoding = 0; decoding < decodings_.size(); ++decoding) {
    SourceRows& decoder = *decoders_[decoding];
    DecodedChunk::Rows rows{.decoding = decodings_[decoding]};
    const uint64_t tombstones_before = decoder.counts().tombstones;
    size_t decoded = 0;
    for (size_t i = 0; i < slices.size(); ++i) {
      decoder.begin(slices[i].batch->partition, range_of_slice[i]);
      for (std::span<const record::Record> left = slices[i].records; !left.empty();) {
        if (decoder.is_full()) rows.batches.push_back(decoder.take(rows.times));
        if (!rows.batches.empty() && rows.batches.back().rows.rows < columnar::kBatchRowsMax) {
          // The records are far larger when decoded. All decodings of a chunk must end at the same record.
          rows.batches.clear();
          chunk.reset();
          return decode(first_records_of(slices, decoded));
        }
        const size_t count = decoder.add(left);
        left = left.subspan(count);
        decoded += count;
      }
    }
    if (!decoder.is_empty()) rows.batches.push_back(decoder.take(rows.times));
    rows.tombstones = decoder.counts().tombstones - tombstones_before;
    apply_error_policy(slices, rows);
    for (size_t i = 0; !decoder.definition().late_topic.empty() && i < rows.batches.size(); ++i)
      chunk->memory_bytes += set_record_origins(decoder.definition(), rows.batches[i].rows, slices);
    for (const SourceBatch& batch : rows.batches)
      chunk->memory_bytes += memory_bytes(batch.rows) + memory_bytes(batch.dead_letters);
    chunk->rows.push_back(std::move(rows));
  }
  return chunk;
}

}  // namespace weir::streams
