// Declares the options of a command. Parsing, spelling suggestions and shell completion all use these declarations. Values are
// stored in variables that live as long as the command. This header hides CLI11.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "weir/base/error.h"
#include "weir/command/units.h"

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace weir::command {

struct ClusterArgs;

// The numeric type, with any std::optional removed.
template <typename Number>
struct RemoveOptional {
  using Type = Number;
};
template <typename Number>
struct RemoveOptional<std::optional<Number>> {
  using Type = Number;
};

// A handle to a declared option, used to add constraints.
class Option {
 public:
  explicit Option(CLI::Option* option) : option_(option) {}
  Option required();
  Option needs(const Option& other);
  Option excludes(const Option& other);

 private:
  CLI::Option* option_;
};

// A name like "--all,-a" declares an option. A name without dashes
// declares a positional argument; these are matched in declaration order.
class OptionList {
 public:
  OptionList(CLI::App& app, int64_t started_ns) : app_(app), started_ns_(started_ns) {}

  Option text(const char* name, std::string& into);
  Option text(const char* name, std::optional<std::string>& into);
  // Declares a required positional argument that takes exactly one value. Extra values produce a specific error message.
  Option single_argument(const char* name, std::string& into);
  // A repeatable option, or all remaining positional arguments.
  Option texts(const char* name, std::vector<std::string>& into);
  Option one_of(const char* name, std::string& into, std::vector<std::string> choices);
  Option any_of(const char* name, std::vector<std::string>& into, std::vector<std::string> choices);
  // Passes the value to `parse`, whose error message is shown to the user.
  Option parsed(const char* name, std::function<Result<void>(const std::string&)> parse);
  // A name like "!--no-clock" sets `into` to false.
  Option flag(const char* name, bool& into);
  // A flag that only selects the default behavior.
  Option flag(const char* name);
  // Supports 16- to 64-bit integers, double and some std::optional types; option_list.cc instantiates them.
  template <typename Number>
  Option number(const char* name, Number& into);
  template <typename Number>
  Option number(const char* name, Number& into, typename RemoveOptional<Number>::Type min,
                typename RemoveOptional<Number>::Type max);
  // A size like 4096, 16k, 1m or 2g (units.h). Sizes sent in Kafka requests are limited to INT32_MAX.
  Option bytes(const char* name, uint64_t& into, uint64_t max = INT32_MAX);
  // A duration like 500ms, 10s, 5m or 2h (units.h); a bare number means seconds. Pass INT32_MAX as `max_ms` for values sent in
  // Kafka requests.
  Option duration(const char* name, int64_t& into_ms, int64_t max_ms = kTimespanMaxMs);
  Option duration(const char* name, std::optional<int64_t>& into_ms, int64_t max_ms = kTimespanMaxMs);
  // --compression: a codec name, or "none".
  Option compression(std::string& into);
  // --bootstrap-server, and -b as in kcat.
  Option bootstrap(std::string& into);
  Option bootstrap(std::optional<std::string>& into);
  // --bootstrap-server, --json, --command-config and --data-dir.
  void cluster(ClusterArgs& into);

  // CLOCK_MONOTONIC at the start of main.
  int64_t started_ns() const { return started_ns_; }

 private:
  CLI::App& app_;
  int64_t started_ns_;
};

}  // namespace weir::command
