#include "weir/streams/state/spill.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "weir/base/assert.h"
#include "weir/base/sql_state.h"
#include "weir/runtime/temporary_file.h"
#include "weir/streams/state/order_builder.h"
#include "weir/streams/state/spill_file.h"
#include "weir/streams/state/spilled_rows.h"
#include "weir/streams/state/table_rows.h"
#include "weir/streams/state/table_versions.h"
#include "weir/streams/step_limit.h"

namespace weir::streams {
namespace {

constexpr std::string_view kUnreadableSpillPrefix = "spilled state is unreadable: ";

RunRow run_row_of(const RunKey& at, const Entry* entry) {
  return {at, entry->is_erased ? std::nullopt : std::optional(entry->row())};
}

}  // namespace

// Writes the entries of one table as new runs, frees them, and merges runs. The table changes only when a run is complete.
class Spiller::TableSpill {
 public:
  TableSpill(Table& table, std::shared_ptr<SpillSpace> space) : table_(table), rows_(table.rows()), space_(std::move(space)) {}

  // Returns false when all is done.
  Result<bool> step() {
    if (table_.changes() > 0) return false;
    for (work_bytes_ = 0; stage_ != Stage::kDone && has_step_budget();) WEIR_CHECK(work());
    return stage_ != Stage::kDone;
  }

 private:
  enum class Stage : uint8_t { kBegin, kWriteByHash, kWriteByKey, kWriteForReaders, kChooseMerge, kMerge, kDone };

  bool has_step_budget() const { return work_bytes_ < kSpillStepBytes; }

  Result<void> work() {
    switch (stage_) {
      case Stage::kBegin: begin(); break;
      case Stage::kWriteByHash: return next_range_ < kRanges ? write_range() : end_by_hash();
      case Stage::kWriteByKey: return write_by_key();
      case Stage::kWriteForReaders: write_for_readers(); break;
      case Stage::kChooseMerge: choose_merge(); break;
      case Stage::kMerge: return merge();
      case Stage::kDone: break;
    }
    return {};
  }

  void count(const RunRow& row) { work_bytes_ += spill_work_bytes(row); }
  Result<void> write(Run& run, const RunRow& row) {
    count(row);
    return run.add(row);
  }

  void begin() {
    if (order_builder_.step()) {
      work_bytes_ += kSpillStepBytes;
      return;
    }
    if (rows_.index().size() == 0 || table_.size() == 0) {
      rows_.evict();
      stage_ = Stage::kDone;
      return;
    }
    by_hash_ = std::make_unique<Run>(RunOrder::kByHash, space_, rows_.index().size());
    stage_ = Stage::kWriteByHash;
  }

  Result<void> write_range() {
    sorted_.clear();
    rows_.index().each(next_range_++, [&](Entry* entry) {
      sorted_.push_back(run_row_of(RunKey::of(RunOrder::kByHash, entry->key()), entry));
      if (entry->is_erased && rows_.is_sorted()) tombstones_.push_back(entry);
      return true;
    });
    sort_run_rows(sorted_);
    for (const RunRow& row : sorted_) WEIR_CHECK(write(*by_hash_, row));
    return {};
  }

  Result<void> end_by_hash() {
    WEIR_CHECK(by_hash_->finish());
    if (!rows_.is_sorted()) {
      begin_for_readers();
      return {};
    }
    sort_by_key(tombstones_);
    next_entry_ = rows_.order().first_from({});
    by_key_ = std::make_unique<Run>(RunOrder::kByKey, space_, 0);
    stage_ = Stage::kWriteByKey;
    return {};
  }

  Result<void> write_by_key() {
    while (has_step_budget()) {
      const Entry* entry = next_entry_.entry();
      if (next_tombstone_ < tombstones_.size() && (entry == nullptr || tombstones_[next_tombstone_]->key() < entry->key())) {
        entry = tombstones_[next_tombstone_++];
      } else if (entry != nullptr) {
        next_entry_.next();
      } else {
        WEIR_CHECK(by_key_->finish());
        install();
        break;
      }
      WEIR_CHECK(write(*by_key_, run_row_of(RunKey::of(RunOrder::kByKey, entry->key()), entry)));
    }
    return {};
  }

  // The readers of a hashed table may need a run by key. The spill succeeds without it.
  void begin_for_readers() {
    if (rows_.versions() != nullptr) by_key_ = rows_.versions()->make_key_run();
    if (by_key_ == nullptr) return install();
    version_ = rows_.versions()->current();
    next_shared_.seek(rows_.versions()->tree().root(), "");
    stage_ = Stage::kWriteForReaders;
  }

  void write_for_readers() {
    const Entry* const entry = next_shared_.next();
    const Result<void> written =
        entry != nullptr ? write(*by_key_, run_row_of(RunKey::of(RunOrder::kByKey, entry->key()), entry)) : by_key_->finish();
    if (written && entry != nullptr) return;
    version_.reset();
    if (!written) by_key_.reset();
    rows_.versions()->on_spilled(std::move(by_key_));
    install();
  }

  void install() {
    SpilledRows& spilled = rows_.spilled();
    spilled.replace(RunOrder::kByHash, spilled.runs(RunOrder::kByHash).size(), std::move(by_hash_));
    if (rows_.is_sorted()) {
      spilled.on_spilling(rows_.order());
      spilled.replace(RunOrder::kByKey, spilled.runs(RunOrder::kByKey).size(), std::move(by_key_));
    }
    rows_.evict();
    stage_ = Stage::kChooseMerge;
  }

  void choose_merge() {
    stage_ = Stage::kDone;
    for (const RunOrder order : {RunOrder::kByHash, RunOrder::kByKey}) {
      const SpilledRows::Runs& runs = rows_.spilled().runs(order);
      merge_from_ = first_run_to_merge(runs, rows_, space_->room());
      if (merge_from_ == runs.size()) continue;
      const auto inputs = std::span(runs).subspan(merge_from_);
      size_t rows = 0;
      size_t tombstones = 0;
      for (const std::shared_ptr<Run>& run : inputs) {
        rows += run->rows();
        tombstones += keeps_tombstones() ? run->tombstones() : 0;
      }
      merge_order_ = order;
      merged_ = std::make_unique<Run>(order, space_, std::min(rows, table_.size() + tombstones));
      merge_input_ = std::make_unique<RunCursor>(inputs, ScanDirection::kAscending, RunKey());
      stage_ = Stage::kMerge;
      return;
    }
  }

  bool keeps_tombstones() const { return merge_from_ > 0; }

  Result<void> merge() {
    for (; merge_input_->row() != nullptr; merge_input_->advance()) {
      if (!has_step_budget()) return {};
      const RunRow& row = *merge_input_->row();
      count(row);
      if (row.row || keeps_tombstones()) WEIR_CHECK(merged_->add(row));
    }
    WEIR_CHECK(merged_->finish());
    WEIR_ASSERT(keeps_tombstones() || merged_->rows() == table_.size(), table_.name(), merged_->rows(), table_.size());
    merge_input_.reset();
    rows_.spilled().replace(merge_order_, merge_from_, std::move(merged_));
    stage_ = Stage::kChooseMerge;
    return {};
  }

  Table& table_;
  TableRows& rows_;
  std::shared_ptr<SpillSpace> space_;
  Stage stage_ = Stage::kBegin;
  size_t work_bytes_ = 0;  // in this step
  OrderBuilder order_builder_{rows_};

  std::unique_ptr<Run> by_hash_;
  size_t next_range_ = 0;
  std::vector<RunRow> sorted_;

  std::unique_ptr<Run> by_key_;
  KeyOrder::Cursor next_entry_;
  std::vector<Entry*> tombstones_;
  size_t next_tombstone_ = 0;
  std::shared_ptr<const TableVersion> version_;  // keeps the tree of next_shared_
  EntryTree::Cursor next_shared_;

  std::unique_ptr<Run> merged_;
  std::unique_ptr<RunCursor> merge_input_;
  RunOrder merge_order_ = RunOrder::kByHash;
  size_t merge_from_ = 0;
};

Spiller::Spiller(SpillOptions options) : space_(std::make_shared<SpillSpace>(options)) {}
Spiller::~Spiller() = default;

void Spiller::add(Table& table) { queue_.push_back(std::make_unique<TableSpill>(table, space_)); }
void Spiller::cancel() { queue_.clear(); }
void Spiller::set_limited(bool is_limited) { space_->is_limited = is_limited; }
const SpillOptions& Spiller::options() const { return space_->options; }

void Spiller::adopt_space(std::shared_ptr<SpillSpace> space) {
  space->options = options();
  space_ = std::move(space);
}

Result<void> Spiller::step() {
  WEIR_ASSERT(is_busy());
  Result<bool> has_more = false;
  if (const Result<void> read = catch_spill_failure([&] { has_more = queue_.front()->step(); }); !read)
    has_more = fail(read.error());
  if (!has_more) {
    cancel();
    return fail(has_more.error());
  }
  if (!*has_more) queue_.erase(queue_.begin());
  return {};
}

size_t spillable_bytes(const Table& table) {
  return table.size() == 1 && table.spilled_bytes() == 0 ? 0 : table.rows().evictable_bytes();
}

Result<void> catch_spill_failure(FunctionRef<void()> call) {
  try {
    call();
  } catch (const SpillFailure& failure) {
    return fail(ErrorCode::kDiskError, std::string(kUnreadableSpillPrefix) + failure.what());
  } catch (const StepLimitExceeded& limit) {
    return fail(SqlState::kProgramLimitExceeded, std::string(limit.what()));
  }
  return {};
}

void rethrow_spill_failure(const Error& failure) {
  WEIR_ASSERT(failure.message().starts_with(kUnreadableSpillPrefix), failure.message());
  throw SpillFailure(std::string(failure.message().substr(kUnreadableSpillPrefix.size())));
}

void spill_to_memory(std::span<Table* const> tables) {
  Spiller spiller({.create_file = [] { return runtime::create_memory_temporary_file(); }, .bytes_max = UINT64_MAX});
  for (Table* const table : tables) {
    table->take_changes([](std::string_view, std::optional<std::string_view>) {});
    spiller.add(*table);
  }
  while (spiller.is_busy()) {
    const Result<void> done = spiller.step();
    WEIR_ASSERT(done, done.error().message());
  }
}

}  // namespace weir::streams
