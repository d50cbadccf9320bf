// Encodes and decodes the frames of the epoch log. Performs no I/O.
//
// Format: docs/formats/epoch-log.md.
//
// Invariants:
// - A frame is read completely or not at all: it begins with its length and checksum.
// - A frame refers to sources, dataflows and tables by number. The last catalog before it defines the numbers.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/bytes.h"
#include "weir/base/error.h"
#include "weir/streams/frontier.h"
#include "weir/streams/state/slab_buffer.h"

namespace weir::streams {

inline constexpr uint8_t kEpochLogFormat = 2;
inline constexpr uint8_t kEpochLogFormatMin = 1;  // the oldest format that can be read
inline constexpr size_t kFrameHeaderBytes = 12;   // the length and the checksum of the body

// Defines the numbers that the following frames use.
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
  uint64_t epoch = 0;  // the last epoch before the catalog; 0: the log starts here, with empty tables
  std::vector<Source> sources;
  std::vector<DataflowState> dataflows;  // their tables are numbered consecutively from 0
};

struct StoredPosition {
  Position position;
  TimestampUs newest = kNoTime;  // the newest event time of the partition
  friend bool operator==(const StoredPosition&, const StoredPosition&) = default;
};

struct StoppedDataflow {
  size_t dataflow = 0;
  std::string reason;
};

struct EpochHeader {
  uint64_t epoch = 0;
  uint64_t durable = 0;  // the last durable epoch when the record was prepared
  TimestampUs now = 0;
  TimestampUs watermark = kNoTime;                  // the job's watermark; the default for `source_watermarks`
  std::vector<StoredPosition> positions;            // the positions that changed since the previous record
  std::vector<StoppedDataflow> stopped;             // all stopped dataflows, if that set has changed
  std::vector<TimestampUs> source_watermarks = {};  // indexed by source; empty in format 1
};

// The size of the frames that recovery reads.
struct CycleBytes {
  uint64_t previous = 0;
  uint64_t current = 0;

  void begin_cycle() { *this = {.previous = current}; }
};

// What a reader or the writer of a log knows after an epoch, apart from the rows.
struct LogProgress {
  LogCatalog catalog;
  EpochHeader head;   // with all positions and all stopped dataflows
  size_t images = 0;  // in the current cycle
  CycleBytes bytes = {};
  std::optional<LogCatalog> pending_catalog = {};  // of the next epoch
};

Bytes encode(const LogCatalog& catalog);

// Appends a row in the form that a record has between begin_table() and end_table(). `row` is nullopt for a deleted key.
void append_logged_row(SlabBuffer& rows, std::string_view key, std::optional<std::string_view> row);

// Encodes the record of an epoch incrementally: the header, the changed rows table by table, then images (snapshots) of key
// ranges.
class EpochWriter {
 public:
  explicit EpochWriter(const EpochHeader& head);
  // Encodes a part of the next record, which has no header.
  EpochWriter();

  void begin_table(size_t number) { out_.append_varint(number + 1); }
  void row(std::string_view key, std::optional<std::string_view> row) { append_logged_row(out_, key, row); }
  void rows(SlabBuffer rows) { out_.append(std::move(rows)); }
  void end_table() { out_.append_varint(0); }
  // Begins the image of one range: its rows in all tables, which replace the previous content of the range.
  void begin_image(size_t range);

  size_t size() const { return out_.size(); }
  SlabBuffer finish() &&;

 private:
  SlabBuffer out_;
};

// Receives the content of a frame, in order.
class FrameVisitor {
 public:
  virtual Result<void> catalog(LogCatalog catalog) = 0;
  virtual Result<void> epoch(EpochHeader head) = 0;
  // The rows that follow belong to the next epoch.
  virtual void part() {}
  virtual void row(size_t table, std::string_view key, std::optional<std::string_view> row) = 0;
  // The rows that follow are the complete content of this range.
  virtual void image(size_t range) = 0;

 protected:
  ~FrameVisitor() = default;
};

// The body of the frame at the start of `bytes`, or nullopt if the frame is truncated or invalid.
std::optional<ByteView> frame_body(ByteView bytes);
// Errors: kMalformedFile for a malformed body. Also propagates errors from the visitor.
Result<void> read_frame(ByteView body, FrameVisitor& visitor);
// Like read_frame(), in steps.
class FrameCursor {
 public:
  explicit FrameCursor(ByteView body) : rest_(body) {}
  // The first call passes the catalog or the epoch's header to `visitor`. Each call passes at most `rows_max` rows. Returns false
  // at the end of the frame.
  Result<bool> read(FrameVisitor& visitor, size_t rows_max);

 private:
  ByteView rest_;
  bool has_begun_ = false;
  uint32_t table_ = 0;  // 1-based; 0 between two tables
};
struct EpochNumbers {
  uint64_t epoch = 0;
  uint64_t durable = 0;
};
// parse_epoch_numbers() reads at most the first kEpochNumbersBytesMax bytes of a body. It returns nullopt if the frame is not an
// epoch record.
inline constexpr size_t kEpochNumbersBytesMax = 21;
std::optional<EpochNumbers> parse_epoch_numbers(ByteView body);
// A part counts only if an epoch's record follows it before any catalog.
bool is_part_frame(ByteView body);
// `body` is that of a catalog frame. Errors: kMalformedFile; kUnsupportedFeature for the format of another release.
Result<LogCatalog> parse_log_catalog(ByteView body);
// Returns LogCatalog::epoch for a catalog frame, and nullopt for any other frame.
std::optional<uint64_t> parse_catalog_epoch(ByteView body);

}  // namespace weir::streams
