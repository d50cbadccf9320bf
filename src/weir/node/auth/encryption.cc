#include "weir/node/auth/encryption.h"

#include <algorithm>

#include "weir/node/auth/login_secret.h"
#include "weir/node/join/enrolment.h"
#include "weir/tls/imported.h"

namespace weir::node {
namespace {

constexpr size_t kSocketPathMax = 107;  // bytes; the system's bound

// To others that know this node by what our own authority makes.
bool is_as_node(const WayToNodes& way) { return way.tls && way.tls->certificate.empty() && way.tls->trusted.empty(); }

}  // namespace

Encryption::Encryption(Surroundings& around)
    : around_(around), environment_(around.named("tls")), tasks_(around.environment.executor) {}

Task<Result<void>> Encryption::open() {
  NodeOptions& options = around_.options;
  is_open_ = true;
  co_await make_way_for_owner();
  const bool is_as_node_to_brokers = is_as_node(options.to_brokers);
  const bool is_among_nodes = is_as_node(options.to_controllers) || is_as_node_to_brokers;
  // Also a node that speaks to others in the clear as yet, of a cluster that becomes secure in turn.
  const bool will_be = !options.join_secret.empty() && std::ranges::any_of(options.tls, [](const auto& listener) {
    return listener.second.settings.certificate.empty();
  });
  if ((is_among_nodes || will_be) && !options.join.empty()) WEIR_CO_CHECK(co_await enrol(around_));
  for (server::ListenerOptions& listener : options.server.listeners) {
    const auto wanted = options.tls.find(listener.name);
    if (wanted == options.tls.end()) continue;
    const Result<void> secured = co_await secure(listener, wanted->second);
    if (!secured) co_return fail(secured.error().within("listener " + listener.name));
  }
  if (const Result<void> secured = co_await secure_doors(); !secured) co_return fail(secured.error().within("HTTP and SQL"));
  WEIR_CO_CHECK(co_await secure(around_.to_controllers, options.to_controllers));
  WEIR_CO_CHECK(co_await secure(around_.to_brokers, options.to_brokers));
  co_await tell_owner(is_as_node_to_brokers);
  for (const std::string_view file : {kAuthorityFile, tls::kTrustedFile}) {
    if (!is_shown_to_clients_) (void)co_await environment_.disk.remove(fmt::format("{}/{}", options.state_dir, file));
  }
  co_return Result<void>();
}

// The directory of the owner's socket. Where it cannot be, the node goes on without that listener.
Task<void> Encryption::make_way_for_owner() {
  NodeOptions& options = around_.options;
  auto& listeners = options.server.listeners;
  const auto owner = std::ranges::find(listeners, true, &server::ListenerOptions::is_of_owner);
  (void)co_await environment_.disk.remove(fmt::format("{}/{}", options.state_dir, kOwnerSocket));  // of a node before
  if (owner == listeners.end()) co_return;
  const bool fits = owner->bind.host.size() <= kSocketPathMax;
  const Result<void> made = co_await environment_.disk.create_directories(options.state_dir);
  if (fits && made) co_return;
  environment_.log.warning("{} cannot be: commands on this machine need --command-config as on any other: {}", owner->bind.host,
                           fits ? made.error().describe() : std::string("its name is too long for a socket"));
  options.advertised.erase(options.advertised.begin() + (owner - listeners.begin()));
  listeners.erase(owner);
}

Task<Result<void>> Encryption::secure(tls::Dialer& dialer, WayToNodes& way) {
  way.identity = auth::asking_from(environment_, std::move(way.identity));
  if (!way.tls) co_return Result<void>();
  if (is_as_node(way)) {
    if (authority_ == nullptr) {
      co_return fail(ErrorCode::kInvalidConfig,
                     "other nodes speak TLS, and this one has no certificate to show them: set ssl.keystore.location and "
                     "ssl.truststore.location, or let its own listeners speak it");
    }
    const tls::Settings node = authority_->node();
    way.tls->certificate = node.certificate;
    way.tls->trusted = node.trusted;
    way.tls->is_node = node.is_node;
  }
  WEIR_CO_CHECK(co_await dialer.secure(*way.tls));
  tasks_.spawn(&Encryption::watch_way, &dialer, stop_.token());
  co_return Result<void>();
}

// Commands of the node's owner reach the other nodes as the node itself. Kafka's tools take the file as well.
Task<void> Encryption::tell_owner(bool is_as_node_to_brokers) {
  const std::string file = fmt::format("{}/{}", around_.options.state_dir, kNodeProperties);
  if (!is_as_node_to_brokers) {
    (void)co_await environment_.disk.remove(file);
    co_return;
  }
  const std::string text = fmt::format(
      "bootstrap.servers={}\nsecurity.protocol=SSL\nssl.keystore.type=PEM\nssl.keystore.location={}\nssl.truststore.type=PEM\n"
      "ssl.truststore.location={}/{}\n",
      address_for_clients(around_.options).text(), authority_->node().certificate.file, around_.options.state_dir,
      tls::kTrustedFile);
  const Result<void> written = co_await runtime::write_file_atomically(environment_.disk, file, to_bytes(text));
  if (!written) environment_.log.warning("{} cannot be written: {}", file, written.error().describe());
}

Task<Result<void>> Encryption::know_nodes(server::ListenerOptions& listener, ListenerTls& wanted) {
  WEIR_CO_CHECK(co_await sign_own(wanted));
  const tls::Settings among_nodes = authority_->server_of_nodes();
  wanted.settings.certificate = among_nodes.certificate;
  wanted.settings.trusted = among_nodes.trusted;
  if (wanted.settings.client_certificate == tls::ClientCertificate::kNone)
    wanted.settings.client_certificate = among_nodes.client_certificate;
  if (invitations_ == nullptr) {
    (void)co_await login_secret(around_);  // so that it is there
    WEIR_CO_TRY(Bytes shared, co_await read_shared_files(environment_.disk, around_.options.state_dir));
    invitations_ = std::make_unique<auth::Invitations>(environment_.clock, authority_->secret_for(auth::kJoinMechanism),
                                                       authority_->digest(), std::move(shared));
  }
  listener.invitations = invitations_.get();
  co_return Result<void>();
}

Task<Result<void>> Encryption::secure(server::ListenerOptions& listener, ListenerTls wanted) {
  is_shown_to_clients_ |= wanted.settings.certificate.empty() && !listener.serves_controller;
  if (wanted.settings.certificate.empty() && !listener.serves_controller) wanted.settings.instead = imported_file();
  // Clients that must show a certificate show one of `weir cert issue`, unless other authorities are named.
  const bool knows_others =
      wanted.settings.client_certificate != tls::ClientCertificate::kNone && !wanted.settings.trusted.empty();
  if (wanted.settings.certificate.empty() && !knows_others) WEIR_CO_CHECK(co_await know_nodes(listener, wanted));
  WEIR_CO_TRY(const Side* const side, co_await add_side(listener.name, wanted));
  listener.network = side->network.get();
  listener.names = side->names.get();
  co_return Result<void>();
}

Task<Result<void>> Encryption::secure_doors() {
  const std::optional<ListenerTls>& wanted = around_.options.doors.tls;
  if (!wanted) co_return Result<void>();
  ListenerTls shown = *wanted;
  if (shown.settings.certificate.empty()) shown.settings.instead = imported_file();
  is_shown_to_clients_ |= shown.settings.certificate.empty();
  WEIR_CO_TRY(const Side* const side, co_await add_side("HTTP", shown));
  for_doors_ = side->network.get();
  co_return Result<void>();
}

Task<Result<Encryption::Side*>> Encryption::add_side(std::string_view name, const ListenerTls& wanted) {
  tls::Settings settings = wanted.settings;
  if (settings.certificate.empty()) {
    WEIR_CO_CHECK(co_await sign_own(wanted));
    settings.certificate = authority_->server().certificate;
  }
  auto side = std::make_unique<Side>();
  WEIR_CO_TRY(side->keeper, co_await tls::Keeper::open(environment_, tls::Side::kServer, std::move(settings)));
  WEIR_CO_TRY(tls::NameRules names, tls::NameRules::parse(wanted.name_rules));
  side->names = std::make_unique<tls::NameRules>(std::move(names));
  side->network = std::make_unique<tls::Network>(environment_, side->keeper.get(), nullptr);
  measure(std::string(name), *side->keeper);
  tasks_.spawn(&Encryption::watch, side->keeper.get(), stop_.token());
  co_return sides_.emplace_back(std::move(side)).get();
}

Task<Result<void>> Encryption::sign_own(const ListenerTls& wanted) {
  if (authority_ != nullptr) co_return Result<void>();  // one certificate for all listeners: all have this machine's names
  const std::string& dir = around_.options.state_dir;
  WEIR_CO_TRY(authority_, co_await tls::Authority::open(environment_, dir, wanted.names.front()));
  WEIR_CO_TRY(const bool is_new, co_await authority_->renew(wanted.names));
  const std::string file = fmt::format("{}/{}", dir, kAuthorityFile);
  WEIR_CO_CHECK(co_await runtime::write_file_atomically(environment_.disk, file, to_bytes(authority_->certificate())));
  WEIR_CO_CHECK(co_await tls::write_trusted(environment_.disk, dir, authority_->certificate()));
  if (is_new && is_shown_to_clients_) {
    environment_.log.info("made a certificate for {}, which renews itself; clients trust {} (SHA-256 {})", wanted.names.front(),
                          file, authority_->fingerprint());
  } else if (is_new) {
    environment_.log.info("made a certificate for {}, by which other nodes know this one; it renews itself",
                          wanted.names.front());
  }
  tasks_.spawn(&Encryption::renew, authority_.get(), wanted.names, stop_.token());
  co_return Result<void>();
}

std::string Encryption::imported_file() const { return fmt::format("{}/{}", around_.options.state_dir, tls::kImportedFile); }

void Encryption::measure(const std::string& listener, const tls::Keeper& keeper) {
  around_.metrics.gauge("weir_tls_certificate_days_left", "Days until the certificate of a listener ends.",
                        {{"listener", listener}}, [&keeper] { return static_cast<double>(keeper.days_left().value_or(0)); });
  around_.metrics.gauge("weir_tls_certificates_refused", "Changed certificate files that were of no use, since the start.",
                        {{"listener", listener}}, [&keeper] { return static_cast<double>(keeper.refused()); });
}

Task<Result<void>> Encryption::stop() {
  stop_.request_stop();
  (void)co_await tasks_.join();
  // A start that failed before was on another node's directory: the socket is that one's.
  if (is_open_) (void)co_await environment_.disk.remove(fmt::format("{}/{}", around_.options.state_dir, kOwnerSocket));
  co_return Result<void>();
}

}  // namespace weir::node
