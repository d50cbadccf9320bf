#include "weir/node/mirror_service.h"

#include <functional>

#include "weir/connect/context.h"
#include "weir/connect/owner_access.h"
#include "weir/http/outbound_dialer.h"
#include "weir/metadata/mirrors.h"
#include "weir/mirror/sync/mirror_coordinator.h"
#include "weir/node/broker.h"
#include "weir/node/loopback_transport.h"
#include "weir/runtime/stop_forwarder.h"
#include "weir/server/context.h"
#include "weir/server/mirror_requests.h"

namespace weir::node {
namespace {

struct MirrorParts final : mirror::PartitionStateStore {
  MirrorParts(NodeContext& context, server::Services& services)
      : options(context.options),
        env(context.named("mirror")),
        outside(env, options.engine.sender.outbound, options.engine.connector_access, options.engine.sender.proxy),
        dialer(env, options.engine.sender.outbound),
        sources(outside, options.server.shards),
        transport(context, services, "weir-mirror"),
        cluster(context.named("mirror", context.to_brokers), transport.node_client()),
        destination{env,
                    services.metadata,
                    services.peers,
                    cluster,
                    options.static_config,
                    options.server.node_id,
                    services.authorizer.is_enabled(),
                    {.outbound = &dialer, .proxy = options.engine.sender.proxy}},
        fetchers({.env = env,
                  .partitions = services.partitions,
                  .logs = services.logs,
                  .config = options.static_config,
                  .codecs = context.codecs,
                  .sources = sources,
                  .self = options.server.node_id,
                  .store = *this}),
        mirrors(destination, sources) {}

  Task<Result<void>> save(std::vector<metadata::MirrorPartitionUpdate> updates, rpc::Patience patience) override {
    return destination.apply({.updates = std::move(updates)}, patience.stop);
  }

  const NodeOptions& options;
  runtime::Environment env;
  connect::Context outside;
  http::OutboundDialer dialer;
  mirror::SourceFactory sources;
  LoopbackTransport transport;
  client::Cluster cluster;
  mirror::Destination destination;
  mirror::FetchManager fetchers;
  mirror::MirrorCoordinator mirrors;
};

class MirrorService final : public Component, private metadata::MetadataSubscriber, private server::MirrorRequests {
 public:
  MirrorService(NodeContext& context, const Broker& broker) : context_(context), broker_(broker) {}

  Task<Result<void>> open() override {
    if (context_.options.is_broker) broker_.services().mirrors = this;
    co_return Result<void>();
  }

  Task<Result<void>> serve() override {
    if (context_.options.is_broker) co_await broker_.services().metadata.subscribe(*this);
    co_return Result<void>();
  }

  Task<Result<void>> stop() override {
    if (image_ != nullptr) broker_.services().metadata.unsubscribe(*this);
    stop_.request_stop();
    while (requests_ > 0) (void)co_await request_ended_.wait(context_.environment.executor);
    if (parts_ == nullptr) co_return Result<void>();
    co_await parts_->mirrors.stop();
    co_await parts_->fetchers.stop();
    co_await parts_->cluster.shut_down();
    co_return Result<void>();
  }

 private:
  static constexpr Duration kStatusTimeout = 8s;
  static constexpr Duration kCommandTimeout = 28s;  // below the request timeout of clients

  MirrorParts& parts() {
    if (parts_ == nullptr) {
      parts_ = std::make_unique<MirrorParts>(context_, broker_.services());
      parts_->mirrors.on_metadata(*image_);
    }
    return *parts_;
  }

  Task<void> on_metadata(const metadata::MetadataDelta& delta, metadata::ImageRef image) override {
    image_ = image;
    if (stop_.stop_requested() || (parts_ == nullptr && !metadata::has_mirrors(*image))) co_return;
    parts().fetchers.on_metadata(image);
    if (metadata::may_differ_in_mirrors(delta.before(), *image) ||
        metadata::mirror_coordinator(delta.before()) != metadata::mirror_coordinator(*image))
      parts().mirrors.on_metadata(*image);
  }

  Result<void> check_serving() const {
    if (image_ != nullptr && !stop_.stop_requested()) return {};
    return fail(ErrorCode::kNotController, "the broker is starting or stopping");
  }

  bool must_forward(int8_t type) const {
    return type == kMirrorResource && metadata::mirror_coordinator(*image_) != context_.options.server.node_id;
  }

  template <typename Request>
  Task<Result<std::string>> send_to_coordinator(Request request, Duration timeout, runtime::StopToken stop) {
    const rpc::Patience patience{Deadline::at(context_.environment.executor.now() + timeout), stop};
    const auto response =
        co_await broker_.services().peers.send_request(metadata::mirror_coordinator(*image_), std::move(request), patience);
    if (!response)
      co_return fail(ErrorCode::kNotController, "cannot reach the mirror coordinator: " + response.error().describe());
    co_return admin::mirror_outcome(*response);
  }

  // Runs a request of the coordinator, which stop() cancels and awaits.
  template <typename T>
  Task<Result<T>> track(runtime::StopToken stop, std::function<Task<Result<T>>(runtime::StopToken)> request) {
    const runtime::StopSource either;
    const runtime::StopForwarder by_client(stop, either);
    const runtime::StopForwarder by_node(stop_.token(), either);
    ++requests_;
    Result<T> outcome = co_await request(either.token());
    --requests_;
    request_ended_.notify_all();
    co_return outcome;
  }

  Task<Result<std::string>> describe(int8_t type, std::string name, bool shows_source_config, runtime::StopToken stop) override {
    const metadata::ImageRef image = broker_.services().metadata.image();
    if (!metadata::has_mirrors(*image) && (name.empty() || type == kMirrorLeaderResource)) co_return std::string();
    WEIR_CO_CHECK(check_serving());
    if (type == kMirrorLeaderResource) co_return mirror::encode_leader_report(*image, name, parts().fetchers.status());
    admin::MirrorStatusList list;
    if (must_forward(type)) {
      auto request = admin::mirror_status_request(kMirrorCoordinatorResource, name);
      WEIR_CO_TRY(const std::string text, co_await send_to_coordinator(std::move(request), kStatusTimeout, stop));
      list = admin::MirrorStatusList::decode(text);
    } else {
      const auto request = [&](runtime::StopToken token) { return parts().mirrors.describe(name, token); };
      WEIR_CO_TRY(list, co_await track<admin::MirrorStatusList>(stop, request));
    }
    if (type == kMirrorResource && !shows_source_config) {
      for (admin::MirrorStatus& one : list.mirrors) one.definition.source_config.clear();
    }
    co_return list.encode();
  }

  // Whether a client that is not the node's owner may create the mirror. Opening a source reads its files, and does not connect.
  Task<Result<void>> check_listed_access(MirrorDefinition definition) {
    const engine::EngineOptions& options = context_.options.engine;
    if (definition.copies_sql) {
      co_return fail(ErrorCode::kInvalidConfig,
                     "only the node's owner may mirror SQL objects, because they can name the node's files and variables");
    }
    connect::Context listed(parts().env, options.sender.outbound, connect::only_listed(options.connector_access));
    mirror::SourceFactory sources(listed);
    const auto source = co_await sources.open(definition);
    if (!source) co_return fail(ErrorCode::kInvalidConfig, source.error().message());
    co_await (*source)->cluster().shut_down();
    const auto registry = co_await sources.registry_options(std::move(definition));
    if (!registry) co_return fail(ErrorCode::kInvalidConfig, registry.error().message());
    co_return Result<void>();
  }

  Task<Result<void>> execute(int8_t type, std::string name, std::string action, std::string arguments, bool validate_only,
                             bool is_other_account, runtime::StopToken stop) override {
    WEIR_CO_CHECK(check_serving());
    if (is_other_account && action == "create") {
      const auto check = [&](runtime::StopToken) {
        return check_listed_access(admin::MirrorArguments::decode(arguments).definition);
      };
      WEIR_CO_CHECK(co_await track<void>(stop, check));
      WEIR_CO_CHECK(check_serving());
    }
    if (must_forward(type)) {
      auto request = admin::mirror_command_request(kMirrorCoordinatorResource, name, action, arguments, validate_only);
      WEIR_CO_CHECK(co_await send_to_coordinator(std::move(request), kCommandTimeout, stop));
      co_return Result<void>();
    }
    const auto request = [&](runtime::StopToken token) {
      return parts().mirrors.execute(name, action, admin::MirrorArguments::decode(arguments), validate_only, token);
    };
    co_return co_await track<void>(stop, request);
  }

  void add_metrics(std::string& text) const override {
    mirror::MirrorCoordinator::add_metrics(parts_ == nullptr ? nullptr : &parts_->mirrors, text);
    if (parts_ == nullptr) return mirror::FetchManager::add_empty_metrics(text);
    parts_->fetchers.add_metrics(text);
  }

  NodeContext& context_;
  const Broker& broker_;
  metadata::ImageRef image_;  // the newest one; null until serve()
  size_t requests_ = 0;
  runtime::WaitQueue request_ended_;
  runtime::StopSource stop_;
  std::unique_ptr<MirrorParts> parts_;
};

}  // namespace

std::unique_ptr<Component> make_mirror_service(NodeContext& context, const Broker& broker) {
  return std::make_unique<MirrorService>(context, broker);
}

}  // namespace weir::node
