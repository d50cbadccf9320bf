#include "weir/storage/log_manager.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/runtime/task_group.h"
#include "weir/storage/log_directories.h"
#include "weir/storage/log_loader.h"
#include "weir/storage/shard_logs.h"

namespace weir::storage {
namespace {

constexpr Duration kSpaceInterval = 1s;
constexpr Duration kIdleFilePeriod = 20s;        // an unused file is closed after two to three periods
constexpr Duration kCheckpointPauseMin = 100ms;  // an interval of 0 would be a busy loop
constexpr Duration kProducerExpiryInterval = 10min;

}  // namespace

// Connects the log directories with the logs in them, and runs the periodic tasks.
class LogManager::Core {
 public:
  Core(runtime::Environment& given, LogManagerOptions manager_options)
      : environment(given),
        options(std::move(manager_options)),
        directories(environment, options),
        logs(environment, options, directories, stop, tasks),
        loader(environment, options, directories, logs, stop, tasks),
        tasks(environment.executor) {}
  ~Core() {
    for (const auto& directory : directories.all()) directory->health().flushes().abort();
  }
  Core(const Core&) = delete;
  Core& operator=(const Core&) = delete;

  Task<Result<void>> load();
  Task<Result<void>> save_start_offsets();
  Task<Result<void>> close(BrokerEpoch broker_epoch);

  runtime::Environment& environment;
  LogManagerOptions options;
  runtime::StopSource stop;
  LogDirectories directories;
  ShardLogs logs;
  LogLoader loader;
  runtime::TaskGroup tasks;  // last, because its coroutine frames use the members above

 private:
  // Errors: kCancelled (the manager is closing).
  Task<Result<void>> wait_interval(Duration duration) {
    return runtime::sleep_until(environment.executor, environment.executor.now() + duration, stop.token());
  }
  static Task<void> checkpoint_loop(Core* core, int64_t interval_ms, std::string_view file);
  static Task<void> space_loop(Core* core);
  static Task<void> producer_expiry_loop(Core* core);
};

Task<Result<void>> LogManager::Core::load() {
  WEIR_CO_CHECK(co_await loader.load());
  tasks.spawn(&Core::checkpoint_loop, this, options.recovery_point_checkpoint_ms, kRecoveryPointFile);
  tasks.spawn(&Core::checkpoint_loop, this, options.recovery_point_checkpoint_ms, kTxnIndexCheckpointFile);
  tasks.spawn(&Core::checkpoint_loop, this, options.log_start_checkpoint_ms, kLogStartFile);
  tasks.spawn(&Core::checkpoint_loop, this, options.high_watermark_checkpoint_ms, kReplicationFile);
  tasks.spawn(&Core::space_loop, this);
  tasks.spawn(&Core::producer_expiry_loop, this);
  loader.start_background_recovery();
  co_return Result<void>();
}

Task<void> LogManager::Core::checkpoint_loop(Core* core, int64_t interval_ms, std::string_view file) {
  for (;;) {
    const Result<void> slept = co_await core->wait_interval(std::max<Duration>(duration_of_ms(interval_ms), kCheckpointPauseMin));
    if (!slept) co_return;
    for (const auto& directory : core->directories.all()) {
      if (directory->is_offline()) continue;
      const Result<void> written = co_await directory->write_checkpoint(file);
      if (!written) core->environment.log.warning("checkpoint: {}", written.error().describe());
    }
  }
}

// A segment roll also expires producers, but an idle log never rolls.
Task<void> LogManager::Core::producer_expiry_loop(Core* core) {
  for (;;) {
    const Result<void> slept = co_await core->wait_interval(kProducerExpiryInterval);
    if (!slept) co_return;
    co_await core->logs.expire_producers();
  }
}

Task<void> LogManager::Core::space_loop(Core* core) {
  MonoTime period = core->environment.executor.now();
  for (;;) {
    if (core->environment.executor.now() - period >= kIdleFilePeriod) {
      period = core->environment.executor.now();
      core->logs.close_idle_files();
    }
    for (const auto& directory : core->directories.all()) {
      if (directory->is_offline()) continue;
      const int64_t usable_bytes = co_await directory->measure_space();
      co_await directory->resize_spare_file(usable_bytes, core->logs.size());
    }
    const Result<void> slept = co_await core->wait_interval(kSpaceInterval);
    if (!slept) co_return;
  }
}

Task<Result<void>> LogManager::Core::save_start_offsets() {
  if (options.planted_forget_start_offsets) co_return Result<void>();
  co_return co_await directories.write_checkpoint(kLogStartFile);
}

Task<Result<void>> LogManager::Core::close(BrokerEpoch broker_epoch) {
  WEIR_ASSERT(!stop.stop_requested());
  stop.request_stop();
  const Result<void> stopped = co_await tasks.join();
  WEIR_ASSERT(stopped.has_value());
  WEIR_CO_CHECK(co_await logs.structure_lock().acquire(environment.executor));
  const runtime::HeldPermit lock(logs.structure_lock());
  const std::vector<bool> failed = co_await logs.close_all();
  Result<void> all;
  for (size_t i = 0; i < directories.size(); ++i) {
    ManagedDirectory& directory = directories[i];
    Result<void> done = co_await directory.close_journal(!failed[i]);
    if (directory.is_offline()) {
      all = fail(directory.health().offline_error());
      continue;
    }
    if (done) done = co_await directory.write_checkpoints();
    if (done && failed[i])
      done = fail(ErrorCode::kKafkaStorageError, fmt::format("a log in {} was not closed cleanly", directory.path()));
    if (done && !logs.needs_recovery(i)) done = co_await directory.mark_clean(broker_epoch);
    if (!done) all = done;
  }
  logs.clear();
  for (const auto& directory : directories.all()) directory->unlock();
  co_return all;
}

LogManager::LogManager(std::unique_ptr<Core> core) : core_(std::move(core)) {}
LogManager::~LogManager() = default;

Task<Result<std::unique_ptr<LogManager>>> LogManager::open(runtime::Environment& environment, LogManagerOptions options) {
  auto core = std::make_unique<Core>(environment, std::move(options));
  WEIR_CO_CHECK(co_await core->directories.open(core->logs));
  co_return std::unique_ptr<LogManager>(new LogManager(std::move(core)));
}

LogServices LogManager::services(size_t directory) { return core_->logs.services(directory); }
const std::string& LogManager::cluster_id() const { return core_->directories.cluster_id(); }

std::vector<DirectoryInfo> LogManager::directories() const {
  std::vector<DirectoryInfo> rows;
  for (const auto& directory : core_->directories.all()) rows.push_back(directory->info());
  return rows;
}

void LogManager::set_cordoned(size_t directory, bool is_cordoned) { core_->directories[directory].set_cordoned(is_cordoned); }
void LogManager::set_recoveries_in_parallel(int most) { core_->options.recoveries_in_parallel_max = most; }
Task<Result<void>> LogManager::load() { return core_->load(); }

std::vector<FoundLog> LogManager::logs() const { return core_->logs.list(); }

std::vector<RecoveryLeft> LogManager::recovery_left() const { return core_->loader.recovery_left(); }
Task<std::optional<TopicPartition>> LogManager::next_recovered(runtime::StopToken stop) {
  return core_->loader.next_recovered(stop);
}
bool LogManager::is_recovering(std::string_view topic, PartitionIndex partition) const {
  return core_->logs.is_recovering(topic, partition);
}

Log* LogManager::find(std::string_view topic, PartitionIndex partition) const {
  const auto* entry = core_->logs.find(topic, partition);
  return entry == nullptr ? nullptr : entry->log.get();
}

Uuid LogManager::topic_id(std::string_view topic, PartitionIndex partition) const {
  const auto* entry = core_->logs.find(topic, partition);
  return entry == nullptr ? kZeroUuid : entry->topic_id;
}

size_t LogManager::directory_of(std::string_view topic, PartitionIndex partition) const {
  const auto* entry = core_->logs.find(topic, partition);
  WEIR_ASSERT(entry != nullptr, topic, partition);
  return entry->dir;
}

Task<Result<Log*>> LogManager::create_log(std::string topic, PartitionIndex partition, Uuid topic_id, LogOptions options,
                                          Existence existence) {
  return core_->logs.create_log({std::move(topic), partition, topic_id, options, existence});
}
Task<std::vector<Result<Log*>>> LogManager::create_logs(std::vector<NewLog> wanted) {
  return core_->logs.create_logs(std::move(wanted));
}
Task<Result<void>> LogManager::delete_log(std::string topic, PartitionIndex partition) {
  return core_->logs.remove_log(std::move(topic), partition, DirectoryKind::kDelete);
}
Task<Result<void>> LogManager::set_aside_stray(std::string topic, PartitionIndex partition) {
  return core_->logs.remove_log(std::move(topic), partition, DirectoryKind::kStray);
}
std::vector<LogManager::MoveLeft> LogManager::moves_left() const { return core_->logs.interrupted_moves(); }
bool LogManager::has_copy(const TopicPartition& partition) const { return core_->logs.has_copy(partition); }
const Log* LogManager::copy_of(const TopicPartition& partition, size_t directory) const {
  return core_->logs.copy_of(partition, directory);
}
Task<Result<Log*>> LogManager::begin_move(TopicPartition partition, size_t directory) {
  return core_->logs.begin_move(std::move(partition), directory);
}
Task<Result<void>> LogManager::finish_move(TopicPartition partition) { return core_->logs.finish_move(std::move(partition)); }
Task<void> LogManager::drop_move(TopicPartition partition) { return core_->logs.drop_move(std::move(partition)); }
void LogManager::prefer_directory(TopicPartition partition, size_t directory) {
  core_->logs.prefer_directory(std::move(partition), directory);
}
Task<Result<void>> LogManager::save_start_offsets() { return core_->save_start_offsets(); }
Task<Result<void>> LogManager::write_checkpoints() { return core_->directories.write_checkpoints(); }
Task<Result<void>> LogManager::close(BrokerEpoch broker_epoch) { return core_->close(broker_epoch); }

}  // namespace weir::storage
