// weir quota: the parent of the quota commands.
#include "weir/cli/any_command.h"

namespace weir::cli {
namespace {

constexpr std::string_view kQuotaPage = R"(weir quota: manage the client quotas of a Weir or Kafka cluster

usage: weir quota COMMAND [options]

  list                        list quotas
  set                         set per-broker limits: --produce, --consume, --requests, --mutations, --connections
  delete                      delete all quotas of a client ID, user or IP address

examples
  weir quota set --client reports --consume 5m
  weir quota set --any-client --produce 20m --consume 50m
  weir quota list
)";

}  // namespace

extern constinit const Command kQuotaCommand{"quota", kQuotaPage, nullptr};

}  // namespace weir::cli
