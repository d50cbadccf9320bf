// weir backup: a copy of topics, their options and the positions of groups, through the protocol alone.
//
// Consistent in this sense: positions of groups are read first, then the end of every partition, then the records below those
// ends. So every position in the backup lies within the records in the backup, and no transaction is in it by half: the end
// is the last stable offset, and records of aborted transactions are left out.
#include <algorithm>
#include <cstdio>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/backup/access.h"
#include "weir/backup/groups.h"
#include "weir/backup/manifest.h"
#include "weir/backup/recovery_record.h"
#include "weir/backup/run.h"
#include "weir/backup/sql_backup.h"
#include "weir/backup/stall.h"
#include "weir/backup/verify.h"
#include "weir/base/amounts.h"
#include "weir/protocol/weir/balance_state.h"
#include "weir/base/crc32c.h"
#include "weir/client/consumer.h"
#include "weir/codec/json_writer.h"
#include "weir/command/gaps.h"
#include "weir/command/json_text.h"
#include "weir/command/progress.h"
#include "weir/command/when.h"
#include "weir/streams/cut.h"

namespace weir::backup {

using command::find_topic;
using command::gap_text;
using command::iso_text;
using command::json_string;
using command::kDone;
using command::kFailed;
using command::report;

namespace {

constexpr size_t kPartitionsAtOnceMax = 256;  // files open at a time
constexpr size_t kWriteBytes = 1 << 20;

// The file of one partition while it is written.
struct OutFile {
  BackupPartition* partition = nullptr;
  std::string topic;
  std::unique_ptr<runtime::File> file;
  Bytes waiting;
};

class Backup {
 public:
  Backup(ClientContext& context, BackupArgs args) : context_(context), args_(std::move(args)), disk_(context.env.disk) {}

  Task<Result<void>> run() {
    if (const Result<void> prepared = co_await prepare_directory(); !prepared) co_return fail(with_disk_hint(prepared.error()));
    Result<void> done = co_await copy();
    progress_.finish();
    if (!done) {
      // Nothing half done stays, and no directory that was made for it.
      (void)co_await disk_.remove_all(args_.dir + "/topics");
      (void)co_await disk_.remove_all(args_.dir + "/sql");
      (void)co_await disk_.remove(path(kAccessFile));
      (void)co_await disk_.remove(path(kChecksumName));
      (void)co_await disk_.remove(path(kUnfinishedName));
      if (made_directory_) {
        const auto left = co_await disk_.list(args_.dir);
        if (left && left->empty()) (void)co_await disk_.remove_all(args_.dir);
      }
      co_return fail(with_disk_hint(done.error()));
    }
    report_done();
    if (manifest_.omissions.empty()) co_return done;
    co_return fail(ErrorCode::kPolicyViolation, fmt::format("the backup is incomplete; what it contains can be restored\n{}", fmt::join(manifest_.omissions, "\n")));
  }

 private:
  std::string path(std::string_view name) const { return fmt::format("{}/{}", args_.dir, name); }
  std::string_view dir_option() const { return args_.tails.empty() ? "--to" : "--backup-dir"; }

  // The general hints for these errors name --data-dir.
  Error with_disk_hint(const Error& error) const {
    const bool is_full = error.code() == ErrorCode::kNoSpace;
    if (!is_full && error.code() != ErrorCode::kPermissionDenied) return error;
    return Error(error.code(), fmt::format("{}\n{}, or choose another directory with {}", error.message(),
                                           is_full ? "free some space on that disk" : "change the directory's permissions", dir_option()));
  }

  Task<Result<void>> prepare_directory() {
    const Result<runtime::DirEntry> there = co_await disk_.stat(args_.dir);
    made_directory_ = !there && there.error().code() == ErrorCode::kNotFound;
    WEIR_CO_CHECK(co_await disk_.create_directories(args_.dir));
    WEIR_CO_TRY(const auto entries, co_await disk_.list(args_.dir));
    const bool is_unfinished = std::ranges::any_of(entries, [](const auto& one) { return one.name == kUnfinishedName; });
    if (!entries.empty() && !is_unfinished) {
      co_return fail(ErrorCode::kAlreadyExists, fmt::format("{} is not empty\nspecify a new or empty directory with {}", args_.dir, dir_option()));
    }
    if (is_unfinished) WEIR_CO_CHECK(co_await disk_.remove_all(args_.dir + "/topics"));
    if (is_unfinished) WEIR_CO_CHECK(co_await disk_.remove_all(args_.dir + "/sql"));
    if (is_unfinished) (void)co_await disk_.remove(path(kAccessFile));
    co_return co_await write_file_atomically(disk_, path(kUnfinishedName), to_bytes("a backup is in progress; it is incomplete until backup.json exists\n"));
  }

  Task<Result<void>> copy() {
    began_ = context_.env.executor.now();
    WEIR_CO_TRY(const auto known, co_await context_.cluster.all_topics(context_.patience()));
    manifest_.cluster = context_.cluster.cluster_id();
    manifest_.made = iso_text(context_.env.clock.wall_ms());
    for (const client::TopicPtr& topic : known) report_missing_leader(*topic);
    if (!args_.no_groups) WEIR_CO_CHECK(co_await back_up_groups(&context_, &manifest_));
    // --topic asks for no complete list of groups.
    if (!args_.topics.empty()) manifest_.group_warnings.append_range(std::exchange(manifest_.omissions, {}));
    // The position of a source with a connector must not be ahead of its records.
    const bool has_sql = args_.topics.empty() && !args_.no_sql;
    for (const client::TopicPtr& topic : known) {
      if (has_sql && topic->name.starts_with(streams::kCheckpointTopicPrefix)) WEIR_CO_CHECK(co_await add_topic(topic));
    }
    for (const client::TopicPtr& topic : known) {
      if (args_.topics.empty() ? !topic->is_internal && !is_topic_of_sql_group(topic->name, args_.sql_group) : std::ranges::find(args_.topics, topic->name) != args_.topics.end()) WEIR_CO_CHECK(co_await add_topic(topic));
    }
    for (const std::string& name : args_.topics) {
      if (std::ranges::find(manifest_.topics, name, &BackupTopic::name) == manifest_.topics.end()) WEIR_CO_CHECK(co_await find_topic(context_, name));
    }
    const MonoTime ends_read = context_.env.executor.now();
    if (has_sql) WEIR_CO_CHECK(co_await add_sql());
    if (args_.topics.empty() && !args_.no_users) WEIR_CO_CHECK(co_await add_access());  // later, so that it has the owners of the objects
    if (args_.tails.empty()) WEIR_CO_CHECK(co_await back_up_recoveries(&context_, &manifest_));
    if (!args_.topics.empty() && !args_.no_sql) warnings_.emplace_back("SQL objects are not included, because --topic selects only some topics");
    keep_holding_sql_groups(manifest_);
    keep_positions_of_topics();
    if (!args_.topics.empty()) omit_unrelated_group_configs(manifest_, warnings_);
    warnings_.insert(warnings_.end(), manifest_.group_warnings.begin(), manifest_.group_warnings.end());
    for (const auto& topic : manifest_.topics) for (const auto& one : topic.partitions) offsets_total_ += static_cast<uint64_t>(one.end - one.start);
    WEIR_CO_CHECK(co_await copy_records(true));
    WEIR_CO_CHECK(co_await copy_records(false));
    if (!with_gaps_.empty() && !args_.allow_gaps) {
      manifest_.omissions.push_back(fmt::format("records of {} were deleted before they were copied; raise the retention, or use --allow-gaps", counted(with_gaps_.size(), "partition")));
    }
    std::erase_if(unstable_, [&](const UnstablePartition& one) {  // the state of a SQL job may have raised the end
      const auto topic = std::ranges::find(manifest_.topics, one.key.topic, &BackupTopic::name);
      return topic->partitions[static_cast<size_t>(one.key.index.value())].end > one.stable_end.value();
    });
    WEIR_CO_TRY(const auto partial, co_await warn_about_open_transactions(&context_, std::move(unstable_), ends_read));
    warnings_.insert(warnings_.end(), partial.begin(), partial.end());
    const std::string text = manifest_text(manifest_);
    WEIR_CO_CHECK(co_await write_file_atomically(disk_, path(kChecksumName), to_bytes(manifest_checksum(text) + "\n")));
    WEIR_CO_CHECK(co_await write_file_atomically(disk_, path(kManifestName), to_bytes(text)));
    WEIR_CO_CHECK(co_await disk_.remove(path(kUnfinishedName)));
    co_return co_await disk_.sync_directory(args_.dir);
  }

  // The requests that follow wait for a leader.
  void report_missing_leader(const client::Topic& topic) const {
    if (!args_.topics.empty() && std::ranges::find(args_.topics, topic.name) == args_.topics.end()) return;
    const auto found = std::ranges::find(topic.partitions, kNoBroker, &client::Partition::leader);
    if (found != topic.partitions.end()) report("the backup may have to wait: " + no_leader_text({topic.name, found->index}));
  }

  Task<Result<void>> add_sql() {
    auto warnings = co_await back_up_sql(&context_, args_.sql_group, args_.dir, &manifest_);
    if (!warnings && warnings.error().code() == ErrorCode::kCancelled) co_return fail(warnings.error());
    if (!warnings) {
      co_return fail(warnings.error().with_message(fmt::format("cannot back up the SQL objects: {}\nuse --no-sql to back up only the topics", warnings.error().message())));
    }
    warnings_.insert(warnings_.end(), warnings->begin(), warnings->end());
    constexpr std::string_view kCatalogSuffix = "-catalog";
    for (const BackupTopic& topic : manifest_.topics) {
      if (!topic.name.ends_with(kCatalogSuffix)) continue;
      const std::string group = topic.name.substr(0, topic.name.size() - kCatalogSuffix.size());
      if (std::ranges::count(manifest_.topics, group + "-status", &BackupTopic::name) == 0) continue;
      warnings_.push_back(fmt::format("if topic {0}-catalog belongs to weir sql run --group {0}, its jobs cannot continue after a restore\n"
                                      "use --sql-group {0} to include them", group));
    }
    co_return Result<void>();
  }

  Task<Result<void>> add_access() {
    Result<Access> saved = co_await back_up_access(&context_, args_.dir, &manifest_);
    if (!saved && saved.error().code() == ErrorCode::kCancelled) co_return fail(saved.error());
    if (!saved) {
      co_return fail(saved.error().with_message(fmt::format("cannot back up users, ACLs and quotas: {}\nuse --no-users to omit them", saved.error().message())));
    }
    access_ = std::move(*saved);
    if (!access_.directory.has_details && !access_.directory.users.empty())
      warnings_.emplace_back("the backup has only the names of the users, because this cluster does not export credentials");
    co_return Result<void>();
  }

  void keep_positions_of_topics() {
    for (BackupGroup& group : manifest_.groups) {
      std::erase_if(group.positions, [&](const BackupPosition& one) {
        const auto topic = std::ranges::find(manifest_.topics, one.topic, &BackupTopic::name);
        return topic == manifest_.topics.end() || static_cast<size_t>(one.partition) >= topic->partitions.size() || one.offset < 0;
      });
    }
    std::erase_if(manifest_.groups, [](const BackupGroup& group) { return group.positions.empty(); });
  }

  // Removes the options that automatic balancing has set for the duration of its moves.
  Task<Result<void>> omit_temporary_options(BackupTopic& topic) {
    const std::string option = "min.insync.replicas";
    const auto is_throttle = [](const auto& one) { return one.first.ends_with(".throttled.replicas") && one.second.contains(kRoundThrottleMark); };
    const auto throttles_all = [](const auto& one) { return one.first.ends_with(".throttled.replicas") && one.second == "*"; };
    const bool may_be_moving = std::erase_if(topic.configs, is_throttle) > 0 || std::ranges::any_of(topic.configs, throttles_all);
    const auto saved = std::ranges::find(topic.configs, option, &SavedConfigs::value_type::first);
    if (!may_be_moving || saved == topic.configs.end()) co_return Result<void>();
    const client::Resource all_brokers{client::ResourceType::kBroker, ""};
    const auto state = co_await context_.admin.describe_configs(all_brokers, context_.patience());
    if (!state && state.error().code() != ErrorCode::kClusterAuthorizationFailed) co_return fail(state.error());
    if (!state) {
      warnings_.push_back(fmt::format("{}={} of topic \"{}\" may be a temporary value of automatic balancing; checking that needs the "
                                      "\"describe-configs\" permission on the cluster", option, saved->second, topic.name));
      co_return Result<void>();
    }
    // The moves may have ended before the state was read.
    const client::Resource resource{client::ResourceType::kTopic, topic.name};
    WEIR_CO_TRY(const auto latest, co_await context_.admin.describe_configs(resource, context_.patience()));
    const auto current = std::ranges::find(latest, option, &client::ConfigEntry::name);
    const auto temporary = std::ranges::find(*state, temporary_value_key(topic.name, option), &client::ConfigEntry::name);
    const bool is_still_set = current != latest.end() && current->source == client::ConfigSource::kTopic;
    if (!is_still_set || (temporary != state->end() && temporary->value == saved->second)) topic.configs.erase(saved);
    co_return Result<void>();
  }

  Task<Result<void>> add_topic(client::TopicPtr topic) {
    BackupTopic kept;
    kept.name = topic->name;
    kept.id = topic->id;
    for (const client::Partition& one : topic->partitions) kept.replication_factor = std::max(kept.replication_factor, static_cast<int16_t>(one.replicas.size()));
    const auto configs = co_await context_.admin.describe_configs({client::ResourceType::kTopic, topic->name}, context_.patience());
    if (!configs) co_return fail(configs.error().within(fmt::format("configuration of topic \"{}\"", topic->name)));
    SavedConfigs& inherited = kept.inherited_configs.emplace();
    for (const client::ConfigEntry& one : *configs) {
      if (one.value) (one.source == client::ConfigSource::kTopic ? kept.configs : inherited).emplace_back(one.name, *one.value);
    }
    WEIR_CO_CHECK(co_await omit_temporary_options(kept));
    const auto high = co_await context_.admin.list_offsets(topic->name, {}, client::kLatest, context_.patience());
    if (!high) co_return fail(high.error().within(fmt::format("cannot back up topic \"{}\"", topic->name)));
    WEIR_CO_TRY(const auto ends, co_await context_.admin.list_offsets(topic->name, {}, client::kLatest, context_.patience(), client::Isolation::kReadCommitted));
    WEIR_CO_TRY(const auto starts, co_await context_.admin.list_offsets(topic->name, {}, client::kEarliest, context_.patience(), client::Isolation::kReadCommitted));
    for (size_t i = 0; i < ends.size() && i < starts.size(); ++i) {
      kept.partitions.push_back({.index = ends[i].partition.value(), .start = std::min(starts[i].offset, ends[i].offset).value(), .end = ends[i].offset.value()});
      if (!args_.tails.empty()) keep_tail(topic->name, kept.partitions.back(), high->at(i).offset);
      else if (i < high->size() && ends[i].offset < (*high)[i].offset) unstable_.push_back({{topic->name, ends[i].partition}, ends[i].offset, (*high)[i].offset});
    }
    manifest_.topics.push_back(std::move(kept));
    co_return Result<void>();
  }

  // An open transaction cannot end in a read-only topic, and hides the later records from a read_committed consumer.
  void keep_tail(const std::string& topic, BackupPartition& partition, Offset high_watermark) {
    const auto tail = args_.tails.find({topic, PartitionIndex(partition.index)});
    if (tail != args_.tails.end() && partition.end < high_watermark.value()) {
      partition.end = high_watermark.value();
      uncommitted_.insert(tail->first);
      warnings_.push_back(fmt::format("{}-{} has an open transaction, so its backup includes uncommitted and aborted records", topic, partition.index));
    }
    partition.start = tail == args_.tails.end() ? partition.end : std::clamp(tail->second.value(), partition.start, partition.end);
  }

  Task<Result<void>> copy_records(bool read_committed) {
    std::vector<OutFile> all;
    for (BackupTopic& topic : manifest_.topics) {
      for (BackupPartition& one : topic.partitions) {
        if (uncommitted_.contains({topic.name, PartitionIndex(one.index)}) == read_committed) continue;
        if (one.start < one.end) all.push_back({&one, topic.name, nullptr, {}});
      }
    }
    for (size_t at = 0; at < all.size(); at += kPartitionsAtOnceMax) {
      const std::span<OutFile> some = std::span(all).subspan(at, std::min(kPartitionsAtOnceMax, all.size() - at));
      client::Consumer consumer(context_.cluster, {.read_committed = read_committed, .passes_gaps = true});
      Result<void> done = co_await copy_some(&consumer, some);
      co_await consumer.close();
      if (!done) co_return done;
    }
    co_return Result<void>();
  }

  Task<Result<void>> copy_some(client::Consumer* consumer, std::span<OutFile> files) {
    std::map<client::PartitionKey, OutFile*> open;
    for (OutFile& one : files) {
      const client::PartitionKey key{one.topic, PartitionIndex(one.partition->index)};
      consumer->assign(key.topic, key.index, {client::Start::Kind::kOffset, one.partition->start});
      open.emplace(key, &one);
    }
    StallWatch stall(context_);
    for (uint64_t last_sum = 0; !open.empty();) {
      uint64_t sum = 0;  // of the positions, which also advance over aborted records
      for (auto at = open.begin(); at != open.end();) {
        const auto position = consumer->position(at->first.topic, at->first.index);
        if (position) sum += static_cast<uint64_t>(position->value());
        if (!position || position->value() < at->second->partition->end) {
          ++at;
          continue;
        }
        consumer->unassign(at->first.topic, at->first.index);
        WEIR_CO_CHECK(co_await close_file(at->second));
        at = open.erase(at);
      }
      show();
      if (open.empty()) break;
      if (std::exchange(last_sum, sum) != sum) stall.note_progress();
      else WEIR_CO_CHECK(co_await stall.check(consumer, open.begin()->first, open.begin()->second->partition->end));
      WEIR_CO_TRY(const auto batch, co_await consumer->poll({Deadline::at(context_.env.executor.now() + 200ms), context_.stop}));
      while (const std::optional<client::Gap> gap = consumer->take_gap()) pass(*gap, open);
      if (!batch) continue;
      const auto mine = open.find({batch->topic, batch->partition});
      if (mine == open.end() || batch->records.front().offset.value() >= mine->second->partition->end) continue;
      WEIR_CO_CHECK(co_await add_batch(mine->second, *batch));
    }
    co_return Result<void>();
  }

  // Retention was faster. What was copied before stays; a partition of which there is nothing yet begins behind it.
  void pass(const client::Gap& gap, const std::map<client::PartitionKey, OutFile*>& open) {
    report(gap_text(gap));
    offsets_done_ += static_cast<uint64_t>(gap.next - gap.first);
    const auto mine = open.find(gap.partition);
    if (mine == open.end()) return;
    BackupPartition& partition = *mine->second->partition;
    if (gap.first.value() < partition.end) with_gaps_.insert(gap.partition);
    if (mine->second->file != nullptr) return;
    partition.start = std::min(gap.next.value(), partition.end);
  }

  Task<Result<void>> add_batch(OutFile* out, const client::ConsumedBatch& batch) {
    BackupPartition& partition = *out->partition;
    // Of the first batch those below `start` do not count. A later one that begins in a gap is kept whole.
    size_t count = batch.records.size();
    if (out->file != nullptr) {
      WEIR_CO_TRY(const record::BatchView view, record::BatchView::parse(batch.bytes.view()));
      count = static_cast<size_t>(view.record_count());
    }
    if (out->file == nullptr) {
      partition.file = backup_file_name(out->topic, partition.index, partition.start);
      const std::string full = path(partition.file);
      WEIR_CO_CHECK(co_await disk_.create_directories(runtime::parent_directory(full)));
      WEIR_CO_TRY(out->file, co_await disk_.open(full, runtime::OpenMode::kCreate));
    }
    const ByteView bytes = batch.bytes.view();
    out->waiting.insert(out->waiting.end(), bytes.begin(), bytes.end());
    partition.records += count;
    // The position of a SQL job, which can be the end, may be inside a batch.
    partition.end = std::max(partition.end, batch.records.back().offset.next().value());
    offsets_done_ += static_cast<uint64_t>(batch.records.size());
    if (out->waiting.size() >= kWriteBytes) co_return co_await write_waiting(out);
    co_return Result<void>();
  }

  Task<Result<void>> write_waiting(OutFile* out) {
    if (out->waiting.empty()) co_return Result<void>();
    const ByteView part(out->waiting);
    WEIR_CO_CHECK(co_await out->file->write_at(out->partition->bytes, {&part, 1}));
    out->partition->crc = crc32c(part, out->partition->crc);
    out->partition->bytes += part.size();
    out->waiting.clear();
    co_return Result<void>();
  }

  Task<Result<void>> close_file(OutFile* out) {
    if (out->file == nullptr) co_return Result<void>();
    WEIR_CO_CHECK(co_await write_waiting(out));
    WEIR_CO_CHECK(co_await out->file->sync_data());
    out->file.reset();
    const std::string full = path(out->partition->file);
    co_return co_await disk_.sync_directory(runtime::parent_directory(full));
  }

  void show() {
    const MonoTime now = context_.env.executor.now();
    progress_.show({.what = "backup", .done = std::min(offsets_done_, offsets_total_), .total = offsets_total_, .elapsed = now - began_}, now);
  }

  void report_done() const {
    const Duration took = context_.env.executor.now() - began_;
    for (const std::string& warning : warnings_) command::report_warning(warning);
    if (!args_.tails.empty()) return;
    const uint64_t objects = manifest_.sql ? manifest_.sql->objects : 0;
    if (args_.cluster.json) {
      fmt::print("{{\"backup\":{},\"topics\":{},\"records\":{},\"bytes\":{},\"groups\":{},\"seconds\":{:.2f},\"sql_objects\":{},\"warnings\":{},\"group_configs\":{},"
                 "\"users\":{},\"acls\":{},\"quotas\":{},\"omissions\":{}}}\n", json_string(args_.dir), manifest_.topics.size(),
                 manifest_.records(), manifest_.bytes(), manifest_.groups.size(), static_cast<double>(took.count()) * 1e-9, objects,
                 codec::JsonWriter().array(warnings_).take(), manifest_.group_configs.size(), access_.directory.users.size(), access_.acls.size(),
                 access_.quotas.size(), codec::JsonWriter().array(manifest_.omissions).take());
      return;
    }
    fmt::print("{}: {}, {}, {}, {}{}, in {}\n", args_.dir, counted(manifest_.topics.size(), "topic"), counted(manifest_.records(), "record"),
               bytes_text(static_cast<double>(manifest_.bytes())), groups_summary(manifest_) + access_.summary(),
               objects == 0 ? "" : ", " + counted(objects, "SQL object"), duration_text(took));
  }

  ClientContext& context_;
  BackupArgs args_;
  runtime::Disk& disk_;
  Manifest manifest_;
  Access access_;
  std::vector<std::string> warnings_;
  std::set<client::PartitionKey> with_gaps_;
  std::vector<UnstablePartition> unstable_;
  std::set<client::PartitionKey> uncommitted_;
  Progress progress_;
  MonoTime began_;
  bool made_directory_ = false;
  uint64_t offsets_total_ = 0;
  uint64_t offsets_done_ = 0;
};

Task<int> run_verify(runtime::Environment& env, std::string dir, bool json) {
  Progress progress;
  const auto report_of = co_await verify_backup(env, std::move(dir), progress);
  progress.finish();
  if (!report_of) {
    report(report_of.error());
    co_return kFailed;
  }
  for (const std::string& finding : report_of->findings) report(finding);
  if (json) {
    fmt::print("{{\"topics\":{},\"records\":{},\"bytes\":{},\"findings\":{},\"sql_objects\":{}}}\n", report_of->topics, report_of->records, report_of->bytes, report_of->findings.size(),
               report_of->sql_objects);
  } else if (report_of->findings.empty()) {
    fmt::print("backup verified: {}, {}, {}{}\n", counted(report_of->topics, "topic"), counted(report_of->records, "record"),
               report_of->sql_objects == 0 ? "" : counted(report_of->sql_objects, "SQL object") + ", ", bytes_text(static_cast<double>(report_of->bytes)));
  }
  co_return report_of->findings.empty() ? kDone : kFailed;
}

}  // namespace

Task<Result<void>> run_backup(ClientContext& context, BackupArgs args) {
  Backup backup(context, std::move(args));
  co_return co_await backup.run();
}

int verify_backup(const BackupArgs& args) {
  runtime::RealProcess process({.log_level = LogLevel::kError});
  return process.run(run_verify, args.dir, args.cluster.json);
}

}  // namespace weir::backup
