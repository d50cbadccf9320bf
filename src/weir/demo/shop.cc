// weir demo shop: the numbers that the members have kept, and how far behind each of them is.
#include <cstdio>

#include <fmt/format.h>

#include "weir/client/admin_groups.h"
#include "weir/command/command.h"
#include "weir/command/group_command.h"
#include "weir/demo/shop_state.h"

namespace weir::demo {

using command::ClientContext;
using command::ClusterArgs;
using command::Command;
using command::find_group;
using command::offsets_at;

namespace {

constexpr std::string_view kShopPage = R"(weir demo shop: show the totals saved by the group's members, and their lag

usage: weir demo shop [options]

  --users                     print per user: user, events, views, carts, purchases, items in cart, revenue in cents
  --group NAME                consumer group (default shop)
  --topic NAME                topic with the events (default shop)
  --state-topic NAME          topic with the totals (default shop-state)
  -b, --bootstrap-server LIST host:port[,host:port...] (default localhost:9092)

weir demo events --summary computes the same totals without a broker, for comparison.
)";

struct ShopArgs {
  ClusterArgs cluster;
  ShopGroup group;
  bool users = false;  // user by user
};

Task<Result<void>> print_shop(ClientContext& context, ShopArgs args) {
  client::GroupAdmin admin(context.cluster);
  WEIR_CO_TRY(const client::GroupDescription group, co_await find_group(context, args.group.name));
  WEIR_CO_TRY(const client::CommittedOffsets committed, co_await admin.offsets(args.group.name, context.patience()));
  ShopTally tally;
  client::PartitionSet partitions;
  for (const auto& [key, position] : committed) {
    if (key.topic != args.group.topic) continue;
    partitions.insert(key);
    WEIR_CO_TRY(const ShopTally one, co_await read_state(context.cluster, args.group.state_topic, key.index, position, context.patience()));
    tally.merge(one);
  }
  if (args.users) {
    fmt::print("{}", tally.text());
    co_return Result<void>();
  }
  const auto total = tally.total();
  fmt::print("events {}\nviews {}\nusers {}\nin_carts {}\ncarts {}\npurchases {}\nrevenue_cents {}\n", total.events, total.views, tally.users(),
             total.in_cart, total.carts, total.purchases, total.revenue_cents);
  for (const client::GroupMember& member : group.members) partitions.insert(member.assigned.begin(), member.assigned.end());
  const auto ends = co_await offsets_at(context, std::move(partitions), client::kLatest);
  for (const client::GroupMember& member : group.members) {
    int64_t lag = 0;
    for (const client::PartitionKey& key : member.assigned) {
      const auto end = ends.find(key);
      const auto position = committed.find(key);
      if (end != ends.end()) lag += end->second.value() - (position == committed.end() ? 0 : position->second.offset.value());
    }
    fmt::print("member {} {} {}\n", member.client_id, member.assigned.size(), lag);
  }
  co_return Result<void>();
}

void declare_shop(OptionList& options, ShopArgs& args) {
  options.bootstrap(args.cluster.bootstrap);
  declare_group(options, args.group);
  options.flag("--users", args.users);
}

}  // namespace

extern constinit const Command kDemoShopCommand{"demo shop", kShopPage, &command::with_cluster<declare_shop, print_shop>};

}  // namespace weir::demo
