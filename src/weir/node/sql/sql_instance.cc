#include "weir/node/sql/sql_instance.h"

#include <fmt/format.h>

namespace weir::node {

SqlInstance::SqlInstance(const SqlInstanceContext& context, std::unique_ptr<runtime::ChildProcess> process, uint64_t number)
    : context_(context),
      process_(std::move(process)),
      number_(number),
      calls_(context.environment.executor, process_->link()),
      service_(context.services, context.access_control),
      tasks_(context.environment.executor) {}

Task<void> SqlInstance::start(ChildStart start) {
  context_.nodes.count_access_changes(process_->link().counter());
  Result<std::unique_ptr<runtime::Stream>> control = co_await process_->link().connect();
  if (!control) {
    context_.environment.log.error("cannot connect to the SQL process: {}", control.error().describe());
    process_->kill();
    co_return;
  }
  control_ = std::move(*control);
  tasks_.spawn(&SqlInstance::send_heartbeats, this, std::move(start));
  tasks_.spawn(&SqlInstance::watch_heartbeats, this);
  tasks_.spawn(&SqlInstance::accept_streams, this);
  tasks_.spawn(&SqlInstance::wait_for_engine, this);
}

void SqlInstance::request_stop() {
  if (control_ != nullptr) control_->close();
}

Task<runtime::ChildExit> SqlInstance::wait() {
  runtime::ChildExit exit = co_await process_->wait();
  exited_.request_stop();
  request_stop();
  process_->link().close();
  if (exit.crash.is_out_of_memory) exit.description = "ran out of memory";
  if (is_aborted_) exit.description = fmt::format("did not respond for {} s", kMissedHeartbeatsMax * kHeartbeatInterval / 1s);
  co_return exit;
}

Task<void> SqlInstance::close() {
  (void)co_await tasks_.join();
  calls_.close_idle();
  service_.audit_unfinished_changes();
}

Task<Result<runtime::FairSemaphore::Permit>> SqlInstance::admit_read(const auth::Caller& caller) {
  return reads_.acquire(&context_.environment.executor, caller.is_owner ? "" : caller.principal.text(), {});
}

Task<Result<runtime::FairSemaphore::Permit>> SqlInstance::admit_upload(const auth::Caller& caller, runtime::StopToken gone) {
  return uploads_.acquire(&context_.environment.executor, caller.principal.text(), std::move(gone));
}

Task<Result<uint64_t>> SqlInstance::wait_for_change(uint64_t change, Duration within) {
  runtime::Executor& executor = context_.environment.executor;
  if (change_ <= change && !exited_.stop_requested()) {
    if (!std::exchange(is_polling_changes_, true)) tasks_.spawn(&SqlInstance::poll_changes, this);
    WEIR_CO_CHECK(co_await changed_.wait(executor, Deadline::at(executor.now() + within)));
  }
  if (change_ <= change) co_return fail(sql_process_lost());
  co_return change_;
}

Task<void> SqlInstance::poll_changes(SqlInstance* self) {
  constexpr Duration kPollTime = 250ms;  // bounds the delay at shutdown
  Result<uint64_t> change;
  do {
    change = co_await self->call(WaitForChange{self->change_, kPollTime});
  } while (!change && change.error().code() == ErrorCode::kDeadlineExceeded && !self->changed_.empty());
  self->change_ = change.value_or(self->change_);
  self->is_polling_changes_ = false;
  self->changed_.notify_all();
}

// A heartbeat also carries the cluster's membership, and is sent early when that changes.
Task<void> SqlInstance::send_heartbeats(SqlInstance* self, ChildStart start) {
  runtime::Executor& executor = self->context_.environment.executor;
  runtime::Stream* const control = self->control_.get();
  RegisteredNodes& nodes = self->context_.nodes;
  Result<void> sent = co_await send_message(control, start);
  while (sent) {
    sent = co_await send_message(control, Heartbeat{nodes.take()});
    const Result<ProcessStats> stats = co_await receive_message<ProcessStats>(control);
    if (!stats) co_return;
    self->stats_ = *stats;
    self->missed_heartbeats_ = 0;
    (void)co_await nodes.wait(executor, Deadline::at(executor.now() + kHeartbeatInterval), self->exited_.token());
    if (self->exited_.stop_requested()) co_return;
  }
}

Task<void> SqlInstance::watch_heartbeats(SqlInstance* self) {
  runtime::Executor& executor = self->context_.environment.executor;
  const runtime::StopToken exited = self->exited_.token();
  while (self->missed_heartbeats_++ < kMissedHeartbeatsMax) {
    const Result<void> slept = co_await runtime::sleep_until(executor, executor.now() + kHeartbeatInterval, exited);
    if (!slept) co_return;
  }
  self->is_aborted_ = true;
  self->process_->abort();
  (void)co_await runtime::sleep_until(executor, executor.now() + kAbortHeartbeatsMax * kHeartbeatInterval, exited);
  self->process_->kill();
}

Task<void> SqlInstance::accept_streams(SqlInstance* self) {
  for (;;) {
    std::unique_ptr<runtime::Stream> stream =
        co_await accept_stream(&self->context_.environment.executor, &self->process_->link());
    if (stream == nullptr) co_return;
    self->tasks_.spawn(&BrokerService::serve_stream, &self->service_, std::move(stream), self->exited_.token());
  }
}

Task<void> SqlInstance::wait_for_engine(SqlInstance* self) {
  const Result<void> opened = co_await self->call(WaitForEngine());
  self->is_ready_ = opened.has_value();
  self->context_.state_changed.notify_all();
}

}  // namespace weir::node
