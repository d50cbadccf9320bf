#include "arrivals_system.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/client/transaction.h"
#include "weir/connect/source_topics.h"
#include "weir/engine/engine.h"
#include "weir/node/node.h"

namespace weir::sim::arrivals {

using runtime::Task;

namespace {

constexpr uint16_t kBrokerPort = 9092;
constexpr Duration kCallTimeMax = 120s;
constexpr int64_t kRecoveryMs = 3'000;
constexpr int64_t kGroupRecoveryMs = 15'000;
constexpr size_t kRowsShownMax = 6;
constexpr size_t kRecordsTracedMax = 500;
constexpr size_t kFiringsMax = 10'000;

// The other planted bugs change a statement, a clock or the model of the database.
constexpr std::pair<std::string_view, streams::PlantedBug> kJobBugs[] = {
    {"silence_moves_watermark", streams::PlantedBug::kSilenceMovesWatermark},
    {"no_barrier", streams::PlantedBug::kNoBarrier},
    {"barrier_at_stable_offset", streams::PlantedBug::kBarrierAtStableOffset},
    {"publish_held_epochs", streams::PlantedBug::kPublishHeldEpochs},
    {"cut_before_gap", streams::PlantedBug::kCutBeforeGap},
    {"views_without_cuts", streams::PlantedBug::kViewsWithoutCuts},
    {"no_delete_repair", streams::PlantedBug::kNoDeleteRepair},
};

template <typename T>
Result<T> run_call(runtime::SimWorld& world, runtime::SimNode& machine, Task<Result<T>> task, std::string_view what) {
  std::optional<Result<T>> result = world.try_run(machine, std::move(task), kCallTimeMax);
  if (!result) violate("no-response", std::string(what));
  return std::move(*result);
}

template <typename T>
T complete(runtime::SimWorld& world, runtime::SimNode& machine, Task<Result<T>> task, std::string_view what) {
  Result<T> result = run_call(world, machine, std::move(task), what);
  if (!result) violate("failed-call", fmt::format("{}: {}", what, result.error().describe()));
  return *std::move(result);
}

// Applies the changes of a subscription. Each epoch adds an element to `states`.
void apply_changes(const columnar::Batch& batch, int64_t& epoch, std::vector<Rows>& states) {
  constexpr size_t kWeightColumn = 2;
  for (uint32_t i = 0; i < batch.rows; ++i) {
    const int64_t previous = std::exchange(epoch, number_of(batch.columns[0]->value(i)));
    if (previous != epoch) states.push_back(states.empty() ? Rows() : states.back());
    Row row;
    for (size_t column = kWeightColumn + 1; column < batch.columns.size(); ++column)
      row.push_back(number_of(batch.columns[column]->value(i)));
    Rows& rows = states.back();
    const int64_t weight = number_of(batch.columns[kWeightColumn]->value(i));
    // The deletion of an absent row is kept as a row, so that the state is wrong.
    if (weight != -1 || std::erase(rows, row) != 1) rows.insert(rows.end(), std::abs(weight), row);
  }
}

Task<void> run_broker_process(runtime::Environment env, node::NodeOptions options) {
  node::Node node(env, std::move(options));
  const Result<void> ended = co_await node.run({});
  if (!ended) env.log.error("the broker failed: {}", ended.error().describe());
}

struct RecordCollector final : connect::CommittedRecords::Visitor {
  void on_record(std::string_view key, std::optional<std::string_view> value) override {
    records.push_back({.topic = {}, .key = std::string(key), .value = std::optional<std::string>(value)});
  }
  std::vector<Record> records;
};

}  // namespace

void violate(const char* checker, std::string message) { throw Violation{checker, std::move(message)}; }

int64_t number_of(const columnar::Value& value) {
  if (value.is_null()) return kNull;
  if (value.type.kind == columnar::TypeKind::kTimestamptz) return std::get<int64_t>(value.datum) / 1000;
  return std::stoll(columnar::text_of(value));
}

std::string text_of(const Rows& rows) {
  std::string text = fmt::format("{} rows", rows.size());
  for (size_t i = 0; i < std::min(rows.size(), kRowsShownMax); ++i) {
    std::vector<std::string> values;
    for (const int64_t value : rows[i]) values.push_back(value == kNull ? "NULL" : std::to_string(value));
    text += fmt::format(" ({})", fmt::join(values, ", "));
  }
  return text;
}

std::string difference(const Rows& actual, const Rows& expected) {
  if (actual == expected) return "";
  Rows missing;
  Rows unexpected;
  std::ranges::set_difference(expected, actual, std::back_inserter(missing));
  std::ranges::set_difference(actual, expected, std::back_inserter(unexpected));
  return fmt::format("missing: {}; unexpected: {}", text_of(missing), text_of(unexpected));
}

struct System::EngineProcess {
  EngineProcess(runtime::Environment environment, engine::EngineOptions options)
      : env(environment), cluster(env, {.bootstrap = {{"broker", kBrokerPort}}}), engine(env, cluster, std::move(options)) {}

  static Task<void> run(EngineProcess* self) {
    Result<void> result = co_await self->engine.open();
    self->is_open = result.has_value();
    if (result) result = co_await self->engine.run(self->stop.token());
    if (!result) self->env.log.error("the engine failed: {}", result.error().describe());
    self->has_ended = true;
  }

  static Task<void> subscribe(EngineProcess* self, std::string view, std::vector<std::vector<Rows>>* subscriptions) {
    runtime::Executor& executor = self->env.executor;
    while (!self->stop.stop_requested()) {
      Result<engine::FetchedRows> fetched = fail(ErrorCode::kUnavailable);
      if (self->is_open) fetched = co_await self->engine.open_cursor("SUBSCRIBE " + view, /*prefers_log_order=*/false);
      if (fetched) subscriptions->emplace_back();
      for (int64_t epoch = -1; fetched;) {
        for (const columnar::Batch& batch : fetched->batches) apply_changes(batch, epoch, subscriptions->back());
        fetched = co_await self->engine.fetch(fetched->cursor);
      }
      (void)co_await runtime::sleep_until(executor, executor.now() + (self->is_open ? 500ms : 5ms));
    }
  }

  runtime::Environment env;
  client::Cluster cluster;
  engine::Engine engine;
  runtime::StopSource stop;
  bool is_open = false;
  bool has_ended = false;
};

struct System::Client {
  explicit Client(runtime::Environment environment) : env(environment), cluster(env, {.bootstrap = {{"broker", kBrokerPort}}}) {}

  Task<Result<void>> write(std::vector<Record> records, WriteMode mode) {
    if (mode != WriteMode::kPlain) WEIR_CO_CHECK(co_await transaction.begin({}));
    std::vector<client::Delivery> deliveries;
    for (const Record& record : records) {
      client::OutRecord out{.topic = record.topic,
                            .partition = PartitionIndex(static_cast<int32_t>(record.partition)),
                            .timestamp = record.timestamp_ms};
      if (record.key) out.key = as_bytes(*record.key);
      if (record.value) out.value = as_bytes(*record.value);
      auto sending = mode == WriteMode::kPlain ? producer.send(out, {}) : transaction.send(out, {});
      WEIR_CO_TRY(client::Delivery delivery, co_await std::move(sending));
      deliveries.push_back(std::move(delivery));
    }
    WEIR_CO_CHECK(co_await producer.flush({}));
    for (client::Delivery& delivery : deliveries) WEIR_CO_CHECK(co_await delivery.wait(env.executor, {}));
    if (mode == WriteMode::kCommit) WEIR_CO_CHECK(co_await transaction.commit({}));
    if (mode == WriteMode::kAbort) WEIR_CO_CHECK(co_await transaction.abort({}));
    co_return Result<void>();
  }

  runtime::Environment env;
  client::Cluster cluster;
  client::Admin admin{cluster};
  client::Producer producer{cluster, {}};
  client::Transaction transaction{cluster, {.id = "arrivals"}};
};

System::System(Trial& trial, SystemOptions options)
    : trial_(trial),
      world_(trial.world),
      options_(options),
      random_(world_.stream("arrivals", "faults")),
      has_faults_(random_.chance(50)),
      broker_(world_.add_node("broker")),
      client_machine_(world_.add_node("client")),
      client_(std::make_unique<Client>(client_machine_.environment())),
      members_(random_.chance(12) ? 2 : 1) {
  // The clock of a machine starts when it is added.
  for (size_t i = 0; i < members_.size(); ++i) members_[i].machine = &world_.add_node(fmt::format("sql{}", i));
  start_broker();
  world_.run_for(1s);
  for (Member& member : members_) start_engine(member);
  if (members_.size() > 1) world_.reached("arrivals: two engines formed a group");
}

// The tasks must end before the objects that they use.
System::~System() {
  world_.crash(client_machine_);
  for (const Member& member : members_) {
    if (member.machine->is_up()) world_.crash(*member.machine);
  }
}

void System::start_broker() {
  node::NodeOptions options = node::node_options({"/data"}, BrokerId(1), {"broker", kBrokerPort}, {"broker", kBrokerPort + 1});
  options.planted_transactions.marker_delay_max_ms = options_.marker_delay_max_ms;
  options.static_config["offsets.topic.num.partitions"] = "1";
  options.static_config["transaction.state.log.num.partitions"] = "1";
  if (options_.tombstone_retention_ms > 0) {
    options.static_config["log.cleaner.delete.retention.ms"] = std::to_string(options_.tombstone_retention_ms);
    options.static_config["log.cleaner.backoff.ms"] = "1000";
    options.static_config["log.cleaner.min.cleanable.ratio"] = "0.01";
    options.static_config["log.roll.ms"] = "1000";
  }
  broker_.spawn(&run_broker_process, broker_.environment(), std::move(options));
}

void System::start_engine(Member& member) {
  engine::EngineOptions options{.dir = "/sql", .memory_max = options_.memory_max, .sender = {}};
  if (options_.memory_max > 0) options.spill_max = uint64_t{1} << 30;
  for (const auto& [name, bug] : kJobBugs) {
    if (name == trial_.planted) options.planted = bug;
  }
  options.connector_access.source_override = options_.database;
  if (members_.size() > 1) {
    options.group = "arrivals";
    options.member = member.machine->name();
  }
  member.process = std::make_unique<EngineProcess>(member.machine->environment(), std::move(options));
  member.machine->spawn(&EngineProcess::run, member.process.get());
  if (!subscribed_view_.empty()) subscribe(subscribed_view_);
}

int64_t System::now_ms() const { return client_machine_.clock().wall_ms(); }

void System::sleep_ms(int64_t time_ms) {
  if (time_ms > 0) world_.run_for(time_ms * 1ms);
}

void System::advance_engine_clocks_ms(int64_t time_ms) {
  for (const Member& member : members_) world_.jump_wall_clock(*member.machine, time_ms * 1ms);
}

void System::advance_clocks_ms(int64_t time_ms) {
  for (size_t i = 0; i < world_.node_count(); ++i) world_.jump_wall_clock(world_.node(i), time_ms * 1ms);
}

void System::trace(std::string_view line) { client_->env.log.info("{}", line); }

void System::create_topic(std::string name, int64_t partitions) {
  const client::NewTopic topic{.name = std::move(name), .partitions = static_cast<int32_t>(partitions)};
  complete(world_, client_machine_, client_->admin.create_topic(topic, /*validate_only=*/false, {}), "creating a topic");
}

void System::write(std::vector<Record> records, WriteMode mode) {
  for (const Record& record : std::span(records).first(std::min(records.size(), kRecordsTracedMax)))
    trace(fmt::format("{}-{}: {} {}", record.topic, record.partition, record.key.value_or(""), record.value.value_or("null")));
  const size_t count = records.size();
  complete(world_, client_machine_, client_->write(std::move(records), mode), "writing records");
  trial_.acknowledged += count;
}

std::vector<Record> System::read(std::string topic) {
  RecordCollector collector;
  complete(world_, client_machine_, connect::scan_topic(&client_->cluster, topic, &collector, {}), "reading topic " + topic);
  return std::move(collector.records);
}

bool System::is_engine_open() const { return members_[0].process != nullptr && members_[0].process->is_open; }

System::EngineProcess& System::wait_for_engine() {
  if (!world_.run_until_true([&] { return is_engine_open(); }, kCallTimeMax)) violate("no-response", "the engine does not start");
  return *members_[0].process;
}

Result<QueryResult> System::execute(const std::string& sql) {
  engine::Engine& engine = wait_for_engine().engine;
  WEIR_TRY(const auto results, run_call(world_, *members_[0].machine, engine.execute(sql, engine::ExecuteOptions()), sql));
  const engine::StatementResult& last = results.back();
  QueryResult result{.rows = {}, .warning = engine::warnings_text(last.rows ? last.rows->warnings : last.warnings)};
  for (size_t i = 0; last.rows && i < last.rows->rows.size(); ++i)
    std::ranges::transform(last.rows->rows[i], std::back_inserter(result.rows.emplace_back()), &number_of);
  std::ranges::sort(result.rows);
  trace(fmt::format("{}: {} {}", sql, text_of(result.rows), result.warning));
  return result;
}

void System::define(const std::string& sql) {
  wait_until_healthy();
  query(sql);
}

QueryResult System::query(const std::string& sql) {
  Result<QueryResult> result = execute(sql);
  if (!result) violate("failed-statement", fmt::format("{}: {}", sql, result.error().describe()));
  return std::move(*result);
}

std::optional<QueryResult> System::try_query(const std::string& sql) {
  if (next_healthy_ms(now_ms()) == now_ms()) return query(sql);
  if (!is_engine_open()) return std::nullopt;
  Result<QueryResult> result = execute(sql);
  return result ? std::optional(std::move(*result)) : std::nullopt;
}

std::vector<alert::Firing> System::firings(std::string alert) {
  engine::Engine& engine = wait_for_engine().engine;
  return complete(world_, *members_[0].machine, engine.firings(std::move(alert), kFiringsMax), "listing firings");
}

Rows System::backtest(const std::string& alert) {
  engine::Engine& engine = wait_for_engine().engine;
  const std::string sql = "BACKTEST ALERT " + alert;
  const auto results = complete(world_, *members_[0].machine, engine.execute(sql, engine::ExecuteOptions()), sql);
  const engine::ViewRows& listed = *results.back().rows;
  Rows rows;
  // The first row has the totals.
  for (size_t i = 1; i < listed.rows.size(); ++i) {
    const std::string json = columnar::text_of(listed.rows[i][*listed.schema.find("row")]);
    Row& row = rows.emplace_back();
    for (size_t at = json.find(':'); at != std::string::npos; at = json.find(':', at + 1))
      row.push_back(std::stoll(json.substr(at + 1)));
  }
  std::ranges::sort(rows);
  return rows;
}

void System::subscribe(std::string view) {
  subscribed_view_ = std::move(view);
  members_[0].machine->spawn(&EngineProcess::subscribe, members_[0].process.get(), subscribed_view_, &subscriptions_);
}

void System::expect_soon(const char* checker, int64_t wait_ms, const std::function<std::string()>& problem) {
  wait_until_healthy();
  const int64_t deadline_ms = now_ms() + wait_ms + kResultDelayMaxMs;
  for (int64_t pause_ms = 500;; pause_ms = std::min(2 * pause_ms, kResultDelayMaxMs)) {
    sleep_until_ms(std::min(now_ms() + pause_ms, deadline_ms));
    const bool is_last = now_ms() >= deadline_ms;
    std::string text = problem();
    if (text.empty()) return;
    if (is_last) violate(checker, std::move(text));
  }
}

void System::expect_rows(const std::string& sql, const Rows& expected, int64_t wait_ms) {
  expect_soon("wrong-result", wait_ms, [&] {
    const QueryResult result = query(sql);
    return result.rows == expected ? "" : fmt::format("{}: {} {}", sql, difference(result.rows, expected), result.warning);
  });
}

void System::add_fault(std::string_view description, int64_t length_ms) {
  trace(fmt::format("fault: {} for {} ms", description, length_ms));
  faults_.push_back({now_ms(), now_ms() + length_ms + (members_.size() > 1 ? kGroupRecoveryMs : kRecoveryMs)});
}

int64_t System::next_healthy_ms(int64_t time_ms, int64_t length_ms) const {
  for (const Fault& fault : faults_) {
    if (fault.begin_ms <= time_ms + length_ms) time_ms = std::max(time_ms, fault.recovered_ms);
  }
  return time_ms;
}

void System::restart_engine(int64_t downtime_ms) {
  wait_until_healthy();
  EngineProcess& process = wait_for_engine();
  const bool is_clean = random_.chance(30);
  if (is_clean) {
    process.stop.request_stop();
    if (!world_.run_until_true([&] { return process.has_ended; }, kCallTimeMax))
      violate("no-response", "the engine does not stop");
  }
  add_fault(is_clean ? "the engine stops" : "the engine loses power", downtime_ms);
  world_.reached("arrivals: an engine restarted");
  world_.crash(*members_[0].machine);
  members_[0].process.reset();
  world_.at(downtime_ms * 1ms, [this] {
    world_.restart(*members_[0].machine);
    start_engine(members_[0]);
  });
}

void System::maybe_inject_fault(unsigned percent) {
  if (!has_faults_ || !random_.chance(percent) || next_healthy_ms(now_ms()) > now_ms()) return;
  runtime::SimNode& machine = *members_[random_.below(members_.size())].machine;
  const int64_t length_ms = random_.between(1, pick(random_, {100, 2'000, 15'000}));
  switch (random_.below(7)) {
    case 0: add_fault("an engine is suspended", length_ms); return world_.pause(machine, length_ms * 1ms);
    case 1:
      add_fault("the responses to an engine are delayed", length_ms);
      return world_.network().clog(broker_.id(), machine.id(), length_ms * 1ms);
    case 2:
      add_fault("the connections of an engine are reset", 0);
      world_.network().break_connections(machine.id());
      return;
    case 3:
      add_fault("the broker restarts", kRecoveryMs);
      world_.power_cycle(broker_, runtime::LoseUnsynced::kNothing);
      return start_broker();
    default: return restart_engine(length_ms);
  }
}

}  // namespace weir::sim::arrivals
