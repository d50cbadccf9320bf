#include "weir/streams/state/topic_epoch_store.h"

#include <utility>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/base/reader.h"
#include "weir/base/writer.h"
#include "weir/chain/log_options.h"

namespace weir::streams {

namespace {

constexpr uint8_t kOwnershipFrameVersion = 1;
// A change of the leader is not worth reporting, and neither is a large record.
constexpr Duration kStallErrorAfter = 1s;
constexpr Duration kStallWithoutErrorAfter = 10s;
constexpr Duration kTrimAfterCompaction = chain::LogOptions().trim_delay + 5s;

}  // namespace

TopicEpochStore::TopicEpochStore(client::Cluster& cluster, chain::LogTopic topic, Callback<> on_change)
    : EpochStore(kImageBytesMin),
      executor_(cluster.environment().executor),
      topic_name_(topic.name),
      log_(cluster, std::move(topic)),
      on_change_(on_change),
      tasks_(executor_) {}

std::optional<TopicEpochStore::Bookmark> TopicEpochStore::bookmark() const {
  Bookmark bookmark{log_.bookmark(), is_released_, failed_takeovers_};
  if (!is_closed_ || failure_ || is_lost_ || is_initializing_ || bookmark.position == nullptr) return std::nullopt;
  return bookmark;
}

void TopicEpochStore::seek(const Bookmark& bookmark) {
  log_.seek(*bookmark.position);
  is_released_ = bookmark.is_released;
  failed_takeovers_ = bookmark.failed_takeovers;
}

Error TopicEpochStore::note(const Error& error) {
  is_lost_ = is_lost_ || error.code() == ErrorCode::kUnknownTopicId;
  return error;
}

Error TopicEpochStore::mark_lost() {
  return note(Error(ErrorCode::kUnknownTopicId, fmt::format("topic \"{}\" has no complete state", topic_name_)));
}

Task<Result<Offset>> TopicEpochStore::end_offset(client::Patience patience) {
  WEIR_ASSERT(!is_owner_ && !is_closed_, topic_name_);
  const Result<Offset> end = co_await log_.end_offset(patience);
  if (!end) co_return fail(note(end.error()));
  co_return end;
}

Task<Result<std::optional<chain::Frame>>> TopicEpochStore::read(std::optional<Offset> end, client::Patience patience) {
  WEIR_ASSERT(!is_owner_ && !is_closed_, topic_name_);
  for (;;) {
    Result<std::optional<chain::Frame>> next = co_await (end ? log_.read_until(*end, patience) : log_.read(patience));
    if (!next) co_return fail(note(next.error()));
    const std::optional<chain::Frame>& frame = *next;
    is_initializing_ = is_initializing_ || (frame && frame->kind == chain::FrameKind::kReset);
    if (is_initializing_ && log_.base())
      co_return fail(ErrorCode::kOffsetOutOfRange, fmt::format("topic \"{}\" was initialized while it was read", topic_name_));
    if (!frame) co_return next;
    if (is_initializing_) continue;
    WEIR_CO_CHECK(track_ownership(*frame));
    co_return next;
  }
}

// A reader may start after the takeover of the current owner, so every other frame also shows that there is one.
Result<void> TopicEpochStore::track_ownership(const chain::Frame& frame) {
  is_released_ = frame.kind == chain::FrameKind::kRelease;
  if (is_released_) failed_takeovers_ = 0;
  if (frame.kind != chain::FrameKind::kTakeover) return {};
  Reader in(frame.body);
  in.skip(sizeof kOwnershipFrameVersion);  // later versions only add fields
  failed_takeovers_ = static_cast<int>(in.u16());
  if (in.failed())
    return fail(ErrorCode::kMalformedFile, fmt::format("topic \"{}\" has a malformed takeover frame", topic_name_));
  return {};
}

Bytes TopicEpochStore::ownership_frame(int failed_takeovers) const {
  Writer out;
  out.integer(kOwnershipFrameVersion);
  out.integer(static_cast<uint16_t>(failed_takeovers < UINT16_MAX ? failed_takeovers : UINT16_MAX));
  out.unsigned_varint(static_cast<uint32_t>(member_.size()));
  out.bytes(as_bytes(member_));
  return std::move(out).take();
}

Task<Result<bool>> TopicEpochStore::take_over(std::string member, client::Patience patience) {
  WEIR_ASSERT(!is_owner_ && !is_closed_, topic_name_);
  if (!log_.base()) co_return fail(mark_lost());
  member_ = std::move(member);
  const int failed_takeovers = is_released_ ? 0 : failed_takeovers_ + 1;
  const Bytes body = ownership_frame(failed_takeovers);
  std::vector<chain::NewFrame> frames = {{.kind = chain::FrameKind::kTakeover, .parts = {body}}};
  const Result<void> counted = co_await log_.append(std::move(frames), patience);
  if (!counted && counted.error().code() == ErrorCode::kProducerFenced) co_return false;
  if (!counted) co_return fail(note(counted.error()));
  is_owner_ = true;
  is_released_ = false;
  failed_takeovers_ = failed_takeovers;
  co_return true;
}

void TopicEpochStore::resume(LogCatalog catalog, std::vector<Table*> tables, const Recovered& recovered) {
  encoder_.resume(std::move(catalog), std::move(tables), recovered.epoch, recovered.images, recovered.bytes);
  written_epoch_ = durable_epoch_ = recovered.epoch;
}

void TopicEpochStore::begin_run(runtime::StopToken stop) {
  WEIR_ASSERT(is_owner_ && !is_running_, topic_name_);
  is_running_ = true;
  tasks_.spawn(&watch_run, this, std::move(stop));
}

Task<void> TopicEpochStore::end_run() {
  (void)co_await sync();
  is_running_ = false;
  run_end_.notify_all();
}

Task<void> TopicEpochStore::watch_run(TopicEpochStore* self, runtime::StopToken stop) {
  runtime::Executor& executor = self->executor_;
  // A job that has ended with an error has not crashed its process either.
  while ((self->is_running_ || (self->is_owner_ && self->failed_takeovers_ > 0)) && !stop.stop_requested()) {
    const Deadline stable_at = self->failed_takeovers_ > 0 ? Deadline::at(executor.now() + kStableAfter) : Deadline::never();
    (void)co_await self->run_end_.wait(executor, stable_at, stop);
    if (executor.now() < stable_at.when || !self->is_owner_) continue;
    self->failed_takeovers_ = 0;
    self->has_new_ownership_frame_ = true;
    self->start_appending();
  }
  if (self->is_running_) (void)co_await self->run_end_.wait(executor, Deadline::at(executor.now() + kAppendWaitAtStop));
  if (!self->is_running_) co_return;
  const std::optional<Error> why = self->log_.transient_error();
  self->end_ownership(
      Error(ErrorCode::kDeadlineExceeded, fmt::format("the job stopped before its last epoch was stored in topic \"{}\"{}",
                                                      self->topic_name_, why ? ": " + why->describe() : "")));
}

Task<Result<void>> TopicEpochStore::write() {
  WEIR_ASSERT(prepared_ && is_owner_, topic_name_);
  if (!prepared_->outcome) co_return prepared_->outcome;
  WEIR_CO_CHECK(co_await sync());
  if (encoder_.is_compacting()) trimmed_at_ = executor_.now() + kTrimAfterCompaction;
  appended_ = std::exchange(prepared_, std::nullopt);
  written_epoch_ = appended_->epoch;
  start_appending();
  co_return Result<void>();
}

Task<Result<void>> TopicEpochStore::sync(Deadline deadline, runtime::StopToken stop) {
  while (!failure_ && is_appending()) {
    const Result<void> woken = co_await changes_.wait(executor_, deadline, stop);
    if (!woken) co_return fail(ErrorCode::kUnavailable, fmt::format("topic \"{}\" has not stored the epoch yet", topic_name_));
  }
  if (failure_) co_return fail(*failure_);
  co_return Result<void>();
}

size_t TopicEpochStore::buffered_bytes() const {
  return EpochStore::buffered_bytes() + (appended_ ? appended_->memory_bytes() : 0);
}

void TopicEpochStore::start_appending() {
  if (!std::exchange(has_append_loop_, true)) tasks_.spawn(&append_loop, this);
}

Task<void> TopicEpochStore::append_loop(TopicEpochStore* self) {
  while (!self->failure_ && (self->appended_ || self->has_new_ownership_frame_ || self->awaited_lease_)) {
    self->append_began_at_ = self->executor_.now();
    const Result<void> counted = co_await self->append_pending();
    self->append_began_at_.reset();
    if (!counted) self->end_ownership(self->note(counted.error()));
    if (self->awaited_lease_ && self->is_confirmed(*self->awaited_lease_)) self->awaited_lease_.reset();
    self->changes_.notify_all();
  }
  self->appended_.reset();
  self->has_append_loop_ = false;
}

Task<Result<void>> TopicEpochStore::append_pending() {
  const bool has_record = appended_.has_value();
  const bool begins_cycle = has_record && appended_->begins_cycle;
  std::vector<chain::NewFrame> frames;
  if (has_record && !appended_->catalog.empty())
    frames.push_back({.parts = {ByteView(appended_->catalog).subspan(kFrameHeaderBytes)}, .begins_cycle = begins_cycle});
  // A reader that starts with this cycle does not see the takeover.
  const Bytes ownership = ownership_frame(failed_takeovers_);
  if (std::exchange(has_new_ownership_frame_, false) || (begins_cycle && failed_takeovers_ > 0))
    frames.push_back({.kind = chain::FrameKind::kTakeover, .parts = {ownership}});
  if (has_record) frames.push_back({.parts = appended_->record_body(), .completes_cycle = appended_->completes_cycle});
  WEIR_CO_CHECK(co_await log_.append(std::move(frames), {Deadline::never(), cancel_.token()}));
  if (!has_record) co_return Result<void>();
  durable_epoch_ = appended_->epoch;
  appended_.reset();
  on_change_();
  co_return Result<void>();
}

void TopicEpochStore::end_ownership(const Error& error) {
  if (failure_) return;
  failure_ = error;
  // Only another owner can have trimmed the log beyond the last link of this one.
  if (error.code() == ErrorCode::kOffsetOutOfRange) failure_ = Error(ErrorCode::kProducerFenced, error.message());
  cancel_.request_stop();
  changes_.notify_all();
  on_change_();
}

bool TopicEpochStore::is_confirmed(Duration lease) const {
  const std::optional<MonoTime> confirmed_at = log_.confirmed_at();
  return confirmed_at && executor_.now() <= *confirmed_at + lease;
}

Task<Result<void>> TopicEpochStore::confirm_ownership(Duration lease, runtime::StopToken stop) {
  while (is_owner_ && !failure_) {
    if (is_confirmed(lease)) co_return Result<void>();
    awaited_lease_ = lease;
    start_appending();
    WEIR_CO_CHECK(co_await changes_.wait(executor_, Deadline::never(), stop));
  }
  co_return fail(ErrorCode::kProducerFenced, fmt::format("this process does not own the job of topic \"{}\"", topic_name_));
}

Task<void> TopicEpochStore::release(client::Patience patience) {
  WEIR_ASSERT(!is_running_, topic_name_);
  if (std::exchange(is_closed_, true)) co_return;
  const bool was_owner = std::exchange(is_owner_, false);
  awaited_lease_.reset();
  changes_.notify_all();
  run_end_.notify_all();
  (void)co_await tasks_.join(patience.deadline, patience.stop);
  cancel_.request_stop();
  (void)co_await tasks_.join();
  if (was_owner && !is_lost_ && !status().is_fenced) {
    std::vector<chain::NewFrame> frames = {{.kind = chain::FrameKind::kRelease}};
    const Result<void> counted = co_await log_.append(std::move(frames), patience);
    is_released_ = counted.has_value();
    if (counted) failed_takeovers_ = 0;
    if (!counted) end_ownership(note(counted.error()));
  }
  co_await log_.close();
}

std::optional<Error> TopicEpochStore::stall() const {
  if (!append_began_at_ || executor_.now() < *append_began_at_ + kStallErrorAfter) return std::nullopt;
  std::optional<Error> why = log_.transient_error();
  if (!why && executor_.now() < *append_began_at_ + kStallWithoutErrorAfter) return std::nullopt;
  if (!why) why = Error(ErrorCode::kRequestTimedOut, "its leader has not responded");
  return why->within(fmt::format("waiting to store the state in topic \"{}\"", topic_name_));
}

ReplicaStatus TopicEpochStore::status() const {
  return {.is_released = is_released_,
          .failed_takeovers = failed_takeovers_,
          .is_fenced = failure_ && failure_->code() == ErrorCode::kProducerFenced,
          .is_lost = is_lost_,
          .lag = log_.lag(),
          .at_end_since = log_.at_end_since(),
          .transient_error = log_.transient_error(),
          .trimmed_at = trimmed_at_};
}

}  // namespace weir::streams
