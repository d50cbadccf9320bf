// weir demo: the parent of the demo commands.
#include "weir/command/command.h"

namespace weir::demo {

using command::Command;

namespace {

constexpr std::string_view kDemoPage = R"(weir demo: run demos and generate sample data

usage: weir demo run [options]      run a shop or sensor demo with a live dashboard and email alerts
       weir demo check [options]    run the shop at full speed with crashes, and verify the results
       weir demo events [options]   generate shop events
       weir demo member [options]   aggregate shop events as a member of a consumer group
       weir demo shop [options]     show the totals that the group has saved

./dev demo --broker runs the last three together and kills some of the processes.
)";

}  // namespace

extern constinit const Command kDemoCommand{"demo", kDemoPage, nullptr};

}  // namespace weir::demo
