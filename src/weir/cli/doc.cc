// weir doc configuration: generates docs/configuration.md.
#include <fmt/format.h>

#include "weir/cli/any_command.h"
#include "weir/node/config_page.h"

namespace weir::cli {
namespace {

constexpr std::string_view kDocPage = R"(weir doc: generate reference documentation

usage: weir doc configuration > docs/configuration.md
)";

int print_configuration_page() {
  fmt::print("{}", node::configuration_page());
  return kDone;
}

}  // namespace

extern constinit const Command kDocCommand{"doc", kDocPage, nullptr};
extern constinit const Command kDocConfigurationCommand{"doc configuration", kDocPage,
                                                        &command::action<print_configuration_page>};

}  // namespace weir::cli
