// The keys of the table `notes` of a topic sink's outbox. `weir backup` reads them too.
#pragma once

#include <string>
#include <string_view>

#include "weir/base/ids.h"
#include "weir/base/uuid.h"
#include "weir/streams/sink/outbox_rows.h"

namespace weir::streams {

inline constexpr std::string_view kSinkTopicNote = "topic";    // of a BatchOutbox: the ID of the topic
inline constexpr std::string_view kSinkWriterNote = "writer";  // of a TxnOutbox: the IDs of the writer and of the topic
// Of a BatchOutbox, until it has a new writer; see OutputNotes::has_foreign_producer().
inline constexpr std::string_view kForeignProducerNote = "foreign producer";
// Followed by a partition: an offset above all acknowledged records of the sink, and not above any other.
inline constexpr char kSafeOffsetNotePrefix = 'p';

inline std::string safe_offset_note(PartitionIndex partition) { return kSafeOffsetNotePrefix + big_endian(partition.value()); }

inline std::string uuid_bytes(Uuid id) { return big_endian(id.high) + big_endian(id.low); }
inline Uuid uuid_from_bytes(std::string_view bytes) {
  return {from_big_endian<uint64_t>(bytes), from_big_endian<uint64_t>(bytes.substr(sizeof(uint64_t)))};
}

}  // namespace weir::streams
