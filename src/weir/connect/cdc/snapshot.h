// The rule that merges a snapshot into the stream of changes. Pure.
//
// A table is read in chunks, each in a transaction of its own and followed by a marker: a message in the WAL, or the end of the
// binary log. When the stream reaches the marker, the chunk's rows are written, except for keys that a received transaction has
// changed which the chunk did not see. A transaction can be in the WAL long before it is visible, while it waits for a
// synchronous standby, so WAL order alone is not enough.
//
// Invariants: a chunk is read only after all transactions that may have been received before restart() are visible.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/connect/cdc/events.h"

namespace weir::connect::cdc {

// The transactions that a query sees, as in pg_current_snapshot(). A MySQL source numbers those that it receives.
struct Visibility {
  static std::optional<Visibility> parse(std::string_view text);
  // Whether a committed transaction is visible. The stream has only the low 32 bits of its ID.
  bool sees(uint32_t xid) const;

  uint64_t xmin = 0;
  uint64_t xmax = 0;
  std::vector<uint64_t> in_progress;  // ascending
};

struct ChunkRequest {
  size_t table = 0;
  std::string marker = {};
  size_t rows_max = 0;
  size_t bytes_max = 0;
};

struct Chunk {
  static constexpr size_t kEnvelopeBytes = 200;
  struct Row {
    std::string key;  // as JSON
    std::string json;
    // The approximate size of its record.
    size_t bytes() const { return key.size() + json.size() + kEnvelopeBytes; }
  };
  size_t table = 0;
  std::string marker;
  Visibility visibility;
  std::vector<Row> rows;
  std::vector<std::string> last_key;  // in text format; for a table without a key, the number of rows so far
  bool is_last = false;
};

// Collects the rows of a query until they reach a size.
class ChunkBuilder {
 public:
  ChunkBuilder(const RowFormat& format, size_t bytes_max) : format_(format), bytes_left_(bytes_max) {
    chunk.last_key.resize(format.key.size());
  }
  // Call it for each row, and add() unless it returns false.
  bool admits_row();
  void add(const Tuple& row);
  Chunk finish(const ChunkRequest& request);

  Chunk chunk;  // the caller sets last_key

 private:
  const RowFormat& format_;
  size_t bytes_left_;
  bool has_dropped_rows_ = false;
  std::string json_;
};

class SnapshotMerge {
 public:
  static constexpr size_t kChangedKeyBytesMax = 32 << 20;

  // Discards the chunk and the changed keys. The horizon must be set again.
  void restart();

  bool has_horizon() const { return horizon_.has_value(); }
  // `xid` was assigned after the last restart().
  void set_horizon(uint64_t xid) { horizon_ = xid; }
  // Whether every chunk that is read from now on sees this received transaction.
  bool precedes_horizon(uint32_t xid) const {
    return !horizon_ || static_cast<int32_t>(static_cast<uint32_t>(*horizon_) - xid) > 0;
  }
  // Forgets the changes that `visibility` sees, because every later chunk sees them too.
  void observe(const Visibility& visibility);
  bool may_read_chunk() const { return horizon_ && latest_ && latest_->xmin > *horizon_; }

  // Records a change to a table that is being read. Restarts if the keys exceed kChangedKeyBytesMax.
  void on_change(uint32_t xid, size_t table, std::string_view key);

  // Whether a transaction that has changed the table is not known to be visible.
  bool has_invisible_changes(size_t table) const;

  bool has_chunk() const { return chunk_.has_value(); }
  void set_chunk(Chunk chunk);
  // If this is the chunk's marker, returns the chunk without its outdated rows.
  std::optional<Chunk> on_marker(std::string_view marker);

 private:
  struct ChangedKey {
    uint32_t xid;
    size_t table;
    std::string key;
  };

  std::optional<uint64_t> horizon_;
  std::optional<Visibility> latest_;
  std::vector<ChangedKey> changed_;  // by transactions that latest_ does not see
  size_t changed_bytes_ = 0;
  std::optional<Chunk> chunk_;
};

}  // namespace weir::connect::cdc
