#include "weir/command/usage_error.h"

#include <algorithm>
#include <optional>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/base/split.h"
#include "weir/base/text.h"
#include "weir/command/command_tree.h"
#include "weir/command/words.h"

namespace weir::command {
namespace {

// Options that have a different name in Kafka's tools.
struct KafkaOption {
  std::string_view name;
  std::string_view ours;
};
constexpr KafkaOption kKafkaOptions[] = {{"--replication-factor", "--replicas"},
                                         {"--broker-list", "--bootstrap-server"},
                                         {"--from-beginning", "--from beginning"},
                                         {"--max-messages", "--max"}};

bool has_code(const CLI::ParseError& error, CLI::ExitCodes code) { return error.get_exit_code() == static_cast<int>(code); }

bool is_positional(const CLI::Option& option) { return option.get_lnames().empty() && option.get_snames().empty(); }

// Returns "--from" for an option and "NAME" for a positional argument.
std::string display_name(const CLI::Option& option) {
  return is_positional(option) ? ascii_upper(option.get_name(true)) : option.get_name(false);
}

const CLI::Option* option_of(const CLI::App& at, const std::string& name) {
  for (const CLI::Option* one : at.get_options([](const CLI::Option*) { return true; })) {
    if (one->get_name() == name || one->get_name(true) == name) return one;
  }
  return nullptr;
}

std::string unknown_option(const CLI::App& at, const std::string& word) {
  const std::string name = word.substr(0, word.find('='));
  std::string message = fmt::format("unrecognized option {1} for {0}", command_path(&at), name);
  const std::vector<std::string> names = option_names(at);
  const auto kafka = std::ranges::find(kKafkaOptions, name, &KafkaOption::name);
  if (kafka != std::end(kKafkaOptions)) {
    const std::string ours(kafka->ours.substr(0, kafka->ours.find(' ')));
    if (std::ranges::find(names, ours) != names.end()) return fmt::format("{}; did you mean {}?", message, kafka->ours);
  }
  // Each names the node by the address of another protocol.
  constexpr std::string_view kAddressOptions[] = {"--bootstrap-server", "--url", "--server"};
  const auto address = std::ranges::find_first_of(names, kAddressOptions);
  if (address != names.end() && std::ranges::count(kAddressOptions, name) > 0)
    return fmt::format("{}; did you mean {}? It uses another protocol and port", message, *address);
  const std::vector<std::string> nearest = nearest_options(name, names);
  return nearest.empty() ? message : fmt::format("{}; did you mean {}?", message, fmt::join(nearest, ", "));
}

// Detects a single-valued option or argument that was given more than once.
std::optional<std::string> too_many(const CLI::App& at) {
  for (const CLI::Option* one : at.get_options([](const CLI::Option*) { return true; })) {
    if (one->get_items_expected_max() != 1 || one->count() < 2) continue;
    const std::vector<std::string>& typed = one->results();
    if (is_positional(*one))
      return fmt::format("{} takes one {}, not \"{}\"", command_path(&at), display_name(*one), fmt::join(typed, "\" and \""));
    return fmt::format("{} was specified {}: \"{}\"", display_name(*one),
                       typed.size() == 2 ? "twice" : fmt::format("{} times", typed.size()), fmt::join(typed, "\" and \""));
  }
  return std::nullopt;
}

// Rewrites CLI11's "--acks: 5 not in {all,1,0}".
std::optional<std::string> invalid_choice(const CLI::App& at, const std::string& what) {
  const size_t colon = what.find(": ");
  const size_t mark = what.find(" not in {", colon);
  if (colon == std::string::npos || mark == std::string::npos || !what.ends_with('}')) return std::nullopt;
  const CLI::Option* const option = option_of(at, what.substr(0, colon));
  const std::string typed = what.substr(colon + 2, mark - colon - 2);
  const std::vector<std::string_view> parts = nonempty_parts(std::string_view(what).substr(mark + 9), ",}");
  const std::vector<std::string> choices(parts.begin(), parts.end());
  return fmt::format("invalid value \"{1}\" for {0}: expected one of {2}{3}",
                     option == nullptr ? what.substr(0, colon) : display_name(*option), typed, fmt::join(choices, ", "),
                     nearest_hint(typed, choices));
}

std::string message_of(const CLI::App& at, const CLI::ParseError& error) {
  // The value of an unknown option looks like an extra argument, so report the option first.
  const std::vector<std::string> extras = at.remaining(true);
  const auto option =
      std::ranges::find_if(extras, [](const std::string& word) { return word.size() > 1 && word.starts_with('-'); });
  if (option != extras.end() && !has_code(error, CLI::ExitCodes::RequiredError)) return unknown_option(at, *option);
  if (has_code(error, CLI::ExitCodes::ExtrasError) && !extras.empty())
    return fmt::format("unexpected argument \"{1}\" for {0}", command_path(&at), extras.front());
  if (has_code(error, CLI::ExitCodes::RequiredError) && !at.get_subcommands({}).empty()) {
    // The subcommand is unknown or missing.
    const std::vector<std::string> words = at.remaining(false);
    if (words.empty()) return fmt::format("{} requires a subcommand", command_path(&at));
    const std::string nearest = nearest_word(words.front(), command_names(at));
    return fmt::format("unknown command \"{} {}\"{}", command_path(&at), words.front(),
                       nearest.empty() ? "" : fmt::format("; did you mean {}?", nearest));
  }
  std::string what = error.what();
  while (!what.empty() && (what.back() == '\n' || what.back() == '.')) what.pop_back();
  // CLI11 reports "topic is required" or "--data-dir: 1 required TEXT missing".
  const size_t required = what.find(" is required");
  if (has_code(error, CLI::ExitCodes::RequiredError) && required != std::string::npos && what.find(' ') == required) {
    const CLI::Option* const wanted = option_of(at, what.substr(0, required));
    return fmt::format("{} requires {}", command_path(&at), wanted == nullptr ? what.substr(0, required) : display_name(*wanted));
  }
  if (has_code(error, CLI::ExitCodes::ArgumentMismatch)) {
    if (what.starts_with('-') && what.ends_with("missing"))
      return fmt::format("{} requires a value", what.substr(0, what.find(':')));
    if (const auto message = too_many(at)) return *message;
  }
  // CLI11 reports "Could not convert: --json = x". It converts only flags.
  constexpr std::string_view kNoFlag = "Could not convert: ";
  if (has_code(error, CLI::ExitCodes::ConversionError) && what.starts_with(kNoFlag))
    return fmt::format("{} does not take a value", what.substr(kNoFlag.size(), what.find(" = ") - kNoFlag.size()));
  return invalid_choice(at, what).value_or(what);
}

}  // namespace

std::string usage_error(const CLI::App& at, const CLI::ParseError& error) {
  return fmt::format("{}\nsee {} --help", message_of(at, error), command_path(&at));
}

}  // namespace weir::command
