#include "weir/sqltest/test_node.h"

#include "weir/alert/delivery/mail.h"
#include "weir/client/admin.h"
#include "weir/client/producer.h"
#include "weir/engine/engine.h"
#include "weir/node/node.h"
#include "weir/runtime/sim/world.h"

namespace weir::sqltest {
namespace {

constexpr Duration kOperationTimeMax = 5min;
constexpr uint64_t kTestMemoryMax = uint64_t{1} << 30;
constexpr size_t kListedFiringsMax = 50'000;  // an alert may discard older ones

// No faults, and so little latency that thousands of records take a fraction of a second.
runtime::SimOptions ideal_machine(int64_t now_ms) {
  return {.network = {.latency_min = 1us, .latency_mean = 1us, .split_percent = 0, .window_bytes_min = 256 << 10},
          .disk = {.access_min = 1us,
                   .access_mean = 1us,
                   .sync_min = 1us,
                   .sync_mean = 1us,
                   .cache_miss_percent = 0,
                   .writeback_percent = 0},
          .step_cost_min = 100ns,
          .step_cost_max = 100ns,
          .offload_min = 1us,
          .offload_mean = 1us,
          .wall_start_ms = now_ms,
          .drift_ppm_max = 0,
          .log_level = LogLevel::kError};
}

runtime::Endpoint test_endpoint(uint16_t port = 9092) { return {"test", port}; }

Task<Result<void>> store_record(client::Producer* producer, runtime::Executor* executor, GivenRecord given,
                                int64_t timestamp_ms) {
  const auto bytes = [](const std::optional<std::string>& text) { return text ? std::optional(as_bytes(*text)) : std::nullopt; };
  std::vector<record::Header> headers;
  for (const auto& [name, value] : given.headers) headers.push_back({name, bytes(value)});
  client::OutRecord record{given.topic, std::nullopt, bytes(given.key), bytes(given.value), timestamp_ms, headers};
  if (given.partition || !given.key) record.partition = PartitionIndex(given.partition.value_or(0));
  const client::Patience patience{Deadline::never(), {}};
  WEIR_CO_TRY(client::Delivery delivery, co_await producer->send(record, patience));
  WEIR_CO_CHECK(co_await delivery.wait(*executor, patience));
  co_return Result<void>();
}

// The engine checks them only if it has a mail server.
void check_addresses(alert::Firing& firing) {
  for (const alert::Message& message : firing.messages) {
    if (firing.state != alert::Firing::State::kSent || !message.is_email || alert::parse_mail_address(message.to)) continue;
    firing.state = alert::Firing::State::kFailed;
    firing.last_error = '"' + message.to + "\" is not a valid e-mail address";
  }
}

}  // namespace

struct TestNode::State {
  explicit State(int64_t now_ms) : world(1, ideal_machine(now_ms)), machine(world.add_node(test_endpoint().host)) {}

  // The components live in the frames of these tasks, which the world destroys as it does in a crash.
  static Task<void> run_broker(State* self, runtime::Environment env) {
    node::NodeOptions options = node::node_options({"/data/log"}, BrokerId(1), test_endpoint(), test_endpoint(9093));
    options.static_config["log.retention.ms"] = "-1";
    options.heartbeat_interval = 2s;
    node::Node node(env, std::move(options));
    self->broker = &node;
    const runtime::StopSource never;
    self->outcome = co_await node.run(never.token());
    self->broker = nullptr;
  }
  static Task<void> run_engine(State* self, runtime::Environment env) {
    client::Cluster cluster(env, {.bootstrap = {test_endpoint()}});
    client::Admin admin(cluster);
    client::Producer producer(cluster, {.linger = 0ms});
    engine::EngineOptions options{.dir = "/data/sql", .memory_max = kTestMemoryMax};
    options.sender.calls_webhooks = false;  // libcurl would use the real network
    options.sender.delivers_to_inbox = true;
    engine::Engine engine(env, cluster, std::move(options));
    self->outcome = co_await engine.open();
    self->admin = &admin;
    self->producer = &producer;
    self->engine = &engine;
    const runtime::StopSource never;
    self->outcome = co_await engine.run(never.token());
  }

  template <typename T>
  Result<T> finish(Task<Result<T>> task) {
    std::optional<Result<T>> result = world.try_run(machine, std::move(task), kOperationTimeMax);
    if (!result) return fail(ErrorCode::kDeadlineExceeded, "the test node did not respond");
    return std::move(*result);
  }

  Result<void> outcome;
  node::Node* broker = nullptr;
  client::Admin* admin = nullptr;
  client::Producer* producer = nullptr;
  engine::Engine* engine = nullptr;
  runtime::SimWorld world;
  runtime::SimNode& machine;
};

TestNode::TestNode(int64_t now_ms) : state_(std::make_unique<State>(now_ms)) {}
TestNode::~TestNode() = default;

Result<void> TestNode::start() {
  State& state = *state_;
  state.machine.spawn(&State::run_broker, &state, state.machine.environment());
  if (state.world.run_until_true([&] { return state.broker != nullptr && state.broker->ready().is_set(); }, kOperationTimeMax)) {
    state.machine.spawn(&State::run_engine, &state, state.machine.environment());
    state.world.run_until_true([&] { return state.engine != nullptr; }, kOperationTimeMax);
  }
  if (state.outcome && state.engine == nullptr) return fail(ErrorCode::kDeadlineExceeded, "the test node did not start");
  return state.outcome;
}

int64_t TestNode::now_ms() const { return state_->machine.clock().wall_ms(); }

void TestNode::run_until(int64_t time_ms) {
  if (time_ms <= now_ms()) return;
  // An operation then begins at the start of that millisecond, and usually ends within it.
  const MonoTime until = state_->world.now() + (time_ms - now_ms()) * 1ms;
  state_->world.run_until({until.ns - until.ns % Duration(1ms).count()});
}

Result<void> TestNode::create_topic(const std::string& name, int32_t partitions) {
  WEIR_CHECK(
      state_->finish(state_->admin->create_topic({.name = name, .partitions = partitions}, false, {Deadline::never(), {}})));
  return {};
}

Result<void> TestNode::produce(const GivenRecord& record, int64_t timestamp_ms) {
  return state_->finish(store_record(state_->producer, &state_->machine.executor(), record, timestamp_ms));
}

Result<std::vector<engine::StatementResult>> TestNode::execute(const std::string& sql) {
  return state_->finish(state_->engine->execute(sql, engine::ExecuteOptions()));
}

Result<std::vector<alert::Firing>> TestNode::firings(const std::string& alert) {
  const alert::FiringFilter filter{.kinds = ~(1U << static_cast<unsigned>(alert::Firing::Kind::kInput))};
  WEIR_TRY(auto found, state_->finish(state_->engine->firings(alert, kListedFiringsMax, engine::internal_caller(), filter)));
  if (found.size() == kListedFiringsMax)
    return fail(ErrorCode::kOutputTooLarge, "alert \"" + alert + "\" has too many firings to compare; give fewer records");
  for (alert::Firing& firing : found) {
    if (firing.messages.empty()) continue;
    WEIR_TRY(firing, state_->finish(state_->engine->firing(firing.id)));  // the list omits the bodies
    check_addresses(firing);
  }
  return found;
}

std::vector<engine::ObjectStatus> TestNode::objects() const { return state_->engine->objects(); }

}  // namespace weir::sqltest
