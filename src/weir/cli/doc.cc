// weir doc configuration: generates docs/configuration.md.
#include <fmt/format.h>

#include "weir/command/command.h"
#include "weir/node/config_page.h"

namespace weir::cli {

using command::Command;
using command::kDone;
using command::OptionList;

namespace {

constexpr std::string_view kDocPage = R"(weir doc: generate reference documentation

usage: weir doc configuration > docs/configuration.md
)";

std::function<int()> declare_doc_configuration(OptionList&) {
  return [] {
    fmt::print("{}", node::configuration_page());
    return kDone;
  };
}

}  // namespace

extern constinit const Command kDocCommand{"doc", kDocPage, nullptr};
extern constinit const Command kDocConfigurationCommand{"doc configuration", kDocPage, &declare_doc_configuration};

}  // namespace weir::cli
