#include "weir/engine/query/pending_epoch.h"

#include <utility>

#include "weir/engine/map_steps.h"
#include "weir/streams/batch_bytes.h"

namespace weir::engine {
namespace {

constexpr size_t kDeletedRowsInput = 1;

}  // namespace

PendingEpoch::PendingEpoch(EpochChanges changes, const streams::PlanNode* maps)
    : maps_(maps),
      input_(std::move(changes.batches)),
      may_delete_(!input_.empty()),
      found_{changes.epoch, changes.time, {}},
      bytes_(sizeof(PendingEpoch) + batches_bytes(input_)) {}

void PendingEpoch::add_snapshot(const sql::AccessPlan& access, streams::ViewSnapshotPtr snapshot, bool is_deleted) {
  readings_.push_back(std::make_unique<ViewReading>(access));
  readings_.back()->add(access.relations.front().name, is_deleted ? kDeletedRowsInput : 0, std::move(snapshot));
  may_delete_ = may_delete_ || is_deleted;
}

Result<columnar::Batch> PendingEpoch::next_input() {
  if (next_ < input_.size()) {
    bytes_ -= streams::memory_bytes(input_[next_]);
    return std::move(input_[next_++]);
  }
  if (readings_.empty()) return columnar::Batch();
  WEIR_TRY(std::optional<ViewReading::Rows> next, readings_.back()->next());
  if (!next) {
    readings_.pop_back();
    return columnar::Batch();
  }
  if (next->input == kDeletedRowsInput) {
    next->rows.weights.resize(next->rows.rows, 1);
    for (int64_t& weight : next->rows.weights) weight = -weight;
  }
  return std::move(next->rows);
}

Result<void> PendingEpoch::step(const columnar::SchemaPtr& columns, std::vector<columnar::Batch>& rows) {
  WEIR_TRY(columnar::Batch batch, next_input());
  if (maps_ != nullptr) {
    WEIR_TRY(batch, apply_map_steps(*maps_, std::move(batch)));
  }
  if (batch.rows > 0) bytes_ += streams::memory_bytes(found_.batches.emplace_back(std::move(batch)));
  if (found_.batches.empty() || (may_delete_ && !is_done())) return {};
  for (columnar::Batch& some : change_rows(columns, found_)) rows.push_back(std::move(some));
  bytes_ -= batches_bytes(std::exchange(found_.batches, {}));
  return {};
}

}  // namespace weir::engine
