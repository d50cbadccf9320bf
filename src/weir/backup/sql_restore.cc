#include "weir/backup/sql_restore.h"

#include <algorithm>
#include <memory>

#include <fmt/core.h>

#include "weir/backup/batch_file.h"
#include "weir/backup/job_state.h"
#include "weir/backup/sql_backup.h"
#include "weir/backup/sql_reader.h"
#include "weir/backup/statement_offsets.h"
#include "weir/base/amounts.h"
#include "weir/base/terminal_text.h"
#include "weir/base/text.h"
#include "weir/engine/job/job_layout.h"
#include "weir/engine/topic_names.h"
#include "weir/placement/describe_group.h"
#include "weir/streams/state/frame_reader.h"
#include "weir/streams/state/log_initializer.h"

namespace weir::backup {
namespace {

constexpr Duration kRestoredCatalogTimeMax = 20s;
constexpr Duration kRestoredCatalogPoll = 100ms;
constexpr Duration kInitialLogTimeMin = 60s;
constexpr uint64_t kInitialLogBytesPerSecond = 100'000;  // the least that is expected

Task<Result<chain::LogTopic>> copy_saved_log(streams::LogInitializer* to, runtime::File* file, uint64_t size,
                                             std::vector<SharedBytes> last_frames) {
  WEIR_CO_TRY(const std::optional<chain::LogTopic> found, co_await to->find());
  if (found) co_return fail(ErrorCode::kAlreadyExists, fmt::format("another process has written to topic {}", found->name));
  for (streams::FrameReader frames(*file); frames.position() < size;) {
    WEIR_CO_TRY(const std::optional<ByteView> body, co_await frames.next());
    if (!body) co_return fail(ErrorCode::kMalformedFile, file->path() + " changed during the restore");
    WEIR_CO_CHECK(co_await to->add(SharedBytes::copy_of(*body)));
  }
  for (SharedBytes& body : last_frames) WEIR_CO_CHECK(co_await to->add(std::move(body)));
  co_return co_await to->finish();
}

// A compare-and-set of the catalog that precedes `next`.
Task<Result<void>> append_restored_catalog(chain::TopicLog* log, const engine::CatalogState* next, client::Patience patience) {
  WEIR_CO_TRY(const Offset end, co_await log->end_offset(patience));
  engine::CatalogState current;
  for (;;) {
    WEIR_CO_TRY(const std::optional<chain::Frame> frame, co_await log->read_until(end, patience));
    if (!frame) break;
    WEIR_CO_TRY(current, engine::parse_catalog(as_text(frame->body.view())));
  }
  if (current.revision + 1 != next->revision) co_return fail(ErrorCode::kProducerFenced);
  const std::string text = text_of(*next);
  std::vector<chain::NewFrame> frames(1, {.parts = {as_bytes(text)}, .begins_cycle = true, .completes_cycle = true});
  co_return co_await log->append(std::move(frames), patience);
}

bool has_next_records(const BackupTopic& topic, const streams::Position& at) {
  const auto index = static_cast<size_t>(at.partition.value());
  if (index >= topic.partitions.size()) return false;
  return at.next == kNoOffset ||
         (Offset(topic.partitions[index].start) <= at.next && at.next <= Offset(topic.partitions[index].end));
}

// The first unread records in the restored topic, for RESUME FROM.
std::string offsets_clause(const BackupTopic& topic, const std::vector<streams::Position>& positions, const OffsetMaps& offsets) {
  std::string list;
  for (const BackupPartition& partition : topic.partitions) {
    const auto at = std::ranges::find(positions, PartitionIndex(partition.index), &streams::Position::partition);
    const int64_t next = at == positions.end() ? 0 : offsets.at({topic.name, partition.index}).to_new(at->next.value());
    list += fmt::format("{}{} = {}", list.empty() ? "" : ", ", partition.index, next);
  }
  return fmt::format(" OFFSETS ({})", list);
}

}  // namespace

void SqlRestore::warn(std::string warning) {
  if (!std::ranges::contains(plan_.warnings, warning)) plan_.warnings.push_back(std::move(warning));
}

Task<Result<void>> SqlRestore::prepare(std::map<std::string, Uuid> owners) {
  if (!manifest_.sql || args_.no_sql) co_return Result<void>();
  if (!args_.topics.empty()) {
    warn("SQL objects are not restored, because --topic selects only a part of the backup");
    co_return Result<void>();
  }
  const Result<void> planned = co_await plan(std::move(owners));
  if (planned || planned.error().code() == ErrorCode::kCancelled) co_return planned;
  const bool needs_super_user = planned.error().code() == ErrorCode::kTopicAuthorizationFailed && manifest_.sql->group.empty();
  // No ACL grants this, so the command must not suggest one.
  const Error cause = needs_super_user ? Error(ErrorCode::kPermissionDenied, "only a super user may do that") : planned.error();
  co_return fail(cause.with_message(fmt::format(
      "cannot restore the SQL objects: {}; nothing was changed\nuse --no-sql to restore only the topics", cause.message())));
}

Task<Result<void>> SqlRestore::plan(std::map<std::string, Uuid> owners) {
  const BackupSql& sql = *manifest_.sql;
  WEIR_CO_TRY(const SqlSnapshot target, co_await read_sql(&context_, sql.group, ""));
  if (target.support != SqlSnapshot::Support::kSupported) {
    warn("SQL objects are not restored, because not every broker runs this release of Weir or a later one");
    co_return Result<void>();
  }
  if (const std::vector<engine::ObjectEntry>& existing = target.catalog.objects.objects; !existing.empty()) {
    co_return fail(ErrorCode::kAlreadyExists,
                   fmt::format("the {} already has {}, such as {} \"{}\"", sql.group.empty() ? "cluster" : "group",
                               counted(existing.size(), "SQL object"), name_of(existing.front().kind), existing.front().name));
  }
  if (!target.catalog.objects.saved.empty() && !args_.overwrite)
    co_return fail(ErrorCode::kAlreadyExists, "saved versions of dropped SQL objects exist, which only --overwrite replaces");
  if (target.is_catalog_lost && !args_.resume && !args_.overwrite) {
    co_return fail(ErrorCode::kAlreadyExists,
                   "topics of SQL jobs exist without a catalog, which only --resume and --overwrite replace");
  }
  WEIR_CO_CHECK(co_await verify_sql(&context_.env.disk, args_.dir, &sql));
  WEIR_CO_TRY(const std::string text, co_await read_saved_catalog(&context_.env.disk, args_.dir, &sql));
  WEIR_CO_TRY(const engine::CatalogState saved, engine::parse_catalog(text));
  CatalogTarget options{target.catalog, {}, static_cast<uint64_t>(context_.env.clock.wall_ms()), !args_.no_pause};
  options.owners = std::move(owners);
  for (const client::Broker& broker : context_.cluster.brokers()) {
    if (sql.group.empty()) options.nodes.push_back(std::to_string(broker.id.value()));
  }
  WEIR_CO_TRY(plan_, restore_catalog(saved, options));
  is_recovery_open_ = has_cluster_state() && !args_.no_pause;
  if (target.catalog.revision == 0) plan_.catalog.id = context_.env.random.uuid();
  for (const std::string& warning : sql.warnings) warn(warning.substr(0, warning.find('\n')));
  for (const auto& [id, spec] : engine::jobs_of(engine::Objects::of(plan_.catalog.objects))) {
    for (const streams::SourceDefinition& source : spec.sources) sources_[id].insert(source.name);
  }
  co_return Result<void>();
}

std::string SqlRestore::next_steps() const {
  std::string text;
  if (!plan_.paused.empty())
    text =
        "objects that send messages or use other systems are restored paused, because the original cluster may still run them;\n";
  if (is_recovery_open_) text += "once the original cluster is gone, run:\n  weir recovery finish\n";
  if (!plan_.paused.empty()) text += is_recovery_open_ ? "then, to start the paused objects, run:\n" : "to start them, run:\n";
  for (const std::string& statement : plan_.paused) text += fmt::format("  {};\n", escape_controls(statement));
  return text;
}

Task<Result<void>> SqlRestore::restore(OffsetMaps offsets, RecordedRestore recorded) {
  if (plan_.catalog.objects.is_empty()) co_return Result<void>();
  is_recovery_open_ = has_cluster_state() && recorded == RecordedRestore::kOpen;
  if (plan_.has_connectors && (recorded == RecordedRestore::kNone || !has_cluster_state())) {
    warn(
        "the connectors know nothing of this recovery, which needs Weir 0.5.0 on all nodes and is not available to a group\n"
        "drop a sink that stops at a newer target and create it again, and drop the replication slots of the original");
  }
  offsets_ = std::move(offsets);
  const engine::TopicNames names(manifest_.sql->group);
  WEIR_CO_TRY(const std::vector<client::TopicPtr> topics, co_await context_.cluster.all_topics(context_.patience()));
  for (const client::TopicPtr& topic : topics) topic_ids_[topic->name] = topic->id;
  for (const BackupTopic& topic : manifest_.topics) {
    if (topic_ids_.contains(topic.name)) continue;  // otherwise the metadata is a moment old
    WEIR_CO_TRY(const client::TopicPtr found, co_await context_.cluster.topic(topic.name, context_.patience()));
    topic_ids_[topic.name] = found->id;
  }
  // Objects that were created while the records were restored have the numbers of the restored jobs.
  if (topic_ids_.contains(names.catalog())) {
    WEIR_CO_TRY(const SqlSnapshot target, co_await read_sql(&context_, manifest_.sql->group, ""));
    if (target.catalog.revision + 1 != plan_.catalog.revision)
      co_return fail(ErrorCode::kAlreadyExists, "SQL objects were changed during the restore");
  }
  // Those of an interrupted restore, a lost catalog or dropped jobs. A later job would take one for its own.
  for (const client::TopicPtr& topic : topics) {
    const std::string& group = manifest_.sql->group;
    if (topic->name.starts_with(names.job_prefix()) && (group.empty() || is_topic_of_sql_group(topic->name, group)))
      WEIR_CO_CHECK(co_await delete_sql_topic(&context_, topic->name));
  }
  for (const auto& [id, origin] : plan_.origins) {
    if (!manifest_.sql->log_bytes.contains(origin)) continue;
    const Result<void> restored = co_await restore_job(id, origin);
    if (restored) continue;
    co_return fail(
        restored.error().within(fmt::format("the state of SQL job {}", origin)).about(ErrorResource::kTopic, names.job(id)));
  }
  for (const engine::ObjectEntry& entry : plan_.catalog.objects.objects) {
    if (!has_renumbered_source_ || !may_use_offsets(entry.sql)) continue;
    warn(
        fmt::format("{} \"{}\" may use _offset, directly or to order the ties of a row pattern; stored rows keep the offsets of "
                    "the original topic, whose records were renumbered",
                    name_of(entry.kind), entry.name));
  }
  translate_skip_offsets(offsets_, plan_.catalog.objects);
  translate_histories(manifest_.topics, topic_ids_, offsets_, plan_.catalog.objects);
  WEIR_CO_CHECK(co_await store_catalog());
  if (manifest_.sql->group.empty()) co_await wait_for_nodes();
  co_return Result<void>();
}

const BackupTopic* SqlRestore::saved_topic(Uuid id) const {
  const auto found = std::ranges::find(manifest_.topics, id, &BackupTopic::id);
  return id.is_zero() || found == manifest_.topics.end() ? nullptr : &*found;
}

Task<Result<void>> SqlRestore::restore_job(uint64_t id, uint64_t origin) {
  const std::string path = args_.dir + "/" + job_log_file(origin);
  WEIR_CO_TRY(const std::unique_ptr<runtime::File> file, co_await context_.env.disk.open(path, runtime::OpenMode::kRead));
  JobState stored;
  WEIR_CO_TRY(const uint64_t size, co_await stored.read(file.get()));
  JobState state = stored;
  translate_positions(id, state);
  WEIR_CO_CHECK(co_await translate_sinks(id, &state));
  for (const engine::ObjectEntry& entry : plan_.catalog.objects.objects) {
    if (entry.job != id || state.unsent_firings(entry.name) == 0) continue;
    warn(fmt::format("alert \"{}\" had not finished sending {} during the backup, and sends the rest when it runs", entry.name,
                     counted(state.unsent_firings(entry.name), "firing")));
  }
  chain::LogTopic topic{.name = engine::TopicNames(manifest_.sql->group).job(id)};
  WEIR_CO_TRY(topic.id, co_await chain::create_log_topic(&context_.cluster, topic.name, context_.patience()));
  const Duration time_max = kInitialLogTimeMin + 1s * static_cast<int64_t>(size / kInitialLogBytesPerSecond);
  streams::LogInitializer log(context_.cluster, topic, {Deadline::at(context_.env.executor.now() + time_max), context_.stop});
  const Result<chain::LogTopic> written = co_await copy_saved_log(&log, file.get(), size, state.frames_since(stored));
  co_await log.close();
  if (!written) co_return fail(written.error());
  plan_.catalog.jobs.at(id).topic_id = written->id;
  plan_.catalog.jobs.at(id).start = written->start;
  co_return Result<void>();
}

void SqlRestore::translate_positions(uint64_t id, JobState& state) {
  std::map<size_t, std::vector<streams::Position>> by_source;
  for (const auto& [key, stored] : state.positions) {
    if (!stored.position.topic.is_zero()) by_source[key.first].push_back(stored.position);
  }
  for (auto& [index, positions] : by_source) {
    const BackupTopic* const topic = saved_topic(positions.back().topic);
    // The job reads the partitions that were added since from offset 0.
    for (int32_t added = positions.back().partition.value() + 1; topic != nullptr && added < std::ssize(topic->partitions);
         ++added)
      positions.push_back({index, topic->id, PartitionIndex(added), Offset(0), kNoLeaderEpoch});
    if (topic == nullptr || !std::ranges::all_of(positions, [&](const auto& at) { return has_next_records(*topic, at); })) {
      // Positions that keep their topic ID stop the job, as a topic that was recreated does.
      const streams::LogCatalog::Source& source = state.source_of(positions.front());
      if (!sources_[id].contains(source.name)) continue;
      warn(
          fmt::format("job {} will stop, because the backup lacks the next records of topic \"{}\" for source \"{}\"\n"
                      "continue the objects that read the source with ALTER ... RESUME FROM{}",
                      id, source.topic, source.name, topic == nullptr ? "" : offsets_clause(*topic, positions, offsets_)));
      continue;
    }
    for (streams::Position& at : positions) {
      const Offset saved = at.next;
      at.topic = topic_ids_.at(topic->name);
      at.epoch = kNoLeaderEpoch;
      if (saved != kNoOffset) at.next = Offset(offsets_[{topic->name, at.partition.value()}].to_new(saved.value()));
      has_renumbered_source_ = has_renumbered_source_ || at.next != saved;
      if (const auto stored = state.positions.find({index, at.partition}); stored != state.positions.end())
        stored->second.position = at;
    }
  }
}

Task<Result<void>> SqlRestore::translate_sinks(uint64_t id, JobState* state) {
  codec::Codecs codecs;
  for (auto& [key, outbox] : state->sinks) {
    const engine::ObjectEntry* const entry = entry_in_job(plan_.catalog.objects, key.first, id);
    if (entry == nullptr || outbox.topic().is_zero()) continue;
    const BackupTopic* const topic = saved_topic(outbox.topic());
    if (topic == nullptr) {
      warn(fmt::format(
          "{} \"{}\" cannot write, because the backup lacks its {}topic\ncreate the topic, then run ALTER {} ... RESUME",
          name_of(entry->kind), entry->name, key.second.empty() ? "" : "late ", ascii_upper(name_of(entry->kind))));
      continue;
    }
    for (const BackupPartition& partition : topic->partitions) {
      if (outbox.pending.empty() || partition.file.empty()) continue;
      WEIR_CO_TRY(BatchFile file, co_await BatchFile::open(context_.env.disk, args_.dir + "/" + partition.file));
      for (;;) {
        WEIR_CO_TRY(const std::optional<record::BatchView> batch, co_await file.next());
        if (!batch) break;
        WEIR_CO_CHECK(outbox.remove_written(partition.index, *batch, codecs));
      }
    }
    WEIR_CO_TRY(const client::ProducerIdentity producer,
                co_await client::new_producer_identity(context_.cluster, context_.patience()));
    outbox.retarget(topic_ids_.at(topic->name), producer, context_.env.random.uuid(),
                    [&](int32_t partition, int64_t offset) { return offsets_[{topic->name, partition}].to_new(offset); });
  }
  co_return Result<void>();
}

Task<Result<void>> SqlRestore::store_catalog() {
  chain::LogTopic topic{.name = engine::TopicNames(manifest_.sql->group).catalog()};
  const auto created = co_await chain::create_log_topic(&context_.cluster, topic.name, context_.patience());
  if (!created) co_return fail(created.error().about(ErrorResource::kTopic, topic.name));
  topic.id = *created;
  chain::TopicLog log(context_.cluster, topic);
  const Result<void> stored = co_await append_restored_catalog(&log, &plan_.catalog, context_.patience());
  co_await log.close();
  if (stored) co_return stored;
  if (stored.error().code() != ErrorCode::kProducerFenced)
    co_return fail(stored.error().about(ErrorResource::kTopic, topic.name));
  co_return fail(ErrorCode::kAlreadyExists, "SQL objects were changed during the restore");
}

// So that the next statement finds the objects. A node joins the group once it has read the catalog.
Task<void> SqlRestore::wait_for_nodes() {
  runtime::Executor& executor = context_.env.executor;
  const client::Patience patience{Deadline::at(executor.now() + kRestoredCatalogTimeMax), context_.stop};
  while (executor.now() < patience.deadline.when && !context_.stop.stop_requested()) {
    const auto group = co_await placement::describe_group(context_.cluster, engine::TopicNames("").group(), patience);
    if (group && group->placement.members.size() >= context_.cluster.brokers().size()) co_return;
    (void)co_await runtime::sleep_until(executor, executor.now() + kRestoredCatalogPoll, context_.stop);
  }
  warn("the SQL objects are stored, but not every node has loaded them yet; see weir doctor");
}

}  // namespace weir::backup
