// What a source does with a record that it cannot read, unless it only skips it: the option on_error. Performs no I/O.
//
// Invariants: a source with a policy decodes all of its columns, and a record with any invalid field is bad for all of its
// readers. A record is therefore either in the results or in the dead-letter topic, never in both.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "weir/base/error.h"
#include "weir/streams/plan.h"
#include "weir/streams/sink/sink_definition.h"
#include "weir/streams/source/source_batch.h"

namespace weir::streams {

struct RecordSlice;  // topic_consumer.h

struct ErrorPolicy {
  enum class Action : uint8_t { kDeadLetter, kStop };
  Action action = Action::kStop;
  std::string dead_letter_topic = {};
  std::vector<RecordPosition> skipped = {};  // kStop: bad records that are skipped instead
};

bool has_error_action(const SourceDefinition& source, ErrorPolicy::Action action);
// Equal for two sources that treat bad and late records alike; empty if `source` skips them. It is never stored.
std::string error_policy_text(const SourceDefinition& source);

// The sink that writes the dead letters of `source`. It has the name of the source, and is the only writer of them, so each is
// written once however many dataflows read the source.
SinkDefinition dead_letter_sink(const SourceDefinition& source, std::string topic);
// One row for each bad record of `batch`, with pack_dead_letter() as its only column. `slices` has the original records.
columnar::Batch dead_letters_of(const SourceDefinition& source, const SourceBatch& batch, std::span<const RecordSlice> slices);
// Sets the origins of `rows` (late/origin.h), and returns their memory size.
size_t set_record_origins(const SourceDefinition& source, columnar::Batch& rows, std::span<const RecordSlice> slices);

// The first bad record of each partition at which `source` stops.
std::vector<SourceBatch::BadRecord> stopping_records(const SourceDefinition& source, std::span<const SourceBatch> batches);
// The records of `slices` that precede `stops` in their partitions.
std::vector<RecordSlice> records_before(std::span<const SourceBatch::BadRecord> stops, std::span<const RecordSlice> slices);
// kInvalidRecord, with the ways to continue.
Error stop_error(const SourceDefinition& source, const SourceBatch::BadRecord& record);

}  // namespace weir::streams
