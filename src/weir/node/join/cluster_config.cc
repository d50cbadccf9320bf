#include "weir/node/join/cluster_config.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <ranges>

#include <fmt/format.h>

#include "weir/client/bootstrap.h"
#include "weir/node/settings.h"

namespace weir::node {
namespace {

constexpr std::string_view kVotersOption = "controller.quorum.voters";
constexpr std::string_view kBootstrapServersOption = "controller.quorum.bootstrap.servers";

// Returns no voters for a list of only this node, which means the same as no list.
std::map<BrokerId, runtime::Endpoint> parse_voters(const Settings& settings, BrokerId self, Problems& problems) {
  const std::vector<std::string> entries = list_of(settings, kVotersOption);
  if (entries.size() == 1 && entries.front().starts_with(fmt::format("{}@", self))) return {};
  std::map<BrokerId, runtime::Endpoint> voters;
  for (const std::string& entry : entries) {
    int32_t id = -1;
    const char* const end = entry.data() + entry.size();
    const char* const mark = std::from_chars(entry.data(), end, id).ptr;
    const auto address = mark != end && *mark == '@' ? runtime::Endpoint::parse(std::string_view(mark + 1, end)) : std::nullopt;
    std::string problem;
    if (id < 0 || !address || address->host.empty() || address->port == 0) {
      problem = fmt::format("invalid value \"{}\" in {}: expected id@host:port", entry, kVotersOption);
    } else if (!voters.emplace(BrokerId(id), *address).second) {
      problem = fmt::format("{} contains node {} twice", kVotersOption, id);
    }
    if (!problem.empty()) problems.push_back(problem_at(where_set(settings, kVotersOption), problem));
  }
  return voters;
}

void check_listed_voter(const Settings& settings, const NodeOptions& options, bool is_listed, Problems& problems) {
  std::string problem;
  if (options.quorum.wants_vote && !options.has_node_id) {
    problem = fmt::format("{} requires node.id; set it to this node's ID in the list", kVotersOption);
  } else if (options.quorum.wants_vote && !is_listed) {
    problem =
        fmt::format("{} does not contain node.id {}; add it, or set process.roles=broker", kVotersOption, options.server.node_id);
  } else if (!options.quorum.wants_vote && options.has_node_id && is_listed) {
    problem = fmt::format("{} contains node.id {}, but process.roles=broker; choose another node.id", kVotersOption,
                          options.server.node_id);
  }
  if (!problem.empty()) problems.push_back(problem_at(where_set(settings, kVotersOption), problem));
}

void use_voters(const std::map<BrokerId, runtime::Endpoint>& voters, NodeOptions& options) {
  for (const auto& [id, address] : voters) {
    if (id == options.server.node_id && options.quorum.wants_vote) {
      options.seeds.position = options.seeds.addresses.size();
    } else {
      options.join.push_back(address);
    }
    if (options.quorum.wants_vote) options.seeds.addresses.push_back(address);
  }
}

// Dedicated controllers have no client port, so their default is the controller's.
std::string with_controller_ports(std::string_view list) {
  std::string text;
  for (const auto part : std::views::split(list, ',')) {
    const std::string_view entry(part.begin(), part.end());
    const bool has_port = entry.empty() || runtime::Endpoint::parse(entry);
    text += has_port ? fmt::format("{},", entry) : fmt::format("{}:{},", entry, kDefaultPort + 1);
  }
  return text;
}

void use_addresses(const Settings& settings, const ChosenListeners& ours, Configuration& chosen, Problems& problems) {
  const ConfigInput& input = chosen.input;
  NodeOptions& options = chosen.options;
  const std::string text = input.join ? *input.join : text_of(settings, kBootstrapServersOption);
  if (text.empty() && !input.join) return;
  const std::string from = input.join ? "--join" : where_set(settings, kBootstrapServersOption);
  const auto named = client::parse_bootstrap(options.is_broker ? text : with_controller_ports(text));
  if (!named) return problems.push_back(problem_at(from, named.error().message()));
  const auto is_this_node = [&](const runtime::Endpoint& there) { return is_own(there, ours, input); };
  std::vector<runtime::Endpoint> others = *named;
  std::erase_if(others, is_this_node);
  if (others.empty()) {
    if (!input.join) return;
    return problems.push_back(fmt::format(
        "--join {} is the address of this node\nspecify another node; the first node of a cluster starts without --join", text));
  }
  // A machine has names that are not known here, so a single controller on this node's port is assumed to be this node.
  const bool may_be_self = !input.join && named->size() == 1 && options.quorum.wants_vote &&
                           std::ranges::any_of(ours.listeners, [&](const server::ListenerOptions& listener) {
                             return listener.serves_controller && listener.bind.port == named->front().port;
                           });
  if (may_be_self) {
    return chosen.warnings.push_back(
        problem_at(from, fmt::format("{} = \"{}\" is assumed to be this node; to join a cluster at that address, use --join {}",
                                     kBootstrapServersOption, text, text)));
  }
  options.join = std::move(others);
  const auto self = std::ranges::find_if(*named, is_this_node);
  if (self == named->end()) return;
  options.seeds.addresses = *named;
  options.seeds.position = static_cast<size_t>(self - named->begin());
  if (!options.is_broker) options.quorum.voter_count = named->size();
}

}  // namespace

void choose_cluster(const Settings& settings, const ChosenListeners& ours, Configuration& chosen, Problems& problems) {
  NodeOptions& options = chosen.options;
  options.is_broker = !is_controller_only(settings);
  options.quorum.wants_vote = !is_broker_only(settings);
  const size_t earlier_problems = problems.size();
  const std::map<BrokerId, runtime::Endpoint> voters = parse_voters(settings, options.server.node_id, problems);
  if (problems.size() > earlier_problems) return;
  if (!voters.empty()) check_listed_voter(settings, options, voters.contains(options.server.node_id), problems);
  if (voters.empty() || chosen.input.join) {
    use_addresses(settings, ours, chosen, problems);
  } else {
    use_voters(voters, options);
  }
  if (!voters.empty()) options.quorum.voter_count = voters.size();
  const std::string roles_at = where_set(settings, "process.roles");
  if (!options.quorum.wants_vote && options.join.empty()) {
    problems.push_back(problem_at(roles_at,
                                  "process.roles = \"broker\" requires controllers on other nodes\n"
                                  "specify them with --join HOST:PORT or controller.quorum.bootstrap.servers, or set "
                                  "process.roles=broker,controller"));
  }
  if (!options.is_broker && !options.has_node_id) {
    problems.push_back(problem_at(
        roles_at, "process.roles = \"controller\" requires node.id; set an ID that no other controller or broker has"));
  }
}

}  // namespace weir::node
