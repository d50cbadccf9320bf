#include "weir/pgwire/transaction_state.h"

#include <fmt/format.h>

#include "weir/base/sql_state.h"

namespace weir::pgwire {

TransactionState::TransactionState(Settings settings)
    : current_{std::make_shared<const Settings>(std::move(settings))}, initial_snapshot_(current_) {}

Result<std::string> TransactionState::set(std::string_view name, std::optional<std::string_view> value, Settings::Scope scope) {
  auto next = std::make_shared<Settings>(*current_.settings);
  WEIR_TRY(std::string warning, next->set(name, value, scope));
  const bool becomes_writable = status_ != TransactionStatus::kNone && current_.settings->is_read_only() && !next->is_read_only();
  if (becomes_writable && (has_queried_ || !savepoints_.empty()))
    return fail(SqlState::kActiveSqlTransaction, "transaction read-write mode must be set before any query");
  current_.settings = std::move(next);
  return warning;
}

void TransactionState::reset_all() {
  auto next = std::make_shared<Settings>(*current_.settings);
  next->reset_all();
  current_.settings = std::move(next);
}

void TransactionState::record_error() {
  if (status_ == TransactionStatus::kNone)
    (void)end(false);
  else
    status_ = TransactionStatus::kFailed;
}

void TransactionState::begin() {
  auto next = std::make_shared<Settings>(*current_.settings);
  next->begin_transaction();
  current_.settings = std::move(next);
  status_ = TransactionStatus::kOpen;
}

std::string TransactionState::restore(const Snapshot& snapshot) {
  const uint64_t kept = current_.changes - snapshot.changes;
  current_ = snapshot;
  if (kept == 0) return "";
  return fmt::format("a rollback does not undo changes: {} {} already taken effect", kept,
                     kept == 1 ? "statement has" : "statements have");
}

std::string TransactionState::end(bool commits) {
  std::string warning = commits && status_ != TransactionStatus::kFailed ? "" : restore(initial_snapshot_);
  if (current_.settings != initial_snapshot_.settings) {
    auto next = std::make_shared<Settings>(*current_.settings);
    next->end_transaction();
    current_.settings = std::move(next);
  }
  initial_snapshot_ = current_;
  status_ = TransactionStatus::kNone;
  savepoints_.clear();
  has_queried_ = false;
  return warning;
}

Result<void> TransactionState::create_savepoint(std::string name, FairMemory::Reservation memory) {
  if (savepoints_.size() >= kSavepointsMax)
    return fail(SqlState::kProgramLimitExceeded, fmt::format("a transaction can have at most {} savepoints", kSavepointsMax));
  const bool shares_settings = !savepoints_.empty() && savepoints_.back().snapshot.settings == current_.settings;
  WEIR_CHECK(
      reserve_session_memory(memory, sizeof(Savepoint) + name.size() + (shares_settings ? 0 : current_.settings->bytes())));
  savepoints_.push_back({std::move(name), current_, std::move(memory)});
  return {};
}

Result<size_t> TransactionState::find_savepoint(std::string_view name) const {
  for (size_t place = savepoints_.size(); place > 0; --place) {
    if (savepoints_[place - 1].name == name) return place - 1;
  }
  return fail(SqlState::kInvalidSavepointSpecification, fmt::format("savepoint \"{}\" does not exist", name));
}

Result<void> TransactionState::release_savepoint(std::string_view name) {
  WEIR_TRY(const size_t place, find_savepoint(name));
  savepoints_.resize(place);
  return {};
}

Result<std::string> TransactionState::roll_back_to(std::string_view name) {
  WEIR_TRY(const size_t place, find_savepoint(name));
  savepoints_.resize(place + 1);
  status_ = TransactionStatus::kOpen;
  return restore(savepoints_.back().snapshot);
}

}  // namespace weir::pgwire
