// Lets workers apply the changes of a view while its operators compute the next epoch, and encode the changes of several tables
// at once. Each table sees the same calls in the same order as without workers.
#include <algorithm>
#include <utility>

#include "weir/base/activity.h"
#include "weir/runtime/worker_pool.h"
#include "weir/streams/graph.h"
#include "weir/streams/job/job_dataflows.h"
#include "weir/streams/view/row_loan.h"
#include "weir/streams/view/view.h"

namespace weir::streams {

namespace {

// Fewer rows than these take less than a millisecond on the shard.
constexpr size_t kLentRowsMin = 4096;
constexpr size_t kTakenRowsMin = 16'384;

}  // namespace

// A job without a log may be the cache of a table, whose operator reads the rows of its view.
View* JobDataflows::lender(const Member& member) const {
  View* const view = workers_ != nullptr && is_stored_ && !member.stopped ? as_view(*member.dataflow) : nullptr;
  return view != nullptr && view->can_lend_rows() ? view : nullptr;
}

bool JobDataflows::publish_later(Member& member, const Frontier& at, bool is_catching_up) {
  size_t rows = 0;
  for (const Batch& batch : member.dataflow->changes()) rows += batch.rows;
  View* const view = rows >= kLentRowsMin && has_memory_headroom() ? lender(member) : nullptr;
  if (view != nullptr) start_loan(member, view->publish_later(at, is_catching_up));
  return view != nullptr;
}

void JobDataflows::start_loan(Member& member, std::shared_ptr<RowLoan> loan) {
  member.memory->begin_loan(as_view(*member.dataflow)->lendable_tables());
  member.loan = std::move(loan);
  has_loans_ = true;
  background_.spawn(&run_loan, this, &std::as_const(member));
}

Task<void> JobDataflows::run_loan(JobDataflows* self, const Member* member) {
  const auto work = [member] {
    const ActivityScope activity(Activity::Kind::kObject, member->dataflow->name());
    (void)member->loan->complete();
  };
  co_await self->workers_->run(work);
  as_view(*member->dataflow)->take_back_rows();
}

Task<void> JobDataflows::end_loans() {
  (void)co_await background_.join();
  has_loans_ = false;
  for (Member& member : members_) {
    if (member.loan == nullptr) continue;
    member.memory->end_loan();
    member.memory->check(std::exchange(member.loan, nullptr)->complete());
  }
  time_slice_.restart();
}

Task<void> JobDataflows::take_on_worker(JobDataflows* self, TakenChanges* changes) {
  const auto work = [changes] { changes->take(); };
  co_await self->workers_->run(work);
}

Task<std::vector<TakenChanges>> JobDataflows::take_large_changes() {
  if (has_loans_) co_await end_loans();
  std::vector<TakenChanges> taken;
  if (workers_ == nullptr || has_read_failure()) co_return taken;
  const auto add_large = [&](std::span<Table* const> tables) {
    for (Table* const table : tables) {
      if (table->changes() >= kTakenRowsMin) taken.push_back({table});
    }
  };
  for (const Member& member : members_) {
    if (Graph* const graph = member.dataflow->graph()) add_large(graph->tables());
  }
  const size_t of_operators = taken.size();
  std::vector<std::pair<Member*, std::span<TakenChanges>>> lent;
  taken.reserve(of_operators + 2 * members_.size());  // the spans stay valid
  for (Member& member : members_) {
    const size_t first = taken.size();
    if (const View* const view = lender(member)) add_large(view->lendable_tables());
    if (taken.size() > first) lent.emplace_back(&member, std::span(taken).subspan(first));
  }
  if (taken.empty()) co_return taken;
  for (auto& [member, tables] : lent) {
    const auto work = [own = &tables] { std::ranges::for_each(*own, &TakenChanges::take); };
    start_loan(*member, as_view(*member->dataflow)->lend_rows(work, true));
  }
  begin_work_on_workers();
  for (TakenChanges& changes : std::span(taken).first(of_operators)) background_.spawn(&take_on_worker, this, &changes);
  (void)co_await background_.join();
  end_work_on_workers();
  co_await end_loans();
  co_return taken;
}

size_t JobDataflows::changes_of_read_views() const {
  size_t changes = 0;
  for (const Member& member : members_) {
    const View* const view = member.loan == nullptr ? as_view(*member.dataflow) : nullptr;
    if (view != nullptr && !view->can_lend_rows()) changes += view->row_table().changes();
  }
  return changes;
}

}  // namespace weir::streams
