#include "arrivals_database.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/connect/cdc/events.h"
#include "weir/runtime/wait_queue.h"

namespace weir::sim::arrivals {

using runtime::Task;

namespace {

constexpr int64_t kAccounts = 12;
constexpr Duration kDatabasePoll = 50ms;

}  // namespace

// A position is the number of entries that have been read.
class Database::Connector final : public connect::SourceConnector {
 public:
  Connector(Database& database, runtime::Executor& executor) : database_(database), executor_(executor) {}

  Task<Result<std::vector<connect::SourceTable>>> describe(std::string, rpc::Patience) override {
    const columnar::Type type{columnar::TypeKind::kBigint};
    std::vector<connect::SourceTable> tables;
    for (const std::string_view name : kTables)
      tables.push_back({std::string(name), fmt::format("books.{}", name), {{"id", type}, {"n", type}, {"txn", type}}, {0}});
    co_return tables;
  }

  Task<Result<void>> open(connect::SourceStart start, rpc::Patience) override {
    next_ = start.position.empty() ? 0 : std::stoull(start.position);
    tables_ = std::move(start.tables);
    co_return Result<void>();
  }

  Task<Result<connect::SourceBatch>> next(size_t, rpc::Patience patience) override {
    while (next_ == database_.released_ && executor_.now() < patience.deadline.when)
      WEIR_CO_CHECK(co_await runtime::sleep_until(executor_, executor_.now() + kDatabasePoll, patience.stop));
    connect::SourceBatch batch;
    for (; next_ < database_.released_; ++next_) add(batch, database_.log_[next_]);
    batch.position = std::to_string(next_);
    const bool is_boundary = next_ == 0 || database_.log_[next_ - 1].commit >= 0;
    if (!is_boundary) database_.trial_.world.reached("arrivals: a batch ended inside a database transaction");
    if (is_boundary || is_planted("cut_inside_transaction")) add_cut(batch);
    co_return batch;
  }

  void acknowledge(std::string_view) override {
    if (state() == State::kComplete)
      database_.captured_commit_ = std::max(database_.captured_commit_, database_.log_[next_ - 1].commit);
  }
  void update_status(connect::Status& status) override {
    status.state = state() == State::kComplete ? connect::State::kRunning : connect::State::kSnapshotting;
  }
  void request_snapshot(size_t) override {}
  Task<Result<void>> drop(rpc::Patience) override { co_return Result<void>(); }
  Task<void> close() override { co_return; }

 private:
  State state() const { return next_ == 0 ? State::kLacksRows : database_.log_[next_ - 1].state; }
  bool is_planted(std::string_view bug) const { return database_.trial_.planted == bug; }

  void add(connect::SourceBatch& batch, const Entry& entry) const {
    const auto table = std::ranges::find(tables_, kTables[entry.table], &connect::SourceTable::name);
    const std::string key = fmt::format(R"({{"id":{}}})", entry.id);
    std::string after = "null";
    if (entry.account) {
      const int64_t amount = entry.table == 0 ? entry.account->amount : -entry.account->amount;
      after = fmt::format(R"({{"id":{},"n":{},"txn":{}}})", entry.id, amount, entry.account->commit);
    }
    const connect::cdc::Event event{
        .table = static_cast<size_t>(table - tables_.begin()),
        .operation = entry.account ? connect::cdc::Operation::kUpdate : connect::cdc::Operation::kDelete,
        .key = key,
        .before = entry.account ? "null" : std::string_view(key),
        .after = after};
    connect::cdc::append_event(batch, event, R"(,"source":{"connector":"weir")", {});
  }

  void add_cut(connect::SourceBatch& batch) const {
    const State reported = is_planted("cut_inside_snapshot") ? State::kComplete : state();
    connect::TableCompleteness table{.has_all_rows = reported != State::kLacksRows};
    for (const connect::SourceTable::Column& column : tables_.front().columns) {
      if (reported != State::kLacksAmounts || column.name != "n") table.columns.add({column.name, column.type});
    }
    batch.cut.emplace(tables_.size(), table);
  }

  Database& database_;
  runtime::Executor& executor_;
  std::vector<connect::SourceTable> tables_;
  size_t next_ = 0;
};

Database::Database(Trial& trial) : trial_(trial) { begin_snapshot(State::kLacksRows, change(kAccounts)); }

std::unique_ptr<connect::SourceConnector> Database::make_connector(connect::Context& context) {
  return std::make_unique<Connector>(*this, context.env().executor);
}

std::vector<int64_t> Database::change(int64_t rows) {
  Prng& random = trial_.content;
  const int64_t commit = std::ssize(totals_);
  std::vector<int64_t> ids;
  for (int64_t i = 0; i < rows; ++i) ids.push_back(random.between(1, std::max(kAccounts, 4 * rows)));
  ids.insert(ids.begin() + random.between(0, rows), 0);
  for (const int64_t id : ids) {
    if (id == 0 || !random.chance(30) || accounts_.erase(id) == 0) accounts_[id] = {random.between(1, 1'000'000), commit};
  }
  int64_t sum = 0;
  for (const auto& [id, account] : accounts_) sum += account.amount;
  totals_.push_back({commit, std::ssize(accounts_), sum, commit, std::ssize(accounts_), -sum});
  return ids;
}

void Database::append(const std::vector<int64_t>& ids) {
  for (size_t table = 0; table < kTables.size(); ++table) {
    for (const int64_t id : ids) {
      const auto found = accounts_.find(id);
      log_.push_back({table, id, found == accounts_.end() ? std::nullopt : std::optional(found->second), state_});
    }
  }
  log_.back().commit = std::ssize(totals_) - 1;
}

void Database::commit(int64_t rows) {
  append(change(rows));
  if (!is_snapshotting()) return;
  const auto chunk = unread_.begin() + trial_.schedule.between(0, std::ssize(unread_) - 1);
  append({chunk, unread_.end()});
  unread_.erase(chunk, unread_.end());
  if (unread_.empty()) log_.back().state = state_ = State::kComplete;
}

void Database::begin_snapshot(State state, std::vector<int64_t> changed) {
  WEIR_ASSERT(!is_snapshotting());
  state_ = state;
  unread_ = std::move(changed);
  // Chunks are taken from the end, so stale rows are deleted last.
  std::erase_if(unread_, [&](int64_t id) { return accounts_.contains(id); });
  for (const auto& [id, account] : accounts_) unread_.push_back(id);
}

void Database::lose_slot() {
  trial_.world.reached("arrivals: a replication slot was lost");
  begin_snapshot(State::kLacksRows, change(kAccounts));
}

void Database::rewrite_amounts() {
  for (auto& [id, account] : accounts_) ++account.amount;
  begin_snapshot(State::kLacksAmounts, {});
}

void Database::release_some() { released_ += trial_.schedule.below(log_.size() - released_ + 1); }

}  // namespace weir::sim::arrivals
