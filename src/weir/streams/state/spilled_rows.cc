#include "weir/streams/state/spilled_rows.h"

#include <algorithm>
#include <utility>

#include "weir/streams/state/table_rows.h"

namespace weir::streams {
namespace {

// A run is merged with the newer runs once they have about three times its rows, so four runs of one size become one.
constexpr size_t kMergeRatioPercent = 250;
// All runs are merged once they have this many rows for each row of the table. The others are superseded, or are tombstones.
constexpr size_t kSpilledRowsPerRowMax = 2;
constexpr size_t kSpilledGapsMax = 64;
// A scan looks for a known gap each time that it has skipped this many rows, and records a gap of at least this length.
constexpr size_t kSpilledGapRowsMin = 16;

}  // namespace

// One ordered scan of the rows in memory and on disk.
class SpilledRows::Merge {
 public:
  Merge(SpilledRows& rows, std::string_view start, const OrderedScan& scan)
      : rows_(rows),
        scan_(scan),
        is_ascending_(scan.direction == ScanDirection::kAscending),
        memory_(is_ascending_ ? scan.order.first_from(start) : scan.order.last_before(start)),
        disk_(seek(start)) {}

  void run() {
    while (step()) {
    }
    end_gap();
  }

 private:
  RunCursor seek(std::string_view key) const { return {rows_.by_key_, scan_.direction, RunKey::of(RunOrder::kByKey, key)}; }

  // Returns false at the end of the scan.
  bool step() {
    const Entry* const entry = memory_.entry();
    const RunRow* const spilled = disk_.row();
    if (entry != nullptr &&
        (spilled == nullptr || (is_ascending_ ? entry->key() <= spilled->at.key : entry->key() >= spilled->at.key))) {
      if (!scan_.visit_in_memory(entry->key(), entry->row())) return false;
      is_ascending_ ? memory_.next() : memory_.previous();
      return true;
    }
    if (spilled == nullptr) return false;
    const std::string_view key = spilled->at.key;
    if (!spilled->row || scan_.index.find(key, hash_of_key(key)) != nullptr) {
      skip(key);
      return true;
    }
    end_gap();
    if (!scan_.visit_spilled(key, *spilled->row)) return false;
    disk_.advance();
    return true;
  }

  void skip(std::string_view key) {
    if (skipped_ == 0) first_skipped_ = key;
    if (++skipped_ >= kSpilledGapRowsMin) last_skipped_ = key;
    if (skipped_ % kSpilledGapRowsMin == 0) {
      const auto known = std::ranges::find_if(rows_.gaps_, [&](const Gap& gap) { return gap.low <= key && key <= gap.high; });
      if (known != rows_.gaps_.end()) {
        disk_ = is_ascending_ ? seek(known->high + '\0') : seek(known->low);
        return;
      }
    }
    disk_.advance();
  }

  void end_gap() {
    const size_t skipped = std::exchange(skipped_, 0);
    if (skipped < kSpilledGapRowsMin) return;
    if (!is_ascending_) first_skipped_.swap(last_skipped_);
    rows_.add_gap({first_skipped_, last_skipped_, skipped});
  }

  SpilledRows& rows_;
  const OrderedScan& scan_;
  bool is_ascending_;
  KeyOrder::Cursor memory_;
  RunCursor disk_;
  size_t skipped_ = 0;  // since the last spilled row that was visited
  std::string first_skipped_;
  std::string last_skipped_;
};

void SpilledRows::scan(std::string_view start, const OrderedScan& scan) { Merge(*this, start, scan).run(); }

void SpilledRows::add_gap(Gap gap) {
  const Gap added = gap;
  std::erase_if(gaps_, [&](const Gap& known) {
    if (known.high < added.low || added.high < known.low) return false;
    gap.low = std::min(gap.low, known.low);
    gap.high = std::max(gap.high, known.high);
    gap.rows += known.rows;
    return true;
  });
  if (gaps_.size() == kSpilledGapsMax) gaps_.erase(std::ranges::min_element(gaps_, {}, &Gap::rows));
  gaps_.push_back(std::move(gap));
}

void SpilledRows::on_spilling(const KeyOrder& memory) {
  std::erase_if(gaps_, [&](const Gap& gap) {
    const Entry* const entry = memory.first_from(gap.low).entry();
    return entry != nullptr && entry->key() <= gap.high;
  });
}

void SpilledRows::replace(RunOrder order, size_t from, std::unique_ptr<Run> run) {
  replace_runs(order == RunOrder::kByHash ? by_hash_ : by_key_, from, std::move(run));
  file_bytes_ = 0;
  memory_bytes_ = 0;
  for (const Runs* const all : {&by_hash_, &by_key_}) {
    for (const std::shared_ptr<Run>& one : *all) {
      file_bytes_ += one->file_bytes();
      memory_bytes_ += one->memory_bytes();
    }
  }
}

bool SpilledRows::find(std::string_view key, uint64_t hash, std::string& row) const {
  return find_in_runs(by_hash_, {hash, key}, RunAccess::kCached, row);
}

bool find_in_runs(const SpilledRows::Runs& by_hash, const RunKey& at, RunAccess access, std::string& row) {
  for (size_t i = by_hash.size(); i > 0; --i) {
    const Run& run = *by_hash[i - 1];
    if (!run.filter().may_contain(at.number)) continue;
    const size_t blocks = run.blocks_up_to(at, access);
    if (blocks == 0) continue;
    const std::shared_ptr<const Run::Block> block = run.read(blocks - 1, access);
    const size_t index = block->lower_bound(at);
    if (index == block->rows) continue;
    const RunRow found = block->row(index);
    if (found.at != at) continue;
    if (found.row) row = *found.row;
    return found.row.has_value();
  }
  return false;
}

void SpilledRows::prefetch(uint64_t hash) const {
  for (const std::shared_ptr<Run>& run : by_hash_) run->filter().prefetch(hash);
}

bool SpilledRows::scan_range(size_t range, const HashIndex& memory, Table::Visit visit) const {
  RunCursor cursor(by_hash_, ScanDirection::kAscending, RunKey{first_hash_of(range), {}});
  for (; cursor.row() != nullptr && range_of_hash(cursor.row()->at.number) == range; cursor.advance()) {
    const auto& [at, row] = *cursor.row();
    if (row && memory.find(at.key, at.number) == nullptr && !visit(at.key, *row)) return false;
  }
  return true;
}

void replace_runs(SpilledRows::Runs& runs, size_t from, std::unique_ptr<Run> run) {
  for (; runs.size() > from; runs.pop_back()) runs.back()->file().mark_obsolete();
  if (run != nullptr && run->rows() > 0) runs.push_back(std::move(run));
}

size_t first_run_to_merge(const SpilledRows::Runs& runs, const TableRows& table, uint64_t room) {
  size_t first = runs.size();
  size_t rows = 0;
  uint64_t bytes = 0;
  for (size_t i = runs.size(); i > 0; --i) {
    bytes += runs[i - 1]->file_bytes();
    if (runs[i - 1]->rows() * kMergeRatioPercent <= rows * 100 && bytes <= room) first = i - 1;
    rows += runs[i - 1]->rows();
  }
  return rows > table.size() * kSpilledRowsPerRowMax && table.data_bytes() <= room ? 0 : first;
}

}  // namespace weir::streams
