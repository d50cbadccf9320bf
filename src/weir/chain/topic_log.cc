#include "weir/chain/topic_log.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/chain/appender.h"
#include "weir/chain/find_start.h"
#include "weir/runtime/stop_forwarder.h"

namespace weir::chain {
namespace {

constexpr uint64_t kAssembledBytesPerTurn = 1 << 20;

}  // namespace

struct Bookmark {
  ChainState chain;
  FrameAssembler assembler;
};

struct TopicLog::State {
  State(client::Cluster& cluster, const LogTopic& topic, const LogOptions& options)
      : shared(SharedClient::acquire(cluster)),
        log(*shared, topic, options),
        assembler(options.planted),
        first_base(topic.start),
        opener(cluster.environment().executor) {
    log.next_id = {cluster.environment().random.word(), 1};
  }

  static Task<void> open(State* self);
  Task<Result<void>> wait_until_open(client::Patience patience);
  Task<Result<std::optional<Frame>>> next_frame(std::optional<Offset> end, client::Patience patience);
  Task<Result<void>> read_last_link(client::Patience patience);
  bool skip_own_links();
  std::optional<MonoTime> at_end_since() const {
    return is_open && log.chain.position >= log.reader.end() ? log.reader.end_reported_at() : was_at_end;
  }

  std::shared_ptr<SharedClient> shared;
  LogCursor log;
  FrameAssembler assembler;
  Offset first_base;
  bool is_open = false;      // the start is known
  bool has_history = false;  // a frame was read or appended, so the start must not be chosen again
  bool is_interrupted = false;
  bool is_closed = false;
  Offset end_at_open = kNoOffset;
  uint64_t yield_at_bytes = kAssembledBytesPerTurn;
  std::optional<MonoTime> was_at_end;
  std::optional<MonoTime> confirmed_at;
  std::optional<Error> open_error;
  runtime::WaitQueue opened;
  runtime::StopSource reading;  // ends the current read()
  runtime::StopSource closing;
  runtime::TaskGroup opener;  // runs in the background, so that calls with short deadlines make progress
};

Task<void> TopicLog::State::open(State* self) {
  LogCursor& log = self->log;
  const Result<LogStart> start =
      co_await find_start(&log.partition, self->first_base, log.options.planted, {Deadline::never(), self->closing.token()});
  if (start) {
    log.chain = start->state;
    log.reader.note_end(start->end, start->end_reported_at);
    self->assembler.clear();
    self->end_at_open = start->end;
    self->is_open = true;
  } else {
    self->open_error = start.error();
  }
  self->opened.notify_all();
}

Task<Result<void>> TopicLog::State::wait_until_open(client::Patience patience) {
  while (!is_open) {
    if (open_error) co_return fail(*std::exchange(open_error, std::nullopt));
    if (opener.empty()) opener.spawn(&open, this);
    const Result<void> woken = co_await opened.wait(log.partition.executor(), patience.deadline, patience.stop);
    if (!woken) co_return fail(woken.error().code() == ErrorCode::kCancelled ? woken.error() : log.partition.timed_out());
  }
  co_return Result<void>();
}

Task<Result<std::optional<Frame>>> TopicLog::State::next_frame(std::optional<Offset> end, client::Patience patience) {
  for (;;) {
    if (!is_open) WEIR_CO_CHECK(co_await wait_until_open(patience));
    // The reader may have started at a cycle that was completed after `end`.
    if (end && log.chain.position >= std::max(*end, end_at_open)) co_return std::nullopt;
    const LogRecord* const record = log.reader.find(log.chain.position);
    if (record == nullptr) {
      was_at_end = at_end_since();
      const bool is_continuous = log.chain.last_at == kNoOffset || log.reader.continues_at(log.chain.position);
      const Result<void> fetched =
          co_await (is_continuous ? log.reader.fetch(log.chain.position, patience) : read_last_link(patience));
      if (!fetched && (has_history || fetched.error().code() != ErrorCode::kOffsetOutOfRange)) co_return fail(fetched.error());
      is_open = fetched.has_value();
      continue;
    }
    if (!log.counts(*record)) {
      log.chain.skip();
      continue;
    }
    Result<std::optional<Frame>> frame = assembler.add(*record->link, record->piece, shared->codec);
    if (!frame) co_return fail(log.partition.named(frame.error().within(fmt::format("offset {}", log.chain.position.value()))));
    log.advance(*record->link);
    has_history = has_history || frame->has_value();
    if (assembler.total_bytes() >= yield_at_bytes) {
      yield_at_bytes = assembler.total_bytes() + kAssembledBytesPerTurn;
      co_await runtime::yield(log.partition.executor());
    }
    if (*frame) co_return frame;
  }
}

// After an append or a seek, the leader epoch of the last link is unknown. If a failback replaced that link unnoticed, all later
// ones would seem void.
Task<Result<void>> TopicLog::State::read_last_link(client::Patience patience) {
  const Offset at = log.chain.last_at;
  WEIR_CO_CHECK(co_await log.reader.fetch(at, patience));
  const LogRecord* const record = log.reader.find(at);
  if (record == nullptr) co_return Result<void>();
  if (!record->link || record->link->id != log.chain.last)
    co_return fail(log.partition.named({ErrorCode::kOffsetOutOfRange, fmt::format("offset {} has been replaced", at.value())}));
  log.chain.position = at.next();
  co_return Result<void>();
}

// Advances past buffered links that count and come from an append() of this object that failed. Returns whether there are any.
bool TopicLog::State::skip_own_links() {
  const Offset before = log.chain.position;
  for (;;) {
    const LogRecord* const record = log.reader.find(log.chain.position);
    if (record == nullptr || !log.counts(*record) || record->link->id.high != log.next_id.high)
      return log.chain.position > before;
    log.advance(*record->link);
  }
}

TopicLog::TopicLog(client::Cluster& cluster, LogTopic topic) : TopicLog(cluster, std::move(topic), LogOptions()) {}

TopicLog::TopicLog(client::Cluster& cluster, LogTopic topic, const LogOptions& options)
    : state_(std::make_unique<State>(cluster, topic, options)) {}

TopicLog::~TopicLog() = default;

Task<Result<std::optional<Frame>>> TopicLog::read(client::Patience patience) {
  State& state = *state_;
  if (patience.stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
  if (std::exchange(state.is_interrupted, false)) co_return std::nullopt;
  if (state.reading.stop_requested()) state.reading = {};
  const runtime::StopForwarder forwarded(patience.stop, state.reading);
  Result<std::optional<Frame>> frame = co_await state.next_frame(std::nullopt, {patience.deadline, state.reading.token()});
  if (frame) co_return frame;
  const ErrorCode code = frame.error().code();
  if (code == ErrorCode::kDeadlineExceeded) co_return std::nullopt;
  if (code != ErrorCode::kCancelled || patience.stop.stop_requested() || !std::exchange(state.is_interrupted, false))
    co_return frame;
  co_return std::nullopt;
}

void TopicLog::interrupt() {
  state_->is_interrupted = true;
  state_->reading.request_stop();
}

Task<Result<Offset>> TopicLog::end_offset(client::Patience patience) {
  LogCursor& log = state_->log;
  const MonoTime asked_at = log.partition.executor().now();
  WEIR_CO_TRY(const Offset end, co_await log.partition.end_offset(patience));
  state_->was_at_end = at_end_since();
  log.reader.note_end(end, asked_at);
  co_return end;
}

Task<Result<std::optional<Frame>>> TopicLog::read_until(Offset end, client::Patience patience) {
  return state_->next_frame(end, patience);
}

Task<Result<void>> TopicLog::append(std::vector<NewFrame> frames, client::Patience patience) {
  State& state = *state_;
  LogCursor& log = state.log;
  const MonoTime called_at = log.partition.executor().now();
  WEIR_CO_CHECK(co_await state.wait_until_open(patience));
  log.trimmer.start();
  state.was_at_end = at_end_since();
  const ChainState before = log.chain;
  const bool is_release = frames.size() == 1 && frames.front().kind == FrameKind::kRelease;
  Appender appender(log);
  Result<void> done = co_await appender.append(frames, patience);
  // A release does not depend on the frames before it, so the writer need not know which of its own count.
  while (is_release && !done && done.error().code() == ErrorCode::kProducerFenced && state.skip_own_links()) {
    done = co_await appender.append(frames, patience);
  }
  if (done && !log.chain.is_base_named) {
    done = co_await appender.append({}, patience);
    // The frames count. The other writer has read them, so its link names the base.
    if (!done && done.error().code() == ErrorCode::kProducerFenced) done = {};
  }
  log.reader.cancel();
  if (!done && done.error().code() != ErrorCode::kProducerFenced) {
    log.chain = before;  // read() returns the frames that count
    co_return done;
  }
  if (log.chain.last != before.last) {
    state.assembler.clear();
    state.has_history = true;
  }
  if (!done) co_return done;
  WEIR_ASSERT(log.chain.position > before.position, log.chain.position, before.position);
  state.confirmed_at = called_at;
  log.reader.note_end(log.chain.position, called_at);
  log.trimmer.start();
  co_return done;
}

std::optional<Offset> TopicLog::base() const {
  const Offset base = state_->log.chain.base;
  return base == kNoOffset ? std::nullopt : std::optional(base);
}

int64_t TopicLog::lag() const {
  return state_->is_open ? std::max<int64_t>(0, state_->log.reader.end() - state_->log.chain.position) : -1;
}

std::optional<MonoTime> TopicLog::at_end_since() const { return state_->at_end_since(); }

std::optional<MonoTime> TopicLog::confirmed_at() const { return state_->confirmed_at; }

std::optional<Error> TopicLog::transient_error() const { return state_->log.partition.transient_error(); }

std::shared_ptr<const Bookmark> TopicLog::bookmark() const {
  return state_->has_history ? std::make_shared<const Bookmark>(state_->log.chain, state_->assembler) : nullptr;
}

void TopicLog::seek(const Bookmark& bookmark) {
  WEIR_ASSERT(!state_->is_open && state_->opener.empty());
  state_->log.chain = bookmark.chain;
  state_->assembler = bookmark.assembler;
  state_->is_open = state_->has_history = true;
}

Task<void> TopicLog::close() {
  State& state = *state_;
  if (std::exchange(state.is_closed, true)) co_return;
  state.closing.request_stop();
  state.log.reader.cancel();
  (void)co_await state.opener.join();
  co_await state.log.trimmer.close();
  co_await state.shared->release();
}

}  // namespace weir::chain
