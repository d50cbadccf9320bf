#include "weir/cli/load_config.h"

#include <unistd.h>

#include <cstdlib>

#include <fmt/format.h>

#include "weir/cli/any_command.h"
#include "weir/command/data_dir.h"
#include "weir/command/whole_file.h"
#include "weir/runtime/real/cpu_limit.h"
#include "weir/runtime/real/memory_limits.h"

extern char** environ;

namespace weir::cli {

using command::read_whole_file;

namespace {

constexpr size_t kConfigBytesMax = 4 << 20;
constexpr size_t kSecretBytesMax = 64 << 10;

// Those of other programs for Kafka too: what is set there and not read is told.
std::map<std::string, std::string> our_variables() {
  std::map<std::string, std::string> found;
  for (char** at = environ; *at != nullptr; ++at) {
    const std::string_view text = *at;
    const size_t equals = text.find('=');
    if ((text.starts_with("WEIR_") || text.starts_with("KAFKA_")) && equals != std::string_view::npos)
      found.emplace(text.substr(0, equals), text.substr(equals + 1));
  }
  return found;
}

// JSON is YAML as well.
bool is_yaml(std::string_view path) { return path.ends_with(".yaml") || path.ends_with(".yml") || path.ends_with(".json"); }

// Unlike the other limits, the address space also counts what is mapped but hardly used: the program and its libraries, and the
// stack and allocator arena of each thread that may start later.
uint64_t usable_memory_bytes(runtime::MemoryLimits limits) {
  constexpr uint64_t kMappedBytes = 448 << 20;
  if (limits.address_space) *limits.address_space -= std::min(kMappedBytes, *limits.address_space / 4 * 3);
  return limits.least();
}

}  // namespace

void declare_config(OptionList& options, ConfigArgs& into) {
  options.text("file", into.file);
  options.texts("--override", into.overrides);
  options.text("--data-dir", into.data_dir);
}

std::optional<node::Configuration> load_config(const ConfigArgs& args) {
  node::ConfigInput input;
  if (!args.file.empty()) {
    Result<std::string> text = read_whole_file(args.file, kConfigBytesMax);
    if (!text) {
      report(text.error().message());
      return std::nullopt;
    }
    input.file = node::ConfigFile{args.file, std::move(*text), is_yaml(args.file)};
  }
  char buffer[4096];
  input.working_dir = getcwd(buffer, sizeof buffer) == nullptr ? "/" : buffer;
  input.host_name = gethostname(buffer, sizeof buffer) == 0 ? buffer : "localhost";
  input.memory_bytes = usable_memory_bytes(runtime::read_memory_limits());
  input.cpus = runtime::usable_cpus();
  input.environment = our_variables();
  input.overrides = args.overrides;
  input.data_dir = args.data_dir;
  input.is_temporary = args.is_temporary;
  input.port = args.port;
  input.host = args.host;
  input.is_insecure = args.is_insecure;
  input.join = args.join;
  if (!args.secret_file.empty()) {
    const Result<std::string> secret = read_whole_file(args.secret_file, kSecretBytesMax);
    if (!secret) {
      report(secret.error().within("--secret-file"));
      return std::nullopt;
    }
    const std::string line = secret->substr(0, secret->find_first_of("\r\n"));
    if (line.empty()) {
      report(fmt::format("--secret-file {}: the first line is empty", args.secret_file));
      return std::nullopt;
    }
    input.overrides.push_back("weir.join.secret=" + line);
  }
  input.default_data_dir = command::default_data_dir();
  auto configuration = node::configure(input);
  if (configuration) return std::move(*configuration);
  for (const std::string& problem : configuration.error()) {
    const bool has_place = !args.file.empty() && problem.starts_with(args.file + ":");
    report(problem, has_place);
  }
  return std::nullopt;
}

}  // namespace weir::cli
