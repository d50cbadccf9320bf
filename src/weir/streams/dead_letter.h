// The record that stands for unreadable input, a late record or a rejected row in a dead-letter topic. Performs no I/O.
//
// Format: the original key, value and headers, followed by the headers that Kafka Connect writes to its dead letter queue, with
// the prefix "__connect.errors.": topic, partition, offset, connector.name, stage and exception.message. All are UTF-8 text.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/record/record.h"
#include "weir/streams/dropped_rows.h"

namespace weir::streams {

// Larger than a topic's default limit, because a dead letter adds headers to a record and is not compressed.
inline constexpr size_t kDeadLetterTopicMessageBytes = size_t{16} << 20;

struct DeadLetterCause {
  enum class Stage : uint8_t {
    kDecode,  // VALUE_CONVERTER: the record cannot be read
    kWrite,   // TASK_PUT: the target of a sink cannot store the row
    kLate,    // LATE: the state that the record belongs to had closed
  };
  std::string_view object;  // the source or sink; the reader for which a record was late
  Stage stage = Stage::kDecode;
  std::string_view reason;
  std::string_view topic = {};                  // where the original record is; empty if unknown
  std::optional<RecordPosition> position = {};  // its position in that topic
  TimestampMs timestamp = kNoTimestamp;         // of a late record, whose event time it may be
};

struct DeadLetter {
  std::optional<std::string> key;
  std::optional<std::string> value;
  std::vector<std::pair<std::string, std::optional<std::string>>> headers;

  // The headers for client::OutRecord or record::BatchBuilder. They refer to this object.
  std::vector<record::Header> header_views() const;
};

// A reason may quote the record. Returns it as valid UTF-8 of about `bytes_max` bytes at most.
std::string printable_reason(std::string_view reason, size_t bytes_max);

// "NAME.dead".
std::string default_dead_letter_topic(std::string_view object);

void add_cause_headers(DeadLetter& letter, const DeadLetterCause& cause);
DeadLetter make_dead_letter(const record::Record& original, const DeadLetterCause& cause);
// For a row without an original record. See record_key() and record_value() in row_record.h.
DeadLetter make_dead_letter(std::optional<std::string> key, std::optional<std::string> value, const DeadLetterCause& cause);

// The stored form, for state tables: the key, the value, then the name and value of each header. Each is a big-endian 32-bit
// length, -1 for null, and the bytes.
std::string pack_dead_letter(const DeadLetter& letter);
std::string pack_record(const record::Record& original);
DeadLetter unpack_dead_letter(std::string_view packed);

}  // namespace weir::streams
