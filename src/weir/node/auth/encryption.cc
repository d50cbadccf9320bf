#include "weir/node/auth/encryption.h"

#include <algorithm>

#include "weir/node/auth/login_secret.h"
#include "weir/node/join/enrollment.h"
#include "weir/tls/imported.h"

namespace weir::node {
namespace {

constexpr size_t kSocketPathMax = 107;  // bytes; the operating system's limit

// True if this node authenticates to others with its certificate from the cluster CA.
bool uses_node_certificate(const WayToNodes& way) { return way.tls && way.tls->certificate.empty() && way.tls->trusted.empty(); }

}  // namespace

Encryption::Encryption(NodeContext& context)
    : context_(context),
      environment_(context.named("tls")),
      certificates_(environment_, context.options),
      tasks_(context.environment.executor) {}

Task<Result<void>> Encryption::open() {
  NodeOptions& options = context_.options;
  owns_socket_ = true;
  co_await prepare_owner_socket();
  co_await certificates_.load();
  const bool is_node_certificate_for_brokers = uses_node_certificate(options.to_brokers);
  const bool uses_cluster_ca = uses_node_certificate(options.to_controllers) || is_node_certificate_for_brokers;
  // During a rolling migration to TLS, a node enrolls although it still uses plaintext to other nodes.
  const bool is_migrating_to_tls = !options.join_secret.empty() && std::ranges::any_of(options.tls, [](const auto& listener) {
    return listener.second.settings.certificate.empty();
  });
  const std::string first_node_file = fmt::format("{}/{}", options.state_dir, kFirstNodeFile);
  const bool is_first_node = !options.state_dir.empty() && (co_await environment_.disk.stat(first_node_file)).has_value();
  if ((uses_cluster_ca || is_migrating_to_tls) && !options.join.empty() && !is_first_node)
    WEIR_CO_CHECK(co_await enroll(context_));
  for (server::ListenerOptions& listener : options.server.listeners) {
    const auto config = options.tls.find(listener.name);
    if (config == options.tls.end()) continue;
    const Result<void> secured = co_await enable_tls(listener, config->second);
    if (!secured) co_return fail(secured.error().within("listener " + listener.name));
  }
  if (const Result<void> secured = co_await enable_service_tls(); !secured)
    co_return fail(secured.error().within("HTTP and SQL"));
  WEIR_CO_CHECK(co_await enable_tls(context_.to_controllers, options.to_controllers));
  WEIR_CO_CHECK(co_await enable_tls(context_.to_brokers, options.to_brokers));
  co_await write_node_properties(is_node_certificate_for_brokers);
  if (is_first_node) WEIR_CO_CHECK(co_await environment_.disk.remove(first_node_file));
  for (const std::string_view file : {kAuthorityFile, tls::kTrustedFile}) {
    if (!is_presented_to_clients_) (void)co_await environment_.disk.remove(fmt::format("{}/{}", options.state_dir, file));
  }
  co_return Result<void>();
}

// Creates the directory of the owner's socket. If that fails, the node runs without this listener.
Task<void> Encryption::prepare_owner_socket() {
  NodeOptions& options = context_.options;
  auto& listeners = options.server.listeners;
  const auto owner = std::ranges::find(listeners, true, &server::ListenerOptions::is_of_owner);
  (void)co_await environment_.disk.remove(fmt::format("{}/{}", options.state_dir, kOwnerSocket));  // left by a previous run
  if (owner == listeners.end()) co_return;
  const bool fits = owner->bind.host.size() <= kSocketPathMax;
  const Result<void> made = co_await environment_.disk.create_directories(options.state_dir);
  if (fits && made) co_return;
  environment_.log.warning("cannot create {}, so local commands need --command-config: {}", owner->bind.host,
                           fits ? made.error().describe() : std::string("the path is too long for a Unix socket"));
  options.advertised.erase(options.advertised.begin() + (owner - listeners.begin()));
  listeners.erase(owner);
}

Task<Result<void>> Encryption::enable_tls(tls::Dialer& dialer, WayToNodes& way) {
  way.identity = auth::bind_identity(environment_, std::move(way.identity));
  if (!way.tls) co_return Result<void>();
  // A listener with a certificate from the cluster CA has no dynamic options, and neither have the connections that use its
  // settings.
  const bool is_dynamic =
      !uses_node_certificate(way) && (!way.tls->certificate.empty() || !context_.options.tls.contains(way.listener));
  if (uses_node_certificate(way)) {
    if (ca_ == nullptr) {
      co_return fail(ErrorCode::kInvalidConfig,
                     "connections to other nodes use TLS, but this node has no certificate; set ssl.keystore.location and "
                     "ssl.truststore.location, or enable TLS on its listeners");
    }
    const tls::Settings node = ca_->node();
    way.tls->certificate = node.certificate;
    way.tls->trusted = node.trusted;
    way.tls->is_node = node.is_node;
  }
  tls::Settings settings = *way.tls;
  if (is_dynamic) settings = co_await certificates_.initial_settings(way.listener, tls::Side::kClient, *way.tls);
  WEIR_CO_CHECK(co_await dialer.secure(std::move(settings)));
  if (is_dynamic) certificates_.add(way.listener, tls::Side::kClient, *way.tls, *dialer.reloader());
  tasks_.spawn(&Encryption::watch_dialer, &dialer, stop_.token());
  co_return Result<void>();
}

// Writes the client properties with which the owner's commands connect to other nodes as this node. Kafka's tools accept them
// too.
Task<void> Encryption::write_node_properties(bool is_node_certificate_for_brokers) {
  const std::string file = fmt::format("{}/{}", context_.options.state_dir, kNodeProperties);
  if (!is_node_certificate_for_brokers) {
    (void)co_await environment_.disk.remove(file);
    co_return;
  }
  const std::string text = fmt::format(
      "bootstrap.servers={}\nsecurity.protocol=SSL\nssl.keystore.type=PEM\nssl.keystore.location={}\nssl.truststore.type=PEM\n"
      "ssl.truststore.location={}/{}\n",
      address_for_clients(context_.options).text(), ca_->node().certificate.file, context_.options.state_dir, tls::kTrustedFile);
  const Result<void> written = co_await tls::update_file(environment_.disk, file, text);
  if (!written) environment_.log.warning("cannot write {}: {}", file, written.error().describe());
}

Task<Result<void>> Encryption::enable_node_authentication(server::ListenerOptions& listener, ListenerTls& config) {
  WEIR_CO_CHECK(co_await ensure_own_certificate(config));
  const tls::Settings node_settings = ca_->node_server();
  config.settings.certificate = node_settings.certificate;
  config.settings.trusted = node_settings.trusted;
  if (config.settings.client_certificate == tls::ClientCertificate::kNone)
    config.settings.client_certificate = node_settings.client_certificate;
  if (invitations_ == nullptr) {
    (void)co_await login_secret(context_);  // creates the file if necessary
    WEIR_CO_TRY(Bytes shared, co_await read_shared_files(environment_.disk, context_.options.state_dir));
    invitations_ =
        std::make_unique<auth::Invitations>(environment_.clock, ca_->secret_for(auth::kJoinMechanism), ca_->digest(),
                                            std::move(shared), auth::SharedSecret::parse(context_.options.join_secret));
  }
  listener.invitations = invitations_.get();
  co_return Result<void>();
}

Task<Result<void>> Encryption::enable_tls(server::ListenerOptions& listener, ListenerTls config) {
  const bool is_dynamic = !config.settings.certificate.empty();
  is_presented_to_clients_ |= config.settings.certificate.empty() && !listener.serves_controller;
  if (config.settings.certificate.empty() && !listener.serves_controller) config.settings.override_certificate = imported_file();
  // Client certificates come from `weir cert issue`, unless other CAs are configured.
  const bool trusts_other_cas =
      config.settings.client_certificate != tls::ClientCertificate::kNone && !config.settings.trusted.empty();
  if (config.settings.certificate.empty() && !trusts_other_cas)
    WEIR_CO_CHECK(co_await enable_node_authentication(listener, config));
  WEIR_CO_TRY(const ListenerState* const state, co_await add_listener_state(listener.name, config, is_dynamic));
  listener.network = state->network.get();
  listener.names = state->principal_mapper.get();
  co_return Result<void>();
}

Task<Result<void>> Encryption::enable_service_tls() {
  const std::optional<ListenerTls>& config = context_.options.doors.tls;
  if (!config) co_return Result<void>();
  ListenerTls shown = *config;
  if (shown.settings.certificate.empty()) shown.settings.override_certificate = imported_file();
  is_presented_to_clients_ |= shown.settings.certificate.empty();
  WEIR_CO_TRY(const ListenerState* const state, co_await add_listener_state("HTTP", shown, !shown.settings.certificate.empty()));
  service_network_ = state->network.get();
  service_settings_ = state->reloader->settings();
  co_return Result<void>();
}

Task<Result<Encryption::ListenerState*>> Encryption::add_listener_state(std::string_view name, const ListenerTls& config,
                                                                        bool is_dynamic) {
  tls::Settings settings = config.settings;
  if (is_dynamic) settings = co_await certificates_.initial_settings(std::string(name), tls::Side::kServer, config.settings);
  if (settings.certificate.empty()) {
    WEIR_CO_CHECK(co_await ensure_own_certificate(config));
    settings.certificate = ca_->server().certificate;
  }
  auto state = std::make_unique<ListenerState>();
  WEIR_CO_TRY(state->reloader, co_await tls::CertificateReloader::open(environment_, tls::Side::kServer, std::move(settings)));
  if (is_dynamic) certificates_.add(name, tls::Side::kServer, config.settings, *state->reloader);
  WEIR_CO_TRY(tls::PrincipalMapper names, tls::PrincipalMapper::parse(config.name_rules));
  state->principal_mapper = std::make_unique<tls::PrincipalMapper>(std::move(names));
  state->network = std::make_unique<tls::Network>(environment_, state->reloader.get(), nullptr);
  register_metrics(std::string(name), *state->reloader);
  tasks_.spawn(&Encryption::watch, state->reloader.get(), stop_.token());
  co_return listener_states_.emplace_back(std::move(state)).get();
}

Task<Result<void>> Encryption::ensure_own_certificate(const ListenerTls& config) {
  if (ca_ != nullptr) co_return Result<void>();  // all listeners share one certificate: they have the same host names
  const std::string& dir = context_.options.state_dir;
  WEIR_CO_TRY(ca_, co_await tls::CertificateAuthority::open(environment_, dir, config.names.front()));
  WEIR_CO_TRY(const bool is_new, co_await ca_->renew(config.names));
  const std::string file = fmt::format("{}/{}", dir, kAuthorityFile);
  WEIR_CO_CHECK(co_await tls::update_file(environment_.disk, file, std::string(ca_->certificate())));
  WEIR_CO_CHECK(co_await tls::write_trusted(environment_.disk, dir, ca_->certificate()));
  if (is_new && is_presented_to_clients_) {
    environment_.log.info("created a certificate for {}, renewed automatically; clients must trust {} (SHA-256 {})",
                          config.names.front(), file, ca_->fingerprint());
  } else if (is_new) {
    environment_.log.info("created a certificate for {}, renewed automatically; it authenticates this node to other nodes",
                          config.names.front());
  }
  tasks_.spawn(&Encryption::renew, ca_.get(), config.names, stop_.token());
  co_return Result<void>();
}

std::string Encryption::imported_file() const { return fmt::format("{}/{}", context_.options.state_dir, tls::kImportedFile); }

void Encryption::register_metrics(const std::string& listener, const tls::CertificateReloader& reloader) {
  context_.metrics.gauge("weir_tls_certificate_days_left", "Days until the listener's certificate expires.",
                         {{"listener", listener}}, [&reloader] { return static_cast<double>(reloader.days_left().value_or(0)); });
  context_.metrics.gauge("weir_tls_certificates_rejected", "Certificate reloads rejected since startup.",
                         {{"listener", listener}}, [&reloader] { return static_cast<double>(reloader.rejections()); });
}

Task<Result<void>> Encryption::stop() {
  stop_.request_stop();
  (void)co_await tasks_.join();
  // If startup failed before open(), the directory may belong to a running node, and so does the socket.
  if (owns_socket_) (void)co_await environment_.disk.remove(fmt::format("{}/{}", context_.options.state_dir, kOwnerSocket));
  co_return Result<void>();
}

}  // namespace weir::node
