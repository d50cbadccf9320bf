#include "weir/coordinator/runtime/record_writer.h"

namespace weir::coordinator {
namespace {

// The committed offset before the first write: every loaded record is committed.
constexpr Offset kAllLoaded{INT64_MAX};

}  // namespace

RecordWriter::RecordWriter(WriterPlace place)
    : executor_(place.environment.executor),
      commit_timeout_(place.commit_timeout),
      unload_(place.unload),
      state_(std::make_shared<State>()),
      writer_(std::make_shared<PartitionWriter<RecordWrite>>(std::move(place), *this)) {
  state_->committed = kAllLoaded;
}

RecordWriter::~RecordWriter() { close(); }

Result<Offset> RecordWriter::write(SharedBytes batch) {
  WEIR_TRY(const Offset last, writer_->append(std::move(batch), {}));
  if (state_->committed == kAllLoaded) state_->committed = last.prev();
  return last;
}

Task<Result<void>> RecordWriter::wait_committed(Offset offset, runtime::StopToken stop) {
  const std::shared_ptr<State> state = state_;
  runtime::Executor& executor = executor_;
  const Deadline deadline = Deadline::at(executor.now() + commit_timeout_);
  while (state->committed < offset) {
    if (state->is_closed) co_return fail(ErrorCode::kNotCoordinator);
    const Result<void> woken = co_await state->waiters.wait(executor, deadline, stop);
    if (woken || state->committed >= offset) continue;
    const bool is_late = woken.error().code() == ErrorCode::kDeadlineExceeded;
    co_return fail(is_late ? ErrorCode::kCoordinatorNotAvailable : ErrorCode::kNotCoordinator);
  }
  co_return Result<void>();
}

void RecordWriter::close() {
  state_->is_closed = true;
  (void)writer_->close();
  state_->waiters.notify_all();
}

void RecordWriter::on_committed(RecordWrite& /*entry*/, Offset last) {
  state_->committed = last;
  state_->waiters.notify_all();
}

}  // namespace weir::coordinator
