#include "weir/demo/demo_session.h"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <system_error>

#include <fmt/format.h>

#include "weir/client/admin.h"
#include "weir/client/bootstrap.h"
#include "weir/demo/shop_sql.h"

namespace weir::demo {
namespace {

constexpr uint16_t kHttpPort = 8080;
constexpr uint16_t kEndpointsPort = 8088;
constexpr uint16_t kStorefrontPort = 8090;
constexpr uint16_t kMqttPort = 1883;
constexpr Duration kAdminMax = 30s;
constexpr Duration kCompareInterval = 250ms;
// How far event time advances after the last event. It must exceed the alert's delay.
constexpr int64_t kLaterUs = 40'000'000;
constexpr int64_t kWatermarkDelayUs = 5'000'000;  // must match demo/shop.sql

std::string replaced(std::string text, std::string_view from, std::string_view to) {
  for (size_t at = text.find(from); at != std::string::npos; at = text.find(from, at + to.size()))
    text.replace(at, from.size(), to);
  return text;
}

// Returns a free port that is not in `taken`, and adds it.
uint16_t take_free_port(uint16_t preferred, std::vector<uint16_t>& taken) {
  uint16_t port = find_free_ports(preferred, 1);
  while (std::ranges::count(taken, port) > 0) port = find_free_ports(static_cast<uint16_t>(port + 1), 1);
  return taken.emplace_back(port);
}

}  // namespace

DemoSession::DemoSession(runtime::Environment& env, DemoOptions options)
    : env_(env), options_(std::move(options)), topic_(options_.story == Story::kShop ? kShopTopic : kSensorsTopic) {}
DemoSession::~DemoSession() = default;

Result<void> DemoSession::make_directory() {
  const char* const given = std::getenv("TMPDIR");
  std::string pattern = fmt::format("{}/weir-demo.XXXXXX", given == nullptr || *given == '\0' ? "/tmp" : given);
  if (::mkdtemp(pattern.data()) == nullptr) {
    return fail(ErrorCode::kPermissionDenied,
                fmt::format("cannot create the temporary directory {}: {}", pattern, std::generic_category().message(errno)));
  }
  dir_ = pattern;
  return {};
}

Task<Result<Duration>> DemoSession::open(runtime::StopToken stop) {
  WEIR_CO_CHECK(make_directory());
  const uint16_t http_port = find_free_ports(kHttpPort, 1);
  const std::string http = fmt::format("127.0.0.1:{}", http_port);
  std::vector<std::string> arguments;
  if (options_.bootstrap) {
    bootstrap_ = *options_.bootstrap;
    topic_ = fmt::format("{}.check-{}", kShopTopic, ::getpid());
    const std::string file = dir_ + "/shop.sql";
    const std::string sql = replaced(std::string(kShopSql), fmt::format("'{}'", kShopTopic), fmt::format("'{}'", topic_));
    WEIR_CO_CHECK(co_await runtime::write_file_atomically(env_.disk, file, to_bytes(sql)));
    arguments = {"sql", "run", file, "--bootstrap-server", bootstrap_, "--state-dir", dir_ + "/state", "--http", http};
  } else {
    const uint16_t port = find_free_ports(options_.port, 2);
    bootstrap_ = fmt::format("localhost:{}", port);
    arguments = {
        "serve", "--data-dir", dir_ + "/data", "--port", fmt::format("{}", port), "--override", "weir.http.listener=" + http};
    if (options_.story == Story::kSensors) {
      mqtt_ = {"127.0.0.1", find_free_ports(kMqttPort, 1)};
      arguments.insert(arguments.end(), {"--override", "weir.mqtt.listener=" + mqtt_.text()});
    }
    if (options_.has_storefront) {
      std::vector<uint16_t> node_ports{http_port, port, static_cast<uint16_t>(port + 1)};
      WEIR_CO_CHECK(co_await open_storefront(std::move(node_ports)));
      for (const std::string& option : storefront_->node_overrides()) arguments.insert(arguments.end(), {"--override", option});
    }
  }
  arguments.insert(arguments.end(), {"--override", "weir.smtp.url=inbox"});
  node_ = std::make_unique<DemoNode>(env_, std::move(arguments), runtime::Endpoint{"127.0.0.1", http_port}, dir_ + "/weir.log");
  WEIR_CO_TRY(std::vector<runtime::Endpoint> brokers, client::parse_bootstrap(bootstrap_));
  cluster_ =
      std::make_unique<client::Cluster>(env_, client::ClientOptions{.bootstrap = std::move(brokers), .client_id = "weir-demo"});
  if (options_.bootstrap) WEIR_CO_CHECK(co_await make_topic(stop));
  WEIR_CO_TRY(const Duration took, co_await node_->start(stop));
  if (!options_.bootstrap) {
    WEIR_CO_CHECK(co_await make_topic(stop));
    const bool is_shop = options_.story == Story::kShop;
    WEIR_CO_CHECK(co_await node_->post(fmt::format("/sql?unit={}", is_shop ? kShopUnit : kSensorsUnit),
                                       std::string(is_shop ? kShopSql : kSensorsSql)));
  }
  if (storefront_ != nullptr)
    WEIR_CO_CHECK(co_await node_->post(fmt::format("/sql?unit={}", kStorefrontUnit), std::string(kStorefrontSql)));
  co_return took;
}

Task<Result<void>> DemoSession::open_storefront(std::vector<uint16_t> node_ports) {
  WEIR_CO_TRY(auth::PrivateKey key, auth::PrivateKey::generate());
  storefront_ = std::make_unique<Storefront>(env_, std::move(key), take_free_port(kEndpointsPort, node_ports));
  co_return co_await storefront_->open(dir_, take_free_port(kStorefrontPort, node_ports));
}

Task<Result<void>> DemoSession::make_topic(runtime::StopToken stop) {
  const client::Patience patience{Deadline::at(env_.executor.now() + kAdminMax), stop};
  const auto made =
      co_await client::Admin(*cluster_).create_topic({.name = topic_, .partitions = options_.partitions}, false, patience);
  if (!made) co_return fail(made.error().within(fmt::format("topic {} on {}", topic_, bootstrap_)));
  has_topic_ = true;
  co_return Result<void>();
}

Task<Result<Duration>> DemoSession::kill_and_restart(runtime::StopToken stop) {
  node_->kill();
  co_return co_await node_->start(stop);
}

Task<Result<Verification>> DemoSession::compare(EventProducer& producer, Duration timeout, runtime::StopToken stop) {
  const Deadline end = Deadline::at(env_.executor.now() + timeout);
  WEIR_CO_CHECK(co_await producer.advance_time(options_.partitions, kLaterUs, {end, stop}));
  WEIR_CO_CHECK(co_await producer.flush({end, stop}));
  for (;;) {
    Result<Verification> verification =
        co_await demo::verify(env_, node_->http(), producer.expected(), producer.time_us() - kWatermarkDelayUs,
                              Deadline::at(env_.executor.now() + kAdminMax));
    if ((verification && verification->is_exact()) || env_.executor.now() >= end.when) co_return verification;
    WEIR_CO_CHECK(co_await runtime::sleep_until(env_.executor, env_.executor.now() + kCompareInterval, stop));
  }
}

Task<void> DemoSession::close() {
  if (options_.bootstrap && has_topic_) {
    const client::Patience patience{Deadline::at(env_.executor.now() + kAdminMax), {}};
    (void)co_await client::Admin(*cluster_).delete_topic(topic_, patience);
  }
  if (storefront_ != nullptr) co_await storefront_->close();
  if (cluster_ != nullptr) co_await cluster_->shut_down();
  if (node_ != nullptr) node_->terminate(SIGTERM);
  if (!dir_.empty() && !options_.keep) (void)co_await env_.disk.remove_all(dir_);
}

}  // namespace weir::demo
