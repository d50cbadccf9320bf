// weir restore: topics, records, options and positions of groups from a backup into a cluster that has none of them.
//
// Records go in the order of the backup and are numbered from 0: offsets stay the same where the log began at 0 and none is
// missing; else they move down, and the positions of groups move with them. Each partition's end in the cluster says how far
// it has come, so that an interrupted restore goes on (--resume).
//
// Several batches of a partition are under way at a time. They are an idempotent producer's, so that none is stored behind one
// that was refused, and none twice when it was sent again because its answer was lost, or when it comes in after all that
// (rewrite.h says what their sequences are). Of a producer that a leader does not know it takes any batch: the first goes alone.
#include <algorithm>
#include <cstdio>
#include <tuple>

#include <fmt/format.h>

#include "weir/admin/group_requests.h"
#include "weir/backup/access_restore.h"
#include "weir/backup/batch_file.h"
#include "weir/backup/existing_topics.h"
#include "weir/backup/groups.h"
#include "weir/backup/recovery_record.h"
#include "weir/backup/restored_cuts.h"
#include "weir/backup/rewrite.h"
#include "weir/backup/run.h"
#include "weir/backup/schema_restore.h"
#include "weir/backup/sql_restore.h"
#include "weir/backup/target_check.h"
#include "weir/backup/verify.h"
#include "weir/base/amounts.h"
#include "weir/base/sink_id.h"
#include "weir/base/terminal_text.h"
#include "weir/codec/json_writer.h"
#include "weir/command/json_text.h"
#include "weir/command/progress.h"
#include "weir/command/words.h"
#include "weir/streams/cut.h"

namespace weir::backup {

using command::json_string;
using command::kCommandTimeout;
using command::nearest_hint;
using command::report;

namespace {

constexpr size_t kPartitionsAtOnce = 8;
constexpr size_t kRequestsAhead = 5;  // under way for a partition: of so many a broker knows whether it has them
constexpr int kAttemptsMax = 10;      // without any progress

struct Job {
  const BackupTopic* topic;
  const BackupPartition* partition;
  OffsetMap map;
  int64_t records_in = 0;  // that the cluster is known to have
  bool is_begun = false;   // the leader has a batch of this run: only now it takes none but the next

  bool has_checkpoints() const { return topic->name.starts_with(streams::kCheckpointTopicPrefix); }
};

class Restore {
 public:
  Restore(ClientContext& context, RestoreArgs args) : context_(context), args_(std::move(args)), disk_(context.env.disk) {}

  Task<Result<void>> run() {
    WEIR_CO_TRY(manifest_, co_await read_manifest(disk_, args_.dir));
    if (const Result<void> read = co_await schemas_.prepare(&manifest_); !read) co_return fail(with_nothing_changed(read.error()));
    WEIR_CO_CHECK(choose_topics());
    if (const Result<void> read = co_await access_.prepare(); !read) co_return fail(with_nothing_changed(read.error()));
    WEIR_CO_CHECK(co_await sql_.prepare(access_.plan().owners));
    WEIR_CO_CHECK(co_await check_node_state(&context_, &manifest_, sql_.has_cluster_state(), args_.no_sql));
    WEIR_CO_CHECK(co_await check_target());
    if (const Result<void> checked = co_await check_everything(); !checked) co_return fail(with_nothing_changed(checked.error()));
    for (const std::string& warning : plan_.warnings) command::report_warning(warning);
    for (const BackupTopic& topic : manifest_.topics) {
      for (const BackupPartition& one : topic.partitions) jobs_.push_back({.topic = &topic, .partition = &one});
    }
    if (args_.dry_run) {
      fmt::print("would restore {}, {}, {}, {}{}\n", counted(manifest_.topics.size(), "topic"), counted(manifest_.records(), "record"),
                 bytes_text(static_cast<double>(manifest_.bytes())), groups_summary(manifest_), further_summary());
      report_notes();
      report_sql();
      if (args_.overwrite && !existing_.empty()) fmt::print("would delete first: {}\n", existing_names());
      co_return Result<void>();
    }
    began_ = context_.env.executor.now();
    WEIR_CO_CHECK(co_await access_.restore_permissions());
    WEIR_CO_CHECK(co_await schemas_.restore());
    Result<void> done;
    for (size_t i = 0; i < manifest_.topics.size() && done; ++i) done = co_await make_topic(manifest_.topics[i]);
    if (!done) {
      // --resume would take the topics that were not deleted yet for restored ones.
      report(fmt::format("the restore is incomplete: not all topics were created\n{}", how_to_continue(args_.overwrite ? "--overwrite" : "--resume")));
      co_return done;
    }
    done = co_await write_records();
    progress_.finish();
    if (!done) {
      report(fmt::format("the restore is incomplete: {} of {} records were restored\n{}", count_text(records_), count_text(manifest_.records()),
                         how_to_continue(done.error().code() == ErrorCode::kInvalidRequest ? "--overwrite" : "--resume")));
      co_return done;
    }
    done = co_await set_positions();  // first, because --resume takes a topic with its final options for finished
    for (size_t i = 0; i < manifest_.topics.size() && done; ++i) done = co_await set_options_at_the_end(manifest_.topics[i]);
    if (done) done = co_await access_.restore_quotas();
    if (!done) {
      report(fmt::format("the restore is incomplete: the records were restored, but not all options and offsets\n{}", how_to_continue("--resume")));
      co_return done;
    }
    OffsetMaps offsets;
    for (const Job& job : jobs_) offsets[{job.topic->name, job.partition->index}] = job.map;
    const auto recorded = co_await record_restore(&context_, {args_, manifest_, offsets, existing_, plan_.records_recovery, is_in_use_, sql_.has_cluster_state()});
    done = recorded ? Result<void>() : fail(recorded.error());
    if (done) done = co_await sql_.restore(std::move(offsets), *recorded);
    if (!done) {
      report(fmt::format("the restore is incomplete: the topics were restored, but {}\n{}", recorded ? "not the SQL objects" : "the recovery was not recorded", how_to_continue("--resume")));
      co_return done;
    }
    report_restored();
    report_notes();
    report_sql();
    co_return Result<void>();
  }

 private:
  Result<void> choose_topics() {
    for (const std::string& name : args_.topics) {
      std::vector<std::string> names;
      for (const BackupTopic& topic : manifest_.topics) names.push_back(topic.name);
      if (std::ranges::find(names, name) != names.end()) continue;
      return fail(ErrorCode::kNotFound, fmt::format("topic \"{}\" is not in the backup{}", name, nearest_hint(name, names)));
    }
    const auto is_chosen = [&](const std::string& name) {
      if (name == registry::kSchemasTopic && schemas_.is_merged()) return false;
      return args_.topics.empty() || std::ranges::find(args_.topics, name) != args_.topics.end();
    };
    std::erase_if(manifest_.topics, [&](const BackupTopic& topic) { return !is_chosen(topic.name); });
    for (BackupGroup& group : manifest_.groups) std::erase_if(group.positions, [&](const BackupPosition& one) { return !is_chosen(one.topic); });
    std::erase_if(manifest_.groups, [&](const BackupGroup& group) { return group.positions.empty() || args_.no_groups || is_sink_id(group.name); });
    if (!args_.topics.empty()) omit_unrelated_group_configs(manifest_, manifest_.group_warnings);
    if (args_.no_groups) {
      manifest_.group_configs.clear();
      manifest_.group_warnings.clear();
    }
    return {};
  }

  Task<Result<void>> check_target() {
    WEIR_CO_TRY(const auto there, co_await context_.cluster.all_topics(context_.patience()));
    is_in_use_ = is_cluster_in_use(there, manifest_, args_.resume);
    for (const BackupTopic& topic : manifest_.topics) {
      const auto found = std::ranges::find(there, topic.name, [](const client::TopicPtr& one) { return one->name; });
      if (found == there.end()) continue;
      if (args_.resume && (*found)->partitions.size() != topic.partitions.size()) {
        co_return fail(ErrorCode::kAlreadyExists, fmt::format("cannot resume: topic \"{}\" has {} partitions in the cluster and {} in the backup",
                                                              topic.name, (*found)->partitions.size(), topic.partitions.size()));
      }
      existing_.emplace(topic.name, (*found)->id);
    }
    if (existing_.empty() || args_.resume || args_.overwrite) co_return Result<void>();
    co_return fail(ErrorCode::kAlreadyExists, fmt::format("{} {}; nothing was changed\n"
                                                          "use --topic NAME to select topics, --resume to continue an interrupted restore,\n"
                                                          "or --overwrite to delete the existing topics first", existing_.size() == 1 ? "topic" : "topics", existing_names() + (existing_.size() == 1 ? " already exists" : " already exist")));
  }

  std::string existing_names() const {
    std::string names;
    for (const auto& [name, id] : existing_) names += fmt::format("{}\"{}\"", names.empty() ? "" : ", ", name);
    return names;
  }

  // All that can be known to fail, before a topic is deleted or created.
  Task<Result<void>> check_everything() {
    const VerifyReport found = co_await verify_topics(context_.env, args_.dir, manifest_, progress_, context_.stop);
    progress_.finish();
    if (context_.stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
    if (!found.findings.empty()) {
      co_return fail(ErrorCode::kCorruptMessage, fmt::format("the backup is corrupt\n{}\nweir backup --verify {} lists all problems", found.findings.front(), args_.dir));
    }
    WEIR_CO_CHECK(co_await plan_groups(&context_, &manifest_, args_.overwrite));
    WEIR_CO_TRY(plan_, co_await plan_restore(&context_, {args_, manifest_, found.summaries, existing_, schemas_, sql_.has_cluster_state()}));
    WEIR_CO_CHECK(access_.check());
    plan_.warnings.append_range(access_.plan().warnings);
    for (const std::string& omission : manifest_.omissions) plan_.warnings.push_back("the backup is incomplete: " + omission);
    plan_.warnings.insert(plan_.warnings.end(), manifest_.group_warnings.begin(), manifest_.group_warnings.end());
    if (std::ranges::any_of(manifest_.groups, &BackupGroup::is_share))
      plan_.notes.emplace_back("share groups resume at their start offsets: later records are delivered even if they were acknowledged, with new delivery counts");
    for (const BackupTopic& topic : manifest_.topics) {
      if (!args_.resume || !existing_.contains(topic.name)) continue;
      WEIR_CO_TRY(stages_[topic.name], co_await find_restore_stage(&context_, args_.dir, &topic));
      if (stages_[topic.name] == RestoreStage::kEmptied)
        plan_.warnings.push_back(fmt::format("topic \"{}\": stays empty, because its records were deleted\nto restore them, use --overwrite", topic.name));
      else if (is_finished(topic.name))
        plan_.notes.push_back(fmt::format("topic \"{}\": already restored; it keeps its options and committed offsets", topic.name));
    }
    if (args_.overwrite) WEIR_CO_CHECK(co_await check_no_producers(&context_, &existing_));
    WEIR_CO_TRY(producer_, co_await client::new_producer_identity(context_.cluster, context_.patience()));
    co_return Result<void>();
  }

  bool is_finished(const std::string& topic) const { return stages_.contains(topic) && stages_.at(topic) >= RestoreStage::kFinished; }

  static Error with_nothing_changed(const Error& error) {
    if (error.code() == ErrorCode::kCancelled) return error;
    std::string message = error.message().empty() ? error.describe() : error.message();
    message.insert(std::min(message.find('\n'), message.size()), "; nothing was changed");
    return error.with_message(std::move(message));
  }

  std::string how_to_continue(std::string_view mode) const {
    const bool has_options = !args_.topics.empty() || !args_.configs.empty() || args_.replicas || args_.no_groups || args_.no_sql || args_.no_pause ||
                             args_.no_users || args_.merge_users;
    return fmt::format("to continue, run{}: weir restore {} {}", has_options ? " with the same options" : "", args_.dir, mode);
  }

  Task<Result<void>> set_options(std::string topic, TopicConfigs previous, TopicConfigs overrides) {
    const Result<void> done = co_await replace_overrides(&context_, topic, std::move(previous), std::move(overrides), false);
    if (!done) co_return fail(done.error().within(fmt::format("configuration of topic \"{}\"", topic)));
    co_return Result<void>();
  }

  Task<Result<void>> make_topic(const BackupTopic& topic) {
    const TopicPlan& plan = plan_.topics.at(topic.name);
    const auto existing = existing_.find(topic.name);
    const bool exists = existing != existing_.end();
    if (exists && args_.resume) {
      // An earlier release may have begun the restore, with other options.
      if (stages_.at(topic.name) == RestoreStage::kRecords) co_return co_await set_options(topic.name, plan.restored, plan.loading);
      co_return Result<void>();
    }
    if (exists) WEIR_CO_CHECK(co_await context_.admin.delete_topic(topic.name, context_.patience()));
    const client::NewTopic wanted{.name = topic.name, .partitions = static_cast<int32_t>(topic.partitions.size()), .replication_factor = plan.replicas,
                                  .configs = {plan.loading.begin(), plan.loading.end()}};
    const client::Patience patience = context_.patience();
    for (int attempt = 0;; ++attempt) {
      const auto made = co_await context_.admin.create_topic(wanted, false, patience);
      if (made) break;
      if (made.error().code() != ErrorCode::kTopicAlreadyExists) co_return fail(made.error().within(fmt::format("topic \"{}\"", topic.name)));
      // The one that was deleted a moment ago is still in the way; or this is ours, and the answer that said so was lost.
      WEIR_CO_TRY(const auto found, co_await context_.cluster.refresh({topic.name}, patience));
      if (!found.empty() && (!exists || found.front()->id != existing->second)) {
        // Or a client has created it automatically, with the defaults.
        if (found.front()->partitions.size() == topic.partitions.size()) co_return co_await set_options(topic.name, {}, plan.loading);
        co_return fail(ErrorCode::kAlreadyExists, fmt::format("another client has created topic \"{}\"; stop its producers and consumers", topic.name));
      }
      WEIR_CO_CHECK(co_await context_.cluster.back_off(attempt, made.error(), patience));
    }
    co_return Result<void>();
  }

  // Checkpoints come last, because their cuts have offsets of the other topics.
  Task<Result<void>> write_records() {
    std::ranges::sort(jobs_, {}, [](const Job& job) { return std::tuple(job.has_checkpoints(), job.topic, job.partition->index); });
    const auto checkpoints = static_cast<size_t>(std::ranges::count_if(jobs_, &Job::has_checkpoints));
    WEIR_CO_CHECK(co_await write_jobs_before(jobs_.size() - checkpoints));
    if (checkpoints == 0) co_return Result<void>();
    for (const Job& job : jobs_) {
      RestoredTopic& restored = cuts_.topics[job.topic->name];
      restored.partitions.push_back({job.partition->end, &job.map});
      if (restored.partitions.size() > 1) continue;
      context_.cluster.forget(job.topic->name);
      WEIR_CO_TRY(const client::TopicPtr topic, co_await context_.cluster.topic(job.topic->name, context_.patience()));
      restored.saved_id = job.topic->id;
      restored.id = topic->id;
    }
    co_return co_await write_jobs_before(jobs_.size());
  }

  Task<Result<void>> write_jobs_before(size_t end) {
    runtime::TaskGroup workers(context_.env.executor);
    for (size_t i = 0; i < std::min(kPartitionsAtOnce, jobs_.size()); ++i) workers.spawn(&work, this, end);
    while (!workers.empty()) {
      const MonoTime now = context_.env.executor.now();
      progress_.show({.what = "restore", .done = records_, .total = manifest_.records(), .elapsed = now - began_}, now);
      (void)co_await workers.join(Deadline::at(now + 100ms));
    }
    if (error_) co_return fail(*error_);
    if (context_.stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
    co_return Result<void>();
  }

  static Task<void> work(Restore* self, size_t end) {
    while (self->next_job_ < end && !self->error_ && !self->context_.stop.stop_requested()) {
      Job& job = self->jobs_[self->next_job_++];
      const Result<void> done = co_await self->restore_partition(&job);
      if (done || self->error_) continue;
      self->error_ = done.error().within(fmt::format("{}-{}", job.topic->name, job.partition->index)).about(ErrorResource::kTopic, job.topic->name);
    }
  }

  Task<Result<void>> restore_partition(Job* job) {
    if (job->partition->file.empty()) co_return Result<void>();
    int64_t before = -1;
    for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
      // Where it stands: after an answer that was lost, only the log knows.
      WEIR_CO_TRY(const auto end, co_await context_.admin.list_offsets(job->topic->name, {PartitionIndex(job->partition->index)}, client::kLatest, context_.patience()));
      const int64_t there = end.empty() ? 0 : end.front().offset.value();
      if (there != before) attempt = 0;
      before = there;
      note_records_in(*job, there);
      const Result<void> done = co_await write_from(job, there);
      if (done || context_.stop.stop_requested()) co_return done;
      if (!is_passing(done.error())) co_return done;
      context_.cluster.forget(job->topic->name);
      WEIR_CO_CHECK(co_await context_.cluster.back_off(attempt, done.error(), context_.patience()));
    }
    co_return fail(ErrorCode::kUnavailable, "the broker is no longer accepting records");
  }

  // What does not pass is told. A batch is out of order behind one that was refused: that one says why, unless its answer was
  // lost.
  static bool is_passing(const Error& error) {
    return client::is_transport_failure(error.code()) || error.code() == ErrorCode::kOutOfOrderSequenceNumber ||
           client::reaction_to(error.code()) != client::Reaction::kFail;
  }
  void note_records_in(Job& job, int64_t records) {
    records_ += static_cast<uint64_t>(records - job.records_in);
    job.records_in = records;
  }

  struct Flight {
    size_t under_way = 0;
    std::optional<Error> error;
    runtime::WaitQueue landed;
  };

  // Sends the batches whose records get `there` and higher offsets.
  Task<Result<void>> write_from(Job* job, int64_t there) {
    WEIR_CO_TRY(const client::TopicPtr topic, co_await context_.cluster.topic(job->topic->name, context_.patience()));
    const auto place = std::ranges::find(topic->partitions, PartitionIndex(job->partition->index), &client::Partition::index);
    if (place == topic->partitions.end() || place->leader == kNoBroker) co_return fail(ErrorCode::kLeaderNotAvailable, "no leader");
    WEIR_CO_TRY(const auto connection, co_await context_.cluster.broker(place->leader, rpc::Lane::kQuick, context_.patience()));
    WEIR_CO_TRY(BatchFile file, co_await BatchFile::open(disk_, fmt::format("{}/{}", args_.dir, job->partition->file)));
    job->map = OffsetMap();
    Flight flight;
    runtime::TaskGroup flying(context_.env.executor);
    Result<void> done;
    int64_t next = 0;
    while (!flight.error && !context_.stop.stop_requested()) {
      const auto batch = co_await file.next();
      if (!batch) done = fail(batch.error());
      if (!batch || !*batch) break;
      auto rewritten = rewrite_batch(**batch, job->partition->start, next, producer_, codecs_, job->map, job->has_checkpoints() ? &cuts_ : nullptr);
      if (!rewritten) {
        done = fail(rewritten.error());
        break;
      }
      const int64_t base = next;
      next += rewritten->records;
      if (rewritten->records == 0 || next <= there) continue;
      if (base < there) {
        done = fail(ErrorCode::kInvalidRequest, fmt::format("ends at offset {} in the cluster, in the middle of a batch of the backup; the partition was not restored from this backup", there));
        break;
      }
      while (flight.under_way >= (job->is_begun ? kRequestsAhead : 1) && !flight.error) {
        (void)co_await flight.landed.wait(context_.env.executor, Deadline::at(context_.env.executor.now() + kCommandTimeout));
      }
      if (flight.error) break;
      ++flight.under_way;
      flying.spawn(&send, this, &flight, job, connection, topic, std::move(*rewritten), base);
    }
    (void)co_await flying.join();
    if (!done) co_return done;
    if (flight.error) co_return fail(*flight.error);
    if (context_.stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
    if (next < there) co_return fail(ErrorCode::kInvalidRequest, fmt::format("ends at offset {} in the cluster and at {} in the backup", there, next));
    co_return Result<void>();
  }

  static Task<void> send(Restore* self, Flight* flight, Job* job, client::ConnectionPtr connection, client::TopicPtr topic, Rewritten batch, int64_t base) {
    // Not called off by Ctrl-C: what is under way is let in.
    const client::Patience patience{Deadline::at(self->context_.env.executor.now() + kCommandTimeout), {}};
    std::vector<client::ReadyBatch> batches;
    batches.push_back({PartitionIndex(job->partition->index), std::move(batch.bytes)});
    const auto told = co_await client::produce(std::move(connection), std::move(topic), std::move(batches), -1, patience);
    std::optional<Error> error;
    if (!told) {
      error = told.error();
    } else {
      const client::ProducedPartition& row = told->front();
      if (row.error_code != ErrorCode::kNone) {
        error = Error(row.error_code, row.error_message.value_or(std::string(name_of(row.error_code))));
      } else if (row.base_offset.value() != base) {
        error = Error(ErrorCode::kInvalidRequest, fmt::format("a batch was appended at offset {} instead of {}; another producer is writing to the partition\n"
                                                            "stop that producer first", row.base_offset, base));
      }
    }
    if (error && !flight->error) flight->error = std::move(error);
    if (!flight->error) {
      job->is_begun = true;
      self->note_records_in(*job, base + batch.records);
    }
    --flight->under_way;
    flight->landed.notify_all();
  }

  Task<Result<void>> set_options_at_the_end(const BackupTopic& topic) {
    if (is_finished(topic.name)) co_return Result<void>();
    const TopicPlan& plan = plan_.topics.at(topic.name);
    co_return co_await set_options(topic.name, plan.loading, plan.restored);
  }

  int64_t translated(const BackupPosition& position) const {
    for (const Job& job : jobs_) {
      if (job.topic->name == position.topic && job.partition->index == position.partition) return job.map.to_new(position.offset);
    }
    return 0;
  }

  Task<Result<void>> set_positions() {
    WEIR_CO_CHECK(co_await restore_group_configs(&context_, &manifest_));
    for (const BackupGroup& group : manifest_.groups) {
      client::CommittedOffsets offsets;
      for (const BackupPosition& one : group.positions) {
        offsets[{one.topic, PartitionIndex(one.partition)}] = {.offset = Offset(translated(one)), .metadata = one.metadata};
      }
      if (args_.resume) {
        WEIR_CO_TRY(const admin::GroupOffsets current, co_await admin::read_group_offsets(&context_.cluster, group.name, group.is_share, context_.patience()));
        std::erase_if(offsets, [&](const auto& one) { return is_finished(one.first.topic) && current.committed.contains(one.first); });
        if (offsets.empty()) continue;
      }
      const auto done = co_await admin::write_group_offsets(&context_.cluster, group.name, group.is_share, std::move(offsets), context_.patience());
      if (!done) co_return fail(done.error().within(fmt::format("offsets of group \"{}\"", group.name)));
    }
    co_return Result<void>();
  }

  std::string further_summary() const { return access_.plan().added.summary() + (sql_.objects() == 0 ? "" : ", " + counted(sql_.objects(), "SQL object")); }

  void report_notes() const {
    if (args_.cluster.json) return;
    for (const std::string& note : plan_.notes) fmt::print("{}\n", escape_controls(note));
  }

  void report_sql() const {
    if (!args_.cluster.json) fmt::print("{}", sql_.next_steps());
    std::fflush(stdout);
    for (const std::string& warning : sql_.warnings()) command::report_warning(warning);
  }

  void report_restored() const {
    const Duration took = context_.env.executor.now() - began_;
    size_t moved = 0;
    for (const Job& job : jobs_) moved += job.map.is_identity() ? 0 : 1;
    if (args_.cluster.json) {
      const Access& added = access_.plan().added;
      std::vector<std::string> warnings = plan_.warnings;
      warnings.insert(warnings.end(), sql_.warnings().begin(), sql_.warnings().end());
      fmt::print("{{\"restored\":{},\"topics\":{},\"records\":{},\"groups\":{},\"partitions_with_moved_offsets\":{},\"seconds\":{:.2f},"
                 "\"sql_objects\":{},\"resume_statements\":{},\"warnings\":{},\"notes\":{},\"group_configs\":{},\"recovery_open\":{},\"users\":{},\"acls\":{},\"quotas\":{}}}\n", json_string(args_.dir),
                 manifest_.topics.size(), records_, manifest_.groups.size(), moved, static_cast<double>(took.count()) * 1e-9, sql_.objects(),
                 codec::JsonWriter().array(sql_.paused()).take(), codec::JsonWriter().array(warnings).take(), codec::JsonWriter().array(plan_.notes).take(),
                 manifest_.group_configs.size(), sql_.is_recovery_open(), added.directory.users.size(), added.acls.size(), added.quotas.size());
      return;
    }
    fmt::print("restored {}, {}, {}{}, in {}\n", counted(manifest_.topics.size(), "topic"), counted(records_, "record"),
               groups_summary(manifest_), further_summary(), duration_text(took));
    if (moved > 0) {
      fmt::print("records were renumbered in {} partition{} whose log did not start at 0 or had gaps (compaction, transactions);\n"
                 "committed offsets were adjusted so that each group resumes at the same record\n", moved, moved == 1 ? "" : "s");
    }
  }

  ClientContext& context_;
  RestoreArgs args_;
  runtime::Disk& disk_;
  Manifest manifest_;
  AccessRestore access_{context_, args_, manifest_};
  SqlRestore sql_{context_, args_, manifest_};
  std::map<std::string, Uuid> existing_;  // topics of the backup that were there already
  std::map<std::string, RestoreStage> stages_;  // of those topics, with --resume
  bool is_in_use_ = false;  // the cluster
  SchemaRestore schemas_{context_, args_};
  RestorePlan plan_;
  std::vector<Job> jobs_;
  size_t next_job_ = 0;
  RestoredCuts cuts_;
  client::ProducerIdentity producer_;
  uint64_t records_ = 0;  // of all jobs: records_in
  std::optional<Error> error_;
  codec::Codecs codecs_;
  Progress progress_;
  MonoTime began_;
};

}  // namespace

Task<Result<void>> run_restore(ClientContext& context, RestoreArgs args) {
  Restore restore(context, std::move(args));
  co_return co_await restore.run();
}

}  // namespace weir::backup
