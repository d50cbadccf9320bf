// Frames of the epoch log: what lies in them, to and from bytes. Pure.
//
// Format   docs/formats/epoch-log.md
// Holds    - a frame is read whole or not at all: length and checksum come first
//          - what a frame says of tables is in numbers, which the last catalogue before it explains
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/bytes.h"
#include "weir/base/error.h"
#include "weir/base/writer.h"
#include "weir/streams/frontier.h"

namespace weir::streams {

inline constexpr uint8_t kEpochLogFormat = 2;
inline constexpr uint8_t kEpochLogFormatMin = 1;  // the oldest that is read
inline constexpr size_t kFrameHeadBytes = 12;     // length of the body, its checksum

// What the numbers in the frames behind it stand for.
struct LogCatalog {
  struct Source {
    std::string name;
    std::string topic;
  };
  struct DataflowState {
    std::string name;
    std::string plan_text;
    std::vector<std::string> tables;
  };
  uint64_t epoch = 0;  // the last one before it; 0: everything begins here, with empty tables
  std::vector<Source> sources;
  std::vector<DataflowState> dataflows;  // their tables are numbered through, from 0
};

struct StoredPosition {
  Position position;
  TimestampUs newest = kNoTime;  // event time of its partition
  friend bool operator==(const StoredPosition&, const StoredPosition&) = default;
};

struct StoppedDataflow {
  size_t dataflow = 0;
  std::string reason;
};

struct EpochHead {
  uint64_t epoch = 0;
  uint64_t durable = 0;  // everything up to this epoch was on disk when the record was made
  TimestampUs now = 0;
  TimestampUs watermark = kNoTime;                  // of the job, and of each source that has no entry in `source_watermarks`
  std::vector<StoredPosition> positions;            // that changed since the record before
  std::vector<StoppedDataflow> stopped;             // with this epoch
  std::vector<TimestampUs> source_watermarks = {};  // by source; format 1 has none
};

Bytes encode(const LogCatalog& catalog);

// An epoch's record, piece by piece: the head, changed rows table by table, then images of key ranges.
class EpochWriter {
 public:
  explicit EpochWriter(const EpochHead& head);

  void begin_table(size_t number) { out_.unsigned_varint(static_cast<uint32_t>(number + 1)); }
  // None: the key is gone.
  void row(std::string_view key, std::optional<std::string_view> row);
  void end_table() { out_.unsigned_varint(0); }
  // The rows of one range, in all tables that have some: they replace what was there.
  void begin_image(size_t range);

  size_t size() const { return out_.size(); }
  Bytes finish() &&;

 private:
  Writer out_;
};

// Takes what a frame holds, in its order.
class FrameVisitor {
 public:
  virtual Result<void> catalog(LogCatalog catalog) = 0;
  virtual Result<void> epoch(EpochHead head) = 0;
  virtual void row(size_t table, std::string_view key, std::optional<std::string_view> row) = 0;
  // The rows that follow are all that this range has.
  virtual void image(size_t range) = 0;

 protected:
  ~FrameVisitor() = default;
};

// Of the frame at the beginning of `bytes`; none when it is cut off, or no frame.
std::optional<ByteView> frame_body(ByteView bytes);
// Errors: those of the visitor; kMalformedFile for a body that no EpochWriter made.
Result<void> read_frame(ByteView body, FrameVisitor& visitor);
struct EpochNumbers {
  uint64_t epoch = 0;
  uint64_t durable = 0;
};
// With what the body of an epoch begins: its first kNumbersBytesMax bytes are enough. None for anything else.
inline constexpr size_t kNumbersBytesMax = 21;
std::optional<EpochNumbers> numbers_of(ByteView body);
// The epoch before a catalogue; none for anything else.
std::optional<uint64_t> epoch_before(ByteView body);

}  // namespace weir::streams
