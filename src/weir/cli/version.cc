// weir version.
#include <fmt/format.h>

#include "weir/cli/any_command.h"
#include "weir/node/version.h"

namespace weir::cli {
namespace {

constexpr std::string_view kVersionPage = "weir version: print the version\n";

int print_version() {
  fmt::print("weir {} ({})\ncompatible with the Apache Kafka 4.4 protocol; {}\n", kVersion, node::built_commit(),
#ifdef __clang__
             "clang " __clang_version__
#else
             "GCC " __VERSION__
#endif
  );
    return kDone;
}

}  // namespace

extern constinit const Command kVersionCommand{"version", kVersionPage, &command::action<print_version>};

}  // namespace weir::cli
