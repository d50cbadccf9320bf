#include "weir/cli/command_list.h"

#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/command/command_tree.h"

namespace weir::cli {
namespace {

// Parses a command line without running it, and returns the full name of the command that it selects.
std::string command_selected_by(std::vector<const char*> words) {
  command::CommandTree tree(command_list(), 0);
  tree.root().parse(static_cast<int>(words.size()), words.data());
  return command::command_path(&command::selected_command(tree.root()));
}

// Property: a renamed subcommand accepts both of its names. Fails if a script that uses `why` stops working.
TEST(CommandList, accepts_former_subcommand_names) {
  for (const char* name : {"rebalances", "why"})
    EXPECT_EQ(command_selected_by({"weir", "group", name, "billing"}), "weir group rebalances");
  for (const char* name : {"diagnose", "why"})
    EXPECT_EQ(command_selected_by({"weir", "txn", name, "orders-3"}), "weir txn diagnose");
  for (const char* name : {"check", "why"})
    EXPECT_EQ(command_selected_by({"weir", "acl", name, "alice", "write", "topic", "orders"}), "weir acl check");
}

// Property: completion and suggestions offer only the standard name.
TEST(CommandList, does_not_suggest_former_subcommand_names) {
  command::CommandTree tree(command_list(), 0);
  EXPECT_THAT(command::command_names(*tree.root().get_subcommand("txn")),
              ::testing::ElementsAre("list", "describe", "diagnose", "abort"));
}

}  // namespace
}  // namespace weir::cli
