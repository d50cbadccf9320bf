// weir version.
#include <fmt/format.h>

#include "weir/command/command.h"
#include "weir/node/version.h"

namespace weir::cli {

using command::Command;
using command::OptionList;
using command::kDone;

namespace {

constexpr std::string_view kVersionPage = "weir version: print the version\n";

std::function<int()> declare_version(OptionList&) {
  return [] {
    fmt::print("weir {} ({})\ncompatible with the Apache Kafka 4.4 protocol; {}\n", kVersion, node::built_commit(),
#ifdef __clang__
               "clang " __clang_version__
#else
               "compiler " __VERSION__
#endif
    );
    return kDone;
  };
}

}  // namespace

extern constinit const Command kVersionCommand{"version", kVersionPage, &declare_version};

}  // namespace weir::cli
