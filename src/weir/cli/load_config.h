// Reads the configuration that a command line names: the file, the environment, the machine; then node::configure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "weir/command/option_list.h"
#include "weir/node/config.h"

namespace weir::cli {

using command::OptionList;

// Where a node's configuration comes from.
struct ConfigArgs {
  std::string file;  // empty: none
  std::vector<std::string> overrides;
  std::optional<std::string> data_dir;
  std::optional<uint16_t> port;
  std::optional<std::string> host;
  bool is_insecure = false;
  std::optional<std::string> join;
  std::string secret_file;  // for join; empty: none
  bool is_temporary = false;  // data_dir is a TemporaryDirectory
};
// Those that say where the data lies.
void declare_config(OptionList& options, ConfigArgs& into);

// Nothing when it is wrong: every problem was reported. Warnings are left to the caller.
std::optional<node::Configuration> load_config(const ConfigArgs& args);

}  // namespace weir::cli
