#include "weir/backup/sql_reader.h"

#include <algorithm>
#include <memory>
#include <utility>

#include <fmt/core.h>

#include "weir/base/crc32c.h"
#include "weir/base/parse_prefix.h"
#include "weir/chain/topic_log.h"
#include "weir/engine/failover/directory_export.h"
#include "weir/engine/topic_names.h"
#include "weir/runtime/private_file.h"
#include "weir/streams/sink/outbox_rows.h"
#include "weir/streams/state/recover.h"

namespace weir::backup {

namespace {

constexpr Duration kSettledCatalogTimeMax = 15s;
constexpr Duration kExportReportDelay = 10s;
constexpr size_t kLogWriteBytes = size_t{1} << 20;

class SqlReader {
 public:
  SqlReader(command::ClientContext& context, const std::string& group, std::string dir)
      : context_(context), names_(group), is_group_(!group.empty()), dir_(std::move(dir)) {}

  Task<Result<SqlSnapshot>> run() {
    const client::Patience settling{Deadline::at(context_.env.executor.now() + kSettledCatalogTimeMax), context_.stop};
    for (int attempt = 0;; ++attempt) {
      snapshot_ = {};
      const Result<void> done = co_await read();
      if (log_ != nullptr) co_await std::exchange(log_, nullptr)->close();
      if (done) co_return std::move(snapshot_);
      const ErrorCode code = done.error().code();
      const bool has_changed = code == ErrorCode::kUnavailable || code == ErrorCode::kUnknownTopicId ||
                               code == ErrorCode::kOffsetOutOfRange || code == ErrorCode::kProducerFenced;
      if (!has_changed) co_return fail(done.error());
      const Result<void> waited = co_await context_.cluster.back_off(attempt, done.error(), settling);
      if (!waited) co_return fail(context_.stop.stop_requested() ? waited.error() : done.error());
    }
  }

 private:
  Task<Result<void>> read() {
    if (!dir_.empty()) WEIR_CO_CHECK(co_await context_.env.disk.remove_all(dir_ + "/sql"));
    WEIR_CO_TRY(const std::vector<client::TopicPtr> topics, co_await context_.cluster.all_topics(context_.patience()));
    const bool has_catalog = std::ranges::any_of(topics, [&](const auto& topic) { return topic->name == names_.catalog(); });
    if (!is_group_ && !has_catalog) WEIR_CO_CHECK(co_await check_support());
    if (snapshot_.support != SqlSnapshot::Support::kSupported) co_return Result<void>();
    WEIR_CO_TRY(snapshot_.catalog, co_await read_catalog());
    if (snapshot_.catalog.revision > 0) co_return dir_.empty() ? Result<void>() : co_await copy_job_topics();
    snapshot_.is_catalog_lost =
        std::ranges::any_of(topics, [&](const auto& topic) { return topic->name.starts_with(names_.job_prefix()); });
    if (is_group_ || context_.cluster.brokers().size() > 1) co_return Result<void>();
    WEIR_CO_CHECK(co_await delete_sql_topic(&context_, names_.exports()));
    const Result<void> exported = co_await read_export();
    // Also after Ctrl-C. The node deletes the topic if this fails.
    (void)co_await context_.admin.delete_topic(names_.exports(), {context_.patience().deadline, {}});
    co_return exported;
  }

  // The options of a broker tell what it runs. One that has just failed is still listed.
  Task<Result<void>> check_support() {
    using enum SqlSnapshot::Support;
    const std::vector<client::Broker> brokers = context_.cluster.brokers();
    bool has_response = false;
    for (const client::Broker& broker : brokers) {
      const client::Resource resource{client::ResourceType::kBroker, std::to_string(broker.id.value())};
      const client::Patience patience{Deadline::at(context_.env.executor.now() + command::kFirstContactTimeout), context_.stop};
      const auto options = co_await context_.admin.describe_configs(resource, patience);
      if (!options && options.error().code() == ErrorCode::kClusterAuthorizationFailed)
        co_return fail(ErrorCode::kTopicAuthorizationFailed);
      if (!options && !has_response && broker.id == brokers.back().id) co_return fail(options.error());
      if (!options) continue;
      has_response = true;
      const auto has = [&](std::string_view name) { return std::ranges::count(*options, name, &client::ConfigEntry::name) > 0; };
      if (!has("weir.sql.standbys") && snapshot_.support != kOldRelease)
        snapshot_.support = has("weir.state.dir") ? kOldRelease : kNotWeir;
    }
    co_return Result<void>();
  }

  // Returns the end of the log.
  Task<Result<Offset>> open_log(chain::LogTopic topic) {
    if (log_ != nullptr) co_await log_->close();
    log_ = std::make_unique<chain::TopicLog>(context_.cluster, std::move(topic));
    co_return co_await log_->end_offset(context_.patience());
  }

  Task<Result<engine::CatalogState>> read_catalog() {
    context_.cluster.forget(names_.catalog());
    const Result<client::TopicPtr> topic = co_await context_.cluster.topic(names_.catalog(), context_.patience());
    if (!topic && topic.error().code() == ErrorCode::kUnknownTopicOrPartition) co_return engine::CatalogState();
    if (!topic) co_return fail(topic.error());
    WEIR_CO_TRY(const Offset end, co_await open_log({names_.catalog(), (*topic)->id}));
    for (std::optional<chain::Frame> last;;) {
      Result<std::optional<chain::Frame>> frame = co_await log_->read_until(end, context_.patience());
      if (!frame) co_return fail(frame.error().about(ErrorResource::kTopic, names_.catalog()));
      if (!*frame) co_return last ? engine::parse_catalog(as_text(last->body.view())) : engine::CatalogState();
      last = std::move(*frame);
    }
  }

  Task<Result<void>> copy_job_topics() {
    const engine::CatalogState& catalog = snapshot_.catalog;
    WEIR_CO_CHECK(engine::check_planner_versions(catalog.objects));
    const std::vector<uint64_t> order = engine::downstream_first(engine::Objects::of(catalog.objects));
    for (const auto& [id, record] : catalog.jobs) {
      if (std::ranges::count(order, id) == 0) continue;
      if (record.unconverted) co_return fail(record.unconverted->error().within(fmt::format("job {} has stopped", id)));
      if (record.seed.has_state())
        co_return fail(ErrorCode::kUnavailable, fmt::format("job {} has not copied its first state yet; see SHOW JOBS", id));
    }
    for (const uint64_t id : order) {
      const auto record = catalog.jobs.find(id);
      if (record == catalog.jobs.end() || !record->second.is_initialized()) continue;
      const Result<void> copied = co_await copy_job_topic(id, {names_.job(id), record->second.topic_id, record->second.start});
      if (!copied) co_return fail(copied.error().within(fmt::format("the state of job {}", id)));
    }
    // A job that was created meanwhile may have written to topics that the copied jobs have read.
    WEIR_CO_TRY(const engine::CatalogState now, co_await read_catalog());
    if (now.objects_revision == catalog.objects_revision) co_return Result<void>();
    co_return fail(ErrorCode::kUnavailable, "the objects were changed while their state was copied; try again");
  }

  Task<Result<void>> copy_job_topic(uint64_t id, chain::LogTopic topic) {
    WEIR_CO_TRY(const Offset end, co_await open_log(std::move(topic)));
    WEIR_CO_CHECK(co_await begin_file(id));
    for (;;) {
      WEIR_CO_TRY(const std::optional<chain::Frame> frame, co_await log_->read_until(end, context_.patience()));
      if (!frame) break;
      if (frame->kind != chain::FrameKind::kData) continue;
      const ByteView body = frame->body.view();
      buffer_ += streams::big_endian(uint64_t{body.size()}) + streams::big_endian(crc32c(body));
      buffer_ += as_text(body);
      if (buffer_.size() >= kLogWriteBytes) WEIR_CO_CHECK(co_await flush());
    }
    if (!log_->base()) co_return fail(ErrorCode::kUnknownTopicId, "its topic has no complete state");
    co_return co_await flush();
  }

  Task<Result<void>> read_export() {
    WEIR_CO_TRY(const Uuid id, co_await chain::create_log_topic(&context_.cluster, names_.exports(), context_.patience()));
    WEIR_CO_CHECK(co_await open_log({names_.exports(), id}));
    const std::string_view request = dir_.empty() ? engine::kExportObjectsRequest : engine::kExportStateRequest;
    std::vector<chain::NewFrame> frames(1, {.parts = {as_bytes(request)}, .begins_cycle = true, .completes_cycle = true});
    WEIR_CO_CHECK(co_await log_->append(std::move(frames), context_.patience()));
    for (;;) {
      const client::Patience soon{Deadline::at(context_.env.executor.now() + kExportReportDelay), context_.stop};
      WEIR_CO_TRY(std::optional<chain::Frame> frame, co_await log_->read(soon));
      if (!frame) {
        command::report("waiting for the node's SQL process to respond\nuse --no-sql to omit the SQL objects");
        WEIR_CO_TRY(frame, co_await log_->read(context_.patience()));
      }
      if (!frame || frame->body.size() == 0)
        co_return fail(ErrorCode::kDeadlineExceeded, "the node's SQL process has not responded; see the node's log");
      const std::string_view tagged = as_text(frame->body.view());
      const std::string_view body = tagged.substr(1);
      const auto kind = static_cast<engine::ExportFrame>(tagged.front());
      if (kind == engine::ExportFrame::kEnd)
        co_return body.empty() ? Result<void>() : fail(ErrorCode::kUnavailable, std::string(body));
      if (kind == engine::ExportFrame::kCatalog) {
        WEIR_CO_TRY(snapshot_.catalog, engine::parse_catalog(body));
        snapshot_.catalog.revision = 0;
      } else if (kind == engine::ExportFrame::kJob) {
        const auto job = parse_prefix<uint64_t>(body);
        WEIR_CO_CHECK(co_await begin_file(job));
      } else if (kind == engine::ExportFrame::kData && file_ != nullptr) {
        buffer_ = body;
        WEIR_CO_CHECK(co_await flush());
      }
    }
  }

  Task<Result<void>> begin_file(uint64_t job) {
    const std::string path = dir_ + "/" + job_log_file(job);
    WEIR_CO_CHECK(co_await context_.env.disk.create_directories(runtime::parent_directory(path)));
    // The messages of alerts can contain keys.
    WEIR_CO_CHECK(co_await runtime::write_private_file(context_.env.disk, path, {}));
    WEIR_CO_TRY(file_, co_await context_.env.disk.open(path, runtime::OpenMode::kReadWrite));
    snapshot_.logs.push_back(job);
    buffer_.clear();
    file_bytes_ = 0;
    co_return Result<void>();
  }

  Task<Result<void>> flush() {
    const ByteView parts[] = {as_bytes(buffer_)};
    WEIR_CO_CHECK(co_await file_->write_at(file_bytes_, parts));
    file_bytes_ += buffer_.size();
    buffer_.clear();
    co_return Result<void>();
  }

  command::ClientContext& context_;
  const engine::TopicNames names_;
  const bool is_group_;
  const std::string dir_;
  SqlSnapshot snapshot_;
  std::unique_ptr<chain::TopicLog> log_;
  std::unique_ptr<runtime::File> file_;
  uint64_t file_bytes_ = 0;
  std::string buffer_;
};

}  // namespace

std::string job_log_file(uint64_t job) { return fmt::format("sql/job-{}/{}", job, streams::epoch_file_name(1)); }

Task<Result<SqlSnapshot>> read_sql(command::ClientContext* context, std::string group, std::string dir) {
  SqlReader reader(*context, group, std::move(dir));
  co_return co_await reader.run();
}

Task<Result<void>> delete_sql_topic(command::ClientContext* context, std::string name) {
  const client::Patience patience = context->patience();
  for (int attempt = 0;; ++attempt) {
    WEIR_CO_TRY(const std::vector<client::TopicPtr> found, co_await context->cluster.refresh({name}, patience));
    if (found.empty()) co_return Result<void>();
    if (attempt > 1)
      WEIR_CO_CHECK(co_await context->cluster.back_off(attempt, Error(ErrorCode::kTopicAlreadyExists, name), patience));
    const Result<void> deleted = co_await context->admin.delete_topic(name, patience);
    if (!deleted && deleted.error().code() != ErrorCode::kUnknownTopicOrPartition) co_return deleted;
  }
}

}  // namespace weir::backup
