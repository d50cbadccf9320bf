#include "weir/node/mqtt/mqtt_service.h"

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "weir/auth/token_login.h"
#include "weir/console/login/password_verifier.h"
#include "weir/metadata/topic_config.h"
#include "weir/mqtt/server.h"
#include "weir/node/auth/service_security.h"
#include "weir/node/broker.h"
#include "weir/node/http/caller_transport.h"
#include "weir/node/listeners.h"
#include "weir/node/mqtt/mqtt_topics.h"
#include "weir/node/node_context.h"
#include "weir/server/context.h"
#include "weir/tls/network.h"

namespace weir::node {
namespace {

constexpr const char* kMqttClientId = "mqtt";  // for quotas
constexpr size_t kMqttDescriptorShare = 4;     // MQTT clients may use a quarter of the file descriptors

class MqttBrokerAccess final : public mqtt::BrokerAccess {
 public:
  MqttBrokerAccess(NodeContext& context, server::Services& services, const auth::Caller& caller)
      : services_(services), transport_(context, services, kMqttClientId, caller) {
    if (!caller.is_owner) server::log_in(session_, caller.principal);
    request_.client_id = kMqttClientId;
    request_.session = &session_;
  }

  client::ClientOptions client() override { return transport_.client(); }
  Duration charge(size_t bytes) override {
    const metadata::QuotaTable& quotas = services_.metadata.image()->quotas;
    if (quotas.empty()) return {};
    return services_.quotas.charge(quotas, request_, {.produced_bytes = bytes}, services_.environment.executor.now());
  }
  Task<void> close() override { return transport_.close(); }

 private:
  server::Services& services_;
  CallerTransport transport_;
  server::Session session_;
  server::RequestInfo request_;
};

// The credential that PasswordVerifier checks for `user`.
auth::CredentialRef mqtt_credential_of(const auth::Credentials& credentials, const std::string& user) {
  using Kind = auth::CredentialRef::Kind;
  if (credentials.token(user)) return {.kind = Kind::kToken, .name = user};
  if (credentials.plain_password(user)) return {};
  for (const auth::Hash hash : {auth::Hash::kSha512, auth::Hash::kSha256}) {
    if (const auto keys = credentials.scram_keys(hash, user)) return {Kind::kPassword, hash, user, keys->stored_key};
  }
  return {.kind = Kind::kPassword, .name = user};
}

class MqttService final : public Component, mqtt::Backend {
 public:
  MqttService(NodeContext& context, const Broker& broker, const ServiceSecurity& security)
      : context_(context),
        environment_(context.named("mqtt")),
        options_(*context.options.mqtt),
        broker_(broker),
        encryption_(security.encryption),
        access_control_(security.access_control) {}

  Task<Result<void>> check() override {
    if (!context_.options.is_broker)
      co_return fail(ErrorCode::kInvalidArgument, "weir.mqtt.listener requires the broker role; remove it from this controller");
    const auto& config = context_.options.static_config;
    if (const auto rules = config.find("weir.mqtt.topic.mapping"); rules != config.end()) {
      WEIR_CO_TRY(mapping_, mqtt::TopicMapping::parse(rules->second));
    }
    WEIR_CO_CHECK(co_await environment_.network.probe(options_.bind));
    co_return Result<void>();
  }

  Task<Result<void>> open() override {
    runtime::Network& network = options_.is_encrypted ? *encryption_.service_network() : environment_.network;
    WEIR_CO_TRY(std::unique_ptr<runtime::Listener> listener, co_await network.listen(options_.bind));
    options_.bind.port = listener->local().port;
    passwords_.emplace(environment_, access_control_.credentials());
    topics_.emplace(environment_, broker_.services().metadata);
    mqtt::Backend& backend = *this;
    server_.emplace(context_.named("mqtt", context_.to_brokers), backend, context_.metrics, limits(), mapping_,
                    std::move(listener));
    co_return Result<void>();
  }

  Task<Result<void>> serve() override {
    server_->start();
    environment_.log.info("listening on {}://{}", options_.is_encrypted ? "mqtts" : "mqtt", options_.bind.text());
    co_return Result<void>();
  }

  Task<Result<void>> stop() override {
    if (!server_) co_return Result<void>();
    passwords_->request_stop();
    co_await server_->stop(context_.options.drain);
    co_await topics_->close();
    co_return Result<void>();
  }

 private:
  mqtt::Limits limits() const {
    const metadata::ConfigContext config{*broker_.services().metadata.image(), context_.options.static_config,
                                         context_.options.server.node_id};
    const auto number = [&](std::string_view name) { return metadata::effective_broker_number(config, name); };
    mqtt::Limits limits{.connections_max = static_cast<size_t>(number("weir.mqtt.max.connections")),
                        .packet_bytes_max = static_cast<size_t>(number("weir.mqtt.max.packet.bytes")),
                        .connect_timeout = std::chrono::milliseconds(number("weir.mqtt.connect.timeout.ms"))};
    const Process* const process = context_.options.process;
    const size_t share = process == nullptr ? 0 : process->stats().descriptors_max / kMqttDescriptorShare;
    if (share > 0 && share < limits.connections_max) {
      environment_.log.warning(
          "weir.mqtt.max.connections is reduced to {}, a quarter of the file descriptor limit; raise ulimit -n", share);
      limits.connections_max = share;
    }
    return limits;
  }

  Task<Result<mqtt::Login>> log_in(const runtime::Stream* stream, std::string user, auth::Secret password) override {
    const std::string& host = stream->peer().host;
    mqtt::Login login{.caller = {.principal = {}, .host = host, .is_owner = !access_control_.requires_authentication()}};
    if (login.caller.is_owner) co_return login;
    if (!stream->is_encrypted() && !is_loopback(host))
      co_return fail(ErrorCode::kPermissionDenied, "remote password authentication requires TLS");
    if (user.empty()) co_return fail(ErrorCode::kPermissionDenied, "a user name and password are required");
    Result<auth::Principal> principal = fail(ErrorCode::kSaslAuthenticationFailed, "the token is invalid or has expired");
    if (auth::is_token_login(access_control_, user)) {
      const auto bearer =
          co_await auth::check_token(*access_control_.provider(), password.reveal(), environment_.clock.wall_ms());
      if (bearer) {
        principal = bearer->principal();
        login.expires_at = bearer->expires_at;
      }
    } else {
      // Read first, so that a password change during the check ends the connection.
      login.credential = mqtt_credential_of(access_control_.credentials(), user);
      principal = co_await passwords_->check(user, std::move(password), host);
    }
    if (principal) login.caller.principal = *principal;
    access_control_.audit_login(login.caller, "MQTT", principal.has_value());
    if (!principal) co_return fail(principal.error());
    co_return login;
  }

  bool is_valid(const mqtt::Login& login) const override {
    const auth::Credentials& credentials = access_control_.credentials();
    const TimestampMs now = environment_.clock.wall_ms();
    if (login.credential.kind != auth::CredentialRef::Kind::kToken)
      return now < login.expires_at && login.credential.is_still_valid(credentials);
    const std::optional<auth::TokenLogin> token = credentials.token(login.credential.name);  // it may have been renewed
    return token && now < token->expires_at;
  }

  std::unique_ptr<mqtt::BrokerAccess> access_for(const auth::Caller& caller) override {
    return std::make_unique<MqttBrokerAccess>(context_, broker_.services(), caller);
  }

  void on_stored(std::string_view topic) override { topics_->add(topic); }

  NodeContext& context_;
  runtime::Environment environment_;
  HttpOptions options_;
  mqtt::TopicMapping mapping_;
  const Broker& broker_;
  const Encryption& encryption_;
  const auth::AccessControl& access_control_;
  std::optional<console::PasswordVerifier> passwords_;
  std::optional<MqttTopics> topics_;
  std::optional<mqtt::Server> server_;
};

}  // namespace

std::unique_ptr<Component> make_mqtt_service(NodeContext& context, const Broker& broker, const ServiceSecurity& security) {
  return std::make_unique<MqttService>(context, broker, security);
}

}  // namespace weir::node
