// weir group: the parent of the group commands.
#include "weir/cli/any_command.h"

namespace weir::cli {
namespace {

constexpr std::string_view kGroupPage = R"(weir group: manage consumer, share and streams groups

usage: weir group list               list groups
       weir group describe NAME...   show members, committed offsets and lag
       weir group rebalances NAME    show the cause and duration of recent rebalances
       weir group reset NAME         reset committed offsets
       weir group delete NAME...     delete groups or their committed offsets
)";

}  // namespace

extern constinit const Command kGroupCommand{"group", kGroupPage, nullptr};

}  // namespace weir::cli
