#include "weir/engine/failover/shared_catalog.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/base/text.h"

namespace weir::engine {
namespace {

constexpr Duration kCatalogSearchInterval = 1s;  // while there is no topic
constexpr Duration kCatalogSearchTimeMax = 5s;

bool needs_new_catalog_log(ErrorCode code) { return code == ErrorCode::kUnknownTopicId || code == ErrorCode::kOffsetOutOfRange; }

}  // namespace

Task<void> SharedCatalog::run(runtime::StopToken stop) {
  runtime::Executor& executor = cluster_.environment().executor;
  while (!stop.stop_requested() && co_await lock_.acquire(executor, 1, Deadline::never(), stop)) {
    bool is_following = true;
    if (!has_frame_) {
      (void)co_await read_to_end({Deadline::at(executor.now() + kCatalogSearchTimeMax), stop});
      is_following = has_frame_;
    } else if (waiting_ == 0) {
      const Result<std::optional<chain::Frame>> frame = co_await log_->read({Deadline::never(), stop});
      if (frame && *frame) accept(**frame);
      if (!frame && needs_new_catalog_log(frame.error().code())) co_await close();
      is_following = frame.has_value();
    }
    lock_.release();
    if (!is_following) (void)co_await runtime::sleep_until(executor, executor.now() + kCatalogSearchInterval, stop);
  }
}

Task<void> SharedCatalog::close() {
  has_frame_ = false;
  const std::unique_ptr<chain::TopicLog> log = std::move(log_);
  if (log != nullptr) co_await log->close();
}

Task<Result<void>> SharedCatalog::acquire(client::Patience patience) {
  if (log_ != nullptr) log_->interrupt();
  ++waiting_;
  const Result<void> acquired = co_await lock_.acquire(cluster_.environment().executor, 1, patience.deadline, patience.stop);
  --waiting_;
  co_return acquired;
}

// Calls that wait together share one read, because each job that is taken over makes one.
Task<Result<void>> SharedCatalog::sync(client::Patience patience) {
  const uint64_t begun_before = begun_syncs_;
  WEIR_CO_CHECK(co_await acquire(patience));
  const runtime::HeldPermit held(lock_);
  if (completed_sync_ > begun_before) co_return Result<void>();
  const uint64_t number = ++begun_syncs_;
  WEIR_CO_CHECK(co_await read_to_end(patience));
  completed_sync_ = number;
  co_return Result<void>();
}

Task<Result<void>> SharedCatalog::read_to_end(client::Patience patience) {
  // The second attempt is for a topic that was replaced or trimmed.
  for (int attempt = 0; attempt < 2; ++attempt) {
    if (log_ == nullptr) {
      WEIR_CO_TRY(const std::vector<client::TopicPtr> found, co_await cluster_.refresh({names_.catalog()}, patience));
      if (found.empty()) break;
      log_ = std::make_unique<chain::TopicLog>(cluster_, chain::LogTopic{.name = names_.catalog(), .id = found.front()->id});
    }
    const Result<void> read = co_await read_open_log(patience);
    if (read) break;
    if (!needs_new_catalog_log(read.error().code())) co_return read;
    co_await close();
  }
  if (!has_frame_ && latest_.revision > 0) report_loss();
  co_return Result<void>();
}

Task<Result<void>> SharedCatalog::read_open_log(client::Patience patience) {
  WEIR_CO_TRY(const Offset end, co_await log_->end_offset(patience));
  for (;;) {
    WEIR_CO_TRY(const std::optional<chain::Frame> frame, co_await log_->read_until(end, patience));
    if (!frame) co_return Result<void>();
    accept(*frame);
  }
}

void SharedCatalog::accept(const chain::Frame& frame) {
  has_frame_ = true;
  Result<CatalogState> parsed = parse_catalog(as_text(frame.body.view()));
  if (!parsed)
    return set_failure(parsed.error().within(fmt::format("cannot read the SQL catalog in topic {}", names_.catalog())));
  if (latest_.revision > 0 && parsed->id != latest_.id) {
    cluster_.environment().log.warning("topic {} has another SQL catalog than the local copy, whose {} objects are discarded",
                                       names_.catalog(), latest_.objects.objects.size());
  }
  latest_ = std::move(*parsed);
  failure_.reset();
  // A change by this release would drop what only the later one understands.
  if (const Result<void> known = check_planner_versions(latest_.objects); !known)
    failure_ = known.error().within("a later release has changed the SQL catalog; use an upgraded node");
  on_change_();
}

void SharedCatalog::set_failure(Error failure) {
  if (!failure_ || failure_->message() != failure.message()) cluster_.environment().log.error("{}", failure.message());
  failure_ = std::move(failure);
}

void SharedCatalog::report_loss() {
  set_failure(
      Error(SqlState::kObjectNotInPrerequisiteState,
            fmt::format("the SQL catalog in topic {} was lost, so objects cannot be changed; jobs continue to run. To restore it "
                        "from the copy of a node that was running at the time, run RESTORE CATALOG there",
                        names_.catalog())));
}

// Job numbers must never be reused, so a new catalog cannot begin beside the jobs of a lost one.
Task<Result<void>> SharedCatalog::create(client::Patience patience) {
  WEIR_CO_TRY(const std::vector<client::TopicPtr> topics, co_await cluster_.all_topics(patience));
  WEIR_CO_CHECK(co_await read_to_end(patience));
  if (has_frame_) co_return Result<void>();
  if (std::ranges::any_of(topics, [&](const client::TopicPtr& topic) { return topic->name.starts_with(names_.job_prefix()); })) {
    co_return fail(
        SqlState::kObjectNotInPrerequisiteState,
        fmt::format("topic {} is missing or empty, but topics {}N exist; run RESTORE CATALOG on a node that has a copy "
                    "of the catalog, or delete those topics to start over",
                    names_.catalog(), names_.job_prefix()));
  }
  co_return co_await open_new_log(patience);
}

Task<Result<void>> SharedCatalog::open_new_log(client::Patience patience) {
  if (log_ != nullptr) co_return Result<void>();
  WEIR_CO_TRY(const Uuid id, co_await chain::create_log_topic(&cluster_, names_.catalog(), patience));
  log_ = std::make_unique<chain::TopicLog>(cluster_, chain::LogTopic{.name = names_.catalog(), .id = id});
  co_return co_await read_open_log(patience);
}

Task<Result<void>> SharedCatalog::append(CatalogState next, client::Patience patience) {
  WEIR_ASSERT(lock_.available() == 0 && log_ != nullptr && next.revision >= latest_.revision, next.revision, latest_.revision);
  if (next.revision++ == 0) next.id = cluster_.environment().random.uuid();
  const std::string text = text_of(next, &entry_texts_);
  std::vector<chain::NewFrame> frames(1, {.parts = {as_bytes(text)}, .begins_cycle = true, .completes_cycle = true});
  WEIR_CO_CHECK(co_await log_->append(std::move(frames), patience));
  has_frame_ = true;
  latest_ = std::move(next);
  on_change_();
  co_return Result<void>();
}

Task<Result<void>> SharedCatalog::update(FunctionRef<Result<bool>(CatalogState&)> edit, client::Patience patience) {
  WEIR_CO_CHECK(co_await acquire(patience));
  const runtime::HeldPermit held(lock_);
  for (;;) {
    WEIR_CO_CHECK(co_await read_to_end(patience));
    if (!failure_ && !has_frame_) WEIR_CO_CHECK(co_await create(patience));
    if (failure_) co_return fail(*failure_);
    WEIR_ASSERT(has_frame_ || latest_.revision == 0, latest_.revision);
    CatalogState next = latest_;
    WEIR_CO_TRY(const bool is_changed, edit(next));
    if (!is_changed) co_return Result<void>();
    const Result<void> appended = co_await append(std::move(next), patience);
    if (appended || appended.error().code() != ErrorCode::kProducerFenced) co_return appended;
  }
}

Task<Result<void>> SharedCatalog::restore(client::Patience patience) {
  WEIR_CO_CHECK(co_await acquire(patience));
  const runtime::HeldPermit held(lock_);
  WEIR_CO_CHECK(co_await read_to_end(patience));
  if (latest_.revision == 0)
    co_return fail(SqlState::kObjectNotInPrerequisiteState, "this node has no copy of the SQL catalog; use a node that has one");
  WEIR_CO_TRY(const std::vector<client::TopicPtr> topics, co_await cluster_.all_topics(patience));
  WEIR_CO_CHECK(co_await open_new_log(patience));
  while (!has_frame_) {
    CatalogState next = latest_;
    // Other members may have seen later revisions and jobs than the copy has.
    const auto now = static_cast<uint64_t>(cluster_.environment().clock.wall_ms());
    next.revision = next.objects_revision = std::max({next.revision, next.objects_revision, now}) + 1;
    for (const client::TopicPtr& topic : topics) {
      if (!topic->name.starts_with(names_.job_prefix())) continue;
      const uint64_t id = parse_integer<uint64_t>(topic->name.substr(names_.job_prefix().size())).value_or(0);
      if (topic->name == names_.job(id)) next.objects.next_job = std::max(next.objects.next_job, id + 1);
    }
    const Result<void> appended = co_await append(std::move(next), patience);
    if (appended) failure_.reset();
    if (appended || appended.error().code() != ErrorCode::kProducerFenced) co_return appended;
    WEIR_CO_CHECK(co_await read_open_log(patience));
  }
  co_return fail(SqlState::kObjectNotInPrerequisiteState,
                 fmt::format("topic {} has a SQL catalog, so there is nothing to restore", names_.catalog()));
}

}  // namespace weir::engine
