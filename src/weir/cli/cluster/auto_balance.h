// Automatic balancing as the `weir cluster` commands see it.
#pragma once

#include "weir/balance/state.h"
#include "weir/codec/json_writer.h"
#include "weir/command/client_command.h"

namespace weir::cli {

struct AutoBalanceState {
  std::optional<std::string> status;  // none: disabled
  std::vector<balance::Move> moves;   // of the current round
};

runtime::Task<Result<AutoBalanceState>> fetch_auto_balance(command::ClientContext& context);
void print_auto_balance(const AutoBalanceState& state);
void write_auto_balance(const AutoBalanceState& state, codec::JsonWriter& json);

// While a node is marked, automatic balancing gives it no replicas. Ctrl-C does not interrupt the call.
runtime::Task<Result<void>> mark_as_removing(command::ClientContext& context, BrokerId node, bool is_removing);

}  // namespace weir::cli
