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

TEST(CommandList, selects_and_lists_subcommands) {
  EXPECT_EQ(command_selected_by({"weir", "txn", "diagnose", "orders-3"}), "weir txn diagnose");
  command::CommandTree tree(command_list(), 0);
  EXPECT_THAT(command::command_names(*tree.root().get_subcommand("txn")),
              ::testing::ElementsAre("list", "describe", "diagnose", "abort"));
}

}  // namespace
}  // namespace weir::cli
