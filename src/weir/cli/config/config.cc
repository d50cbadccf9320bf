// weir config: the parent of the configuration commands.
#include "weir/cli/any_command.h"

namespace weir::cli {
namespace {

constexpr std::string_view kConfigPage =
    R"(weir config: show and change the configuration of topics, brokers, groups and client metrics

usage: weir config get topic|broker|group|client-metrics NAME [OPTION...]
       weir config set topic|broker|group|client-metrics NAME KEY=VALUE...
)";

}  // namespace

extern constinit const Command kConfigCommand{"config", kConfigPage, nullptr};

}  // namespace weir::cli
