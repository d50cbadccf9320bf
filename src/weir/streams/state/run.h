// A run: an immutable, sorted file of spilled rows and tombstones, with its sparse index and its filter in memory. Private to
// streams/state.
//
// Format: blocks of at least kBlockBytes. Only the release that wrote it reads it, so it may change freely. Integers are
// big-endian.
//   block = row+ offset:uint16+ count:uint16 crc:uint32
//   row   = key_size:varint (row_size+1:varint | 00) key row        ; 00: a tombstone
//
// The index takes a bounded amount of memory for each block, however long the keys are.
//
// Errors: reads throw SpillFailure.
#pragma once

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/streams/state/bloom_filter.h"
#include "weir/streams/state/spill_file.h"

namespace weir::streams {

enum class RunOrder : uint8_t { kByHash, kByKey };
// Only the thread of the table may use the cache of blocks.
enum class RunAccess : uint8_t { kCached, kShared };

// The place of a key in a run.
struct RunKey {
  uint64_t number = 0;  // the hash of the key, or its first eight bytes
  std::string_view key;

  static RunKey of(RunOrder order, std::string_view key);
  friend std::strong_ordering operator<=>(const RunKey&, const RunKey&) = default;
};

struct RunRow {
  RunKey at;
  std::optional<std::string_view> row;  // nullopt for a tombstone
};

void sort_run_rows(std::vector<RunRow>& rows);

// A step of writing runs ends when the work of its rows reaches kSpillStepBytes.
inline constexpr size_t kSpillStepBytes = size_t{1} << 20;
inline size_t spill_work_bytes(const RunRow& row) {
  constexpr size_t kRowCostBytes = 128;
  return kRowCostBytes + row.at.key.size() + row.row.value_or("").size();
}

class Run {
 public:
  static constexpr size_t kBlockBytes = 2048;

  // One block in memory.
  struct Block {
    size_t number = SIZE_MAX;
    RunOrder order = RunOrder::kByHash;
    size_t rows = 0;
    Bytes bytes;

    RunRow row(size_t index) const;
    // The number of rows below `at`.
    size_t lower_bound(const RunKey& at) const;
  };

  // The filter is sized for `rows_max` rows.
  Run(RunOrder order, std::shared_ptr<SpillSpace> space, size_t rows_max);

  // A run is written once: add() for each row in ascending order, then finish(). Errors: those of SpillFile::append().
  Result<void> add(const RunRow& row);
  Result<void> finish();

  size_t blocks() const { return index_.size(); }
  // The number of blocks that begin at or below `at`. It reads blocks only if the index has too little of their first keys.
  size_t blocks_up_to(const RunKey& at, RunAccess access) const;
  std::shared_ptr<const Block> read(size_t block, RunAccess access) const;
  // Only a run by hash has keys in its filter.
  const BloomFilter& filter() const { return filter_; }

  size_t rows() const { return rows_; }
  size_t tombstones() const { return tombstones_; }
  SpillFile& file() { return file_; }
  uint64_t file_bytes() const { return file_.size(); }
  size_t memory_bytes() const;
  // All that spill_cache.h must store of a finished run, apart from its file.
  void visit_fields(auto& visit) {
    file_.visit_fields(visit);
    filter_.visit_fields(visit);
    visit(index_);
    visit(first_key_);
    visit(separators_);
    visit(rows_);
    visit(tombstones_);
  }

 private:
  static constexpr size_t kCachedBlocks = 2;
  // A block has the rows from its separator, a RunKey, up to that of the next block. The key of the separator is a prefix of
  // first_key_, followed by a part of separators_.
  struct BlockStart {
    uint64_t number;
    uint64_t position;
    uint64_t separator_end : 47;  // in separators_
    uint64_t shared_bytes : 16;   // of first_key_
    uint64_t is_truncated : 1;    // the separator is longer than those two parts
  };
  struct Unwritten {
    std::string bytes;  // complete blocks, then the rows of the open block
    size_t block_begin = 0;
    std::vector<uint16_t> offsets;
    uint64_t last_number = 0;  // the last key of the previous block
    std::string last_key;
  };
  void begin_block(const RunKey& at);
  bool begins_at_or_below(const BlockStart& start, const RunKey& at, RunAccess access) const;
  void end_block();
  Result<void> write_blocks();

  RunOrder order_;
  SpillFile file_;
  BloomFilter filter_;
  std::vector<BlockStart> index_;
  std::string first_key_;  // its beginning, in a run by key
  std::string separators_;
  size_t rows_ = 0;
  size_t tombstones_ = 0;
  std::unique_ptr<Unwritten> unwritten_;  // null after finish()
  mutable std::array<std::shared_ptr<Block>, kCachedBlocks> cache_;
};

}  // namespace weir::streams
