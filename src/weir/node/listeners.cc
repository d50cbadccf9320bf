#include "weir/node/listeners.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/base/loopback.h"
#include "weir/auth/bearer.h"
#include "weir/auth/exchange.h"
#include "weir/base/text.h"
#include "weir/node/auth/logins.h"
#include "weir/node/auth/node_identity.h"
#include "weir/node/pod_names.h"
#include "weir/node/settings.h"
#include "weir/tls/options.h"

namespace weir::node {
namespace {

constexpr std::string_view kDefaultHost = "localhost";
constexpr std::string_view kProtocols[] = {"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"};
constexpr std::string_view kMechanisms = "sasl.enabled.mechanisms";

struct NamedEndpoint {
  std::string name;
  runtime::Endpoint endpoint;
  std::optional<uint16_t> moved_from = {};  // its port before --port
  bool is_opened = false;                   // by --host
};

using TlsOptions = std::map<std::string, std::string, std::less<>>;

// The options that begin with ssl., as the listener has them.
TlsOptions tls_options_of(const Settings& settings, std::string_view listener) {
  TlsOptions options;
  for (const auto& [set, setting] : settings) {
    const std::string_view option = option_behind(set);
    if (!option.starts_with("ssl.") || options.contains(option)) continue;
    const std::vector<std::string> names = names_for(settings, listener, option);
    if (!names.empty()) options.emplace(option, text_of(settings, names.front()));
  }
  return options;
}

bool is_every_address(std::string_view host) { return host.empty() || host == "0.0.0.0" || host == "::"; }

class Chooser {
 public:
  Chooser(const Settings& settings, const ConfigInput& input, const std::string& state_dir)
      : settings_(settings), input_(input), state_dir_(state_dir), is_secure_(opens_securely(settings, input)) {}

  std::expected<ChosenListeners, Problems> run() {
    controller_names_ = list_of(settings_, "controller.listener.names");
    for (std::string& name : controller_names_) name = ascii_upper(name);
    std::vector<NamedEndpoint> listeners = endpoints("listeners");
    const std::vector<NamedEndpoint> advertised = endpoints("advertised.listeners");
    if (!settings_.contains("listeners")) {
      listeners = {{is_secure_ ? "SASL_SSL" : "PLAINTEXT", {std::string(kDefaultHost), kDefaultPort}}};
    }
    find_controller(listeners);
    asks_clients_ = std::ranges::any_of(listeners, [&](const auto& l) { return !is_controller(l.name) && knows_clients(l.name); });
    if (is_controller_only(settings_)) drop_client_listeners(listeners);
    move_ports(listeners);
    open_to_others(listeners);
    for (const NamedEndpoint& listener : listeners) check_protocol(listener.name);
    check_collisions(listeners);
    check_advertised(listeners, advertised);
    // Nodes speak to controllers by the first name, and so the first of the controllers' listeners must be that one.
    const auto among_nodes = std::ranges::find(listeners, controller_names_.front(), &NamedEndpoint::name);
    if (among_nodes != listeners.end()) std::rotate(listeners.begin(), among_nodes, among_nodes + 1);
    for (const NamedEndpoint& listener : listeners) add(listener, advertised);
    chosen_.names = own_names();
    for (auto& [name, tls] : chosen_.tls) tls.names = chosen_.names;
    choose_ways();
    add_owner();
    if (!problems_.empty()) return std::unexpected(std::move(problems_));
    return std::move(chosen_);
  }

 private:
  void problem(std::string_view option, std::string_view sentence) {
    problems_.push_back(problem_at(where_set(settings_, option), sentence));
  }
  bool is_controller(std::string_view name) const {
    return std::ranges::find(controller_names_, name) != controller_names_.end();
  }

  std::vector<NamedEndpoint> endpoints(std::string_view option) {
    std::vector<NamedEndpoint> found;
    if (!settings_.contains(option)) return found;
    for (const std::string& text : list_of(settings_, option)) {
      const size_t mark = text.find("://");
      const std::string name = ascii_upper(std::string_view(text).substr(0, mark));
      const auto endpoint =
          mark == std::string::npos ? std::nullopt : runtime::Endpoint::parse(std::string_view(text).substr(mark + 3));
      if (!endpoint || name.empty()) {
        problem(option, fmt::format("invalid value \"{}\" in {}: expected NAME://host:port", text, option));
        continue;
      }
      const bool is_twice = std::ranges::any_of(found, [&](const NamedEndpoint& other) { return other.name == name; });
      if (is_twice) problem(option, fmt::format("{} contains listener {} twice", option, name));
      found.push_back({name, *endpoint});
    }
    return found;
  }

  // Kafka wants the controller's listener named; where nothing is said about it, there is one on the next port.
  void find_controller(std::vector<NamedEndpoint>& listeners) {
    const auto is_listed = [&](const std::string& name) {
      return std::ranges::any_of(listeners, [&](const auto& l) { return l.name == name; });
    };
    if (controller_names_.empty()) {
      controller_names_ = {"CONTROLLER"};
      if (!is_listed("CONTROLLER")) {
        const uint16_t base = listeners.empty() ? kDefaultPort : listeners.front().endpoint.port;
        adds_controller_ = true;
        listeners.push_back({"CONTROLLER", {std::string(kDefaultHost), static_cast<uint16_t>(base == 0 ? 0 : base + 1)}});
      }
      return;
    }
    const bool is_elsewhere = is_broker_only(settings_);  // then the names say how to speak to the controllers
    for (const std::string& name : controller_names_) {
      if (!is_listed(name) && !is_elsewhere) {
        problem("controller.listener.names",
                fmt::format("controller.listener.names contains {}, which is not defined in listeners", name));
      }
    }
    const bool has_client = std::ranges::any_of(listeners, [&](const auto& l) { return !is_controller(l.name); });
    if (!listeners.empty() && !has_client && !is_controller_only(settings_)) problem("listeners", "listeners contains only controller listeners; add a listener for clients");
  }

  void drop_client_listeners(std::vector<NamedEndpoint>& listeners) {
    const auto client = first_of(listeners, false);
    if (client != listeners.end() && settings_.contains("listeners")) {
      problem("listeners", fmt::format("listeners contains {}, but process.roles=controller serves no clients; remove it, or add it to "
                                       "controller.listener.names",
                                       client->name));
    }
    std::erase_if(listeners, [&](const NamedEndpoint& listener) { return !is_controller(listener.name); });
  }

  std::vector<NamedEndpoint>::iterator first_of(std::vector<NamedEndpoint>& listeners, bool controller) const {
    return std::ranges::find_if(listeners, [&](const auto& l) { return is_controller(l.name) == controller; });
  }

  void move_ports(std::vector<NamedEndpoint>& listeners) {
    if (!input_.port) return;
    const auto move = [](NamedEndpoint& listener, int port) {
      listener.moved_from = std::exchange(listener.endpoint.port, static_cast<uint16_t>(port));
    };
    if (const auto client = first_of(listeners, false); client != listeners.end()) move(*client, *input_.port);
    if (const auto controller = first_of(listeners, true); controller != listeners.end()) {
      move(*controller, *input_.port == 0 ? 0 : *input_.port + 1);
    }
  }

  // --host: other machines reach the clients' and the controller's listener, by that name. A name of this machine alone opens
  // nothing.
  void open_to_others(std::vector<NamedEndpoint>& listeners) {
    if (!input_.host) return;
    const std::string& name = *input_.host;
    if (is_every_address(name) || name.find_first_of("/, ") != std::string::npos || std::ranges::count(name, ':') == 1) {
      problems_.push_back(fmt::format("invalid value \"{}\" for --host: expected a single host name or IP address\n"
                                      "this address is advertised to clients and other nodes; set the port with --port N",
                                      name));
      return;
    }
    for (const bool controller : {false, true}) {
      const auto listener = first_of(listeners, controller);
      if (listener == listeners.end()) continue;
      // One that asks nobody who it is stays on this machine.
      const bool stays = controller && !input_.is_insecure && !is_loopback(name) && !is_encrypted(listener->name) && !asks(listener->name);
      if (stays) continue;
      if (!controller && !is_loopback(name) && !input_.is_insecure && !asks(listener->name)) {
        problems_.push_back(
            fmt::format("--host {} requires --insecure: listener {} does not require authentication, so any client can read, change and "
                        "delete all data\nalternatively, use SASL_SSL; see docs/security.md",
                        name, listener->name));
        return;
      }
      listener->endpoint.host = is_loopback(name) ? name : std::string();
      listener->is_opened = true;
    }
  }

  std::optional<std::string> protocol_of(const std::string& name) const {
    if (is_for_nodes_alone(name)) return "SSL";
    if (settings_.contains("listener.security.protocol.map")) {
      for (const std::string& pair : list_of(settings_, "listener.security.protocol.map")) {
        const size_t colon = pair.find(':');
        if (colon != std::string::npos && ascii_upper(std::string_view(pair).substr(0, colon)) == name)
          return ascii_upper(std::string_view(pair).substr(colon + 1));
      }
      return std::nullopt;
    }
    if (name == "PLAINTEXT" || name == "SSL" || name == "SASL_PLAINTEXT" || name == "SASL_SSL") return name;
    if (is_controller(name)) return "PLAINTEXT";
    return std::nullopt;
  }

  void check_protocol(const std::string& name) {
    const std::optional<std::string> protocol = protocol_of(name);
    const std::string_view option =
        settings_.contains("listener.security.protocol.map") ? "listener.security.protocol.map" : "listeners";
    if (!protocol) {
      // The controller's own default listener needs no entry.
      const bool is_ours = is_controller(name) && !settings_.contains("controller.listener.names");
      if (!is_ours)
        problem(option,
                fmt::format("listener {0} has no security protocol\nadd {0}:PLAINTEXT to listener.security.protocol.map", name));
    } else if (std::ranges::find(kProtocols, *protocol) == std::end(kProtocols)) {
      problem(option, fmt::format("listener {} has unsupported security protocol {}; supported values: {}", name, *protocol, fmt::join(kProtocols, ", ")));
    }
  }

  // Whether who comes says who he is: by a login, or by a certificate.
  bool knows_clients(const std::string& name) const {
    if (asks(name)) return true;
    if (!is_encrypted(name)) return false;
    const TlsOptions options = tls_options_of(settings_, name);
    const auto wanted = options.find("ssl.client.auth");
    return wanted != options.end() && wanted->second == "required";
  }
  // Controllers that speak TLS with what our own authority signs take nobody but nodes.
  bool serves_nodes_alone(const std::string& name) const {
    if (!is_controller(name) || !is_encrypted(name)) return false;
    const Result<tls::Settings> tls = tls::settings_of(tls_options_of(settings_, name));
    const bool knows_others = tls && tls->client_certificate != tls::ClientCertificate::kNone && !tls->trusted.empty();
    return tls && tls->certificate.empty() && !knows_others;
  }
  // The controllers' listener that we add ourselves, where clients are asked who they are: else everybody on this machine could change
  // their passwords there.
  bool is_for_nodes_alone(const std::string& name) const {
    return adds_controller_ && asks_clients_ && is_controller(name);
  }

  bool asks(const std::string& name) const { return protocol_of(name).value_or("").starts_with("SASL"); }
  bool is_encrypted(const std::string& name) const { return protocol_of(name).value_or("").ends_with("SSL"); }

  std::optional<ListenerTls> tls_of(const std::string& name) {
    if (!is_encrypted(name)) return std::nullopt;
    if (is_for_nodes_alone(name)) return ListenerTls{{}, "DEFAULT", {}};  // by our own authority, whatever clients are shown
    const TlsOptions options = tls_options_of(settings_, name);
    Result<tls::Settings> settings = tls::settings_of(options);
    if (!settings) {
      problem("listeners", fmt::format("listener {}: {}", name, settings.error().message()));
      return std::nullopt;
    }
    const auto rules = options.find("ssl.principal.mapping.rules");
    return ListenerTls{std::move(*settings), rules == options.end() ? "DEFAULT" : rules->second, {}};
  }

  // How the clients of a listener say who they are; none when nobody asks them.
  std::vector<std::string> mechanisms_of(const std::string& name) {
    if (!asks(name)) return {};
    const std::vector<std::string> set = names_for(settings_, name, kMechanisms);
    // Kafka's default is Kerberos alone, which is not served.
    if (set.empty() && is_encrypted(name)) return {"SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN"};
    if (set.empty()) return {"SCRAM-SHA-256", "SCRAM-SHA-512"};
    std::vector<std::string> served;
    for (const std::string& mechanism : list_of(settings_, set.front())) {
      const auto known = auth::mechanisms();
      if (mechanism == auth::kOauthBearer || std::ranges::find(known, mechanism) != known.end()) served.push_back(mechanism);
      else
        problem(set.front(), fmt::format("{} contains unsupported mechanism {}; supported values: {}, {}", set.front(), mechanism, fmt::join(known, ", "),
                                         auth::kOauthBearer));
    }
    if (served.empty()) problem(set.front(), fmt::format("listener {} has no supported SASL mechanism", name));
    return served;
  }

  void check_collisions(const std::vector<NamedEndpoint>& listeners) {
    for (size_t i = 0; i < listeners.size(); ++i) {
      for (size_t j = i + 1; j < listeners.size(); ++j) {
        const auto& [name, one, from, opened] = listeners[i];
        const auto& [other_name, other, other_from, other_opened] = listeners[j];
        const bool same_host = one.host == other.host || is_every_address(one.host) || is_every_address(other.host);
        if (one.port != 0 && one.port == other.port && same_host) {
          problem("listeners", fmt::format("listeners {} and {} both use port {}", name, other_name, one.port));
        }
      }
    }
  }

  void check_advertised(const std::vector<NamedEndpoint>& listeners, const std::vector<NamedEndpoint>& advertised) {
    for (const NamedEndpoint& entry : advertised) {
      const bool known = std::ranges::any_of(listeners, [&](const auto& l) { return l.name == entry.name; });
      if (!known)
        problem("advertised.listeners",
                fmt::format("advertised.listeners contains {}, which is not defined in listeners", entry.name));
      if (is_every_address(entry.endpoint.host)) {
        problem("advertised.listeners", fmt::format("advertised.listeners contains {}://{}: clients cannot connect to a wildcard address\n"
                                                    "specify the host that clients should use",
                                                    entry.name, entry.endpoint.text()));
      }
    }
  }

  void add(const NamedEndpoint& listener, const std::vector<NamedEndpoint>& advertised) {
    const bool controller = is_controller(listener.name);
    const auto named = std::ranges::find(advertised, listener.name, &NamedEndpoint::name);
    runtime::Endpoint told = named != advertised.end() ? named->endpoint : listener.endpoint;
    // What was advertised for the listener itself moves with it; another port is that of a proxy or a container, and stays.
    if (named != advertised.end() && listener.moved_from == told.port) told.port = listener.endpoint.port;
    if (listener.is_opened) {
      told.host = *input_.host;
    } else if (named == advertised.end() && is_every_address(told.host)) {
      if (!controller && !told.host.empty()) {
        problem("listeners", fmt::format("listener {}://{} binds to a wildcard address, which cannot be advertised to clients\n"
                                         "set advertised.listeners={}://NAME:{}",
                                         listener.name, listener.endpoint.text(), listener.name, listener.endpoint.port));
      }
      told.host = input_.host_name.empty() ? std::string(kDefaultHost) : input_.host_name;
    }
    std::vector<std::string> mechanisms = mechanisms_of(listener.name);
    const bool is_open_to_all =
        !knows_clients(listener.name) && !serves_nodes_alone(listener.name) && !listener.is_opened && !is_loopback(listener.endpoint.host);
    if (settings_.contains("listeners") && is_open_to_all) {
      chosen_.warnings.push_back(problem_at(
          where_set(settings_, "listeners"),
          fmt::format(
              "listener {}://{} is reachable from other machines and does not require authentication: any client can "
              "read, change and delete all data; use it only on a trusted network",
              listener.name, listener.endpoint.text())));
    }
    const auto at =
        controller
            ? chosen_.listeners.size()
            : static_cast<size_t>(std::ranges::count(chosen_.listeners, false, &server::ListenerOptions::serves_controller));
    server::ListenerOptions options{.name = listener.name,
                                    .bind = listener.endpoint,
                                    .serves_controller = controller,
                                    .mechanisms = std::move(mechanisms),
                                    .is_encrypted = is_encrypted(listener.name)};
    std::ranges::move(read_login_options(settings_, options), std::back_inserter(problems_));
    chosen_.listeners.insert(chosen_.listeners.begin() + static_cast<ptrdiff_t>(at), std::move(options));
    if (auto tls = tls_of(listener.name)) chosen_.tls.emplace(listener.name, std::move(*tls));
    chosen_.advertised.insert(chosen_.advertised.begin() + static_cast<ptrdiff_t>(at), std::move(told));
  }

  // By which clients may reach this node, whatever the listener: one certificate is for all.
  std::vector<std::string> own_names() const {
    std::vector<std::string> names;
    const auto add_name = [&](const std::string& name) {
      if (!name.empty() && std::ranges::find(names, name) == names.end()) names.push_back(name);
    };
    for (size_t i = 0; i < chosen_.listeners.size(); ++i) {
      add_name(chosen_.advertised[i].host);
      for (const std::string& alias : pod_aliases(chosen_.advertised[i].host)) add_name(alias);
    }
    for (const char* name : {input_.host_name.c_str(), "localhost", "127.0.0.1", "::1"}) add_name(name);
    return names;
  }

  // To other nodes as they are to come to this one.
  void choose_ways() {
    const auto way = [&](const std::string& name, std::string_view mechanism) {
      WayToNodes chosen;
      chosen.listener = name;
      if (auto tls = tls_of(name)) chosen.tls = std::move(tls->settings);
      const bool shows_certificate = chosen.tls && chosen.tls->certificate.empty() && chosen.tls->trusted.empty();
      if (!asks(name) || shows_certificate) return chosen;
      auto identity = node_identity(settings_, name, mechanism);
      if (identity) chosen.identity = std::move(*identity);
      else chosen_.missing.push_back(problem_at(where_set(settings_, mechanism), identity.error().message()));
      return chosen;
    };
    chosen_.to_controllers = way(controller_names_.front(), "sasl.mechanism.controller.protocol");
    chosen_.to_brokers = is_controller_only(settings_) ? chosen_.to_controllers : way(name_among_brokers(), "sasl.mechanism.inter.broker.protocol");
  }

  std::string name_among_brokers() {
    if (settings_.contains("inter.broker.listener.name")) return ascii_upper(text_of(settings_, "inter.broker.listener.name"));
    const auto is_there = [&](const std::string& name) {
      return std::ranges::find(chosen_.listeners, name, &server::ListenerOptions::name) != chosen_.listeners.end();
    };
    const std::string protocol = text_of(settings_, "security.inter.broker.protocol");
    if (settings_.contains("security.inter.broker.protocol") && is_there(protocol)) return chosen_.among_brokers = protocol;
    const auto first = std::ranges::find(chosen_.listeners, false, &server::ListenerOptions::serves_controller);
    return first == chosen_.listeners.end() ? std::string() : first->name;
  }

  // Before the controllers' listeners, behind those of all other clients.
  void add_owner() {
    const bool has_rules = settings_.contains("authorizer.class.name") || is_secure_;
    const bool asks_somebody = std::ranges::any_of(chosen_.listeners, [](const auto& one) { return !one.mechanisms.empty(); });
    if (!has_rules && !asks_somebody && !asks_clients_) return;
    const auto at = std::ranges::count(chosen_.listeners, false, &server::ListenerOptions::serves_controller);
    const runtime::Endpoint socket{fmt::format("{}/{}", state_dir_, kOwnerSocket), 0};
    chosen_.listeners.insert(chosen_.listeners.begin() + at, {.name = "OWNER", .bind = socket, .is_of_owner = true});
    chosen_.advertised.insert(chosen_.advertised.begin() + at, socket);
  }

  const Settings& settings_;
  const ConfigInput& input_;
  const std::string& state_dir_;
  const bool is_secure_;
  std::vector<std::string> controller_names_;
  bool adds_controller_ = false;
  bool asks_clients_ = false;
  ChosenListeners chosen_;
  Problems problems_;
};

}  // namespace

bool is_loopback(std::string_view host) { return is_loopback_address(host); }

Result<ListenerTls> door_tls(const Settings& settings) {
  WEIR_TRY(tls::Settings chosen, tls::settings_of(tls_options_of(settings, "HTTP")));
  chosen.client_certificate = tls::ClientCertificate::kNone;
  return ListenerTls{std::move(chosen), "DEFAULT", {}};
}

bool opens_securely(const Settings& settings, const ConfigInput& input) {
  return input.host && !is_loopback(*input.host) && !input.is_insecure && !settings.contains("listeners");
}

bool is_own(const runtime::Endpoint& there, const ChosenListeners& ours, const ConfigInput& input) {
  for (size_t i = 0; i < ours.listeners.size(); ++i) {
    if (there.port != ours.listeners[i].bind.port && there.port != ours.advertised[i].port) continue;
    const std::string& bound = ours.listeners[i].bind.host;
    if (there.host.starts_with("127.") && bound.starts_with("127.") && there.host != bound) continue;
    if (is_loopback(there.host) || there.host == input.host_name || there.host == ours.listeners[i].bind.host) return true;
    if (std::ranges::find(ours.advertised, there.host, &runtime::Endpoint::host) != ours.advertised.end()) return true;
  }
  return false;
}

std::expected<ChosenListeners, Problems> choose_listeners(const Settings& settings, const ConfigInput& input,
                                                          const std::string& state_dir) {
  return Chooser(settings, input, state_dir).run();
}

}  // namespace weir::node
