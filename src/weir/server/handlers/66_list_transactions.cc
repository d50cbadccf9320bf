// ListTransactions 0-2: lists the transactions that this broker coordinates, filtered by state, producer ID, duration (version 1)
// and a regular expression on the ID (version 2).
// - Unknown state names are returned in unknown_state_filters.
// - COORDINATOR_LOAD_IN_PROGRESS and INVALID_REGULAR_EXPRESSION fail the whole request.
#include "weir/protocol/list_transactions.h"

#include <algorithm>

#include "weir/coordinator/txn/coordinator.h"
#include "weir/coordinator/txn/id_pattern.h"
#include "weir/server/handlers/handlers.h"

namespace weir::server {
namespace {

namespace txn = coordinator::txn;

using protocol::ListTransactionsRequest;
using protocol::ListTransactionsResponse;

// Transient Kafka states. They are valid filters, but Weir's coordinator is never observed in them.
bool is_passing_state(std::string_view name) { return name == "Dead" || name == "PrepareEpochFence"; }

bool is_state(std::string_view name) {
  if (is_passing_state(name)) return true;
  for (auto number = static_cast<int8_t>(txn::Status::kEmpty); number <= static_cast<int8_t>(txn::Status::kCompleteAbort);
       ++number) {
    if (name == txn::name_of(static_cast<txn::Status>(number))) return true;
  }
  return false;
}

struct TransactionFilter {
  const ListTransactionsRequest& request;
  std::optional<txn::IdPattern> pattern;
  TimestampMs now;

  bool passes(const std::string& id, const txn::TxnState& state) const {
    const auto has = [](const auto& wanted, const auto& one) {
      return wanted.empty() || std::ranges::find(wanted, one) != wanted.end();
    };
    if (!has(request.producer_id_filters, state.producer.id)) return false;
    if (!has(request.state_filters, txn::name_of(state.status))) return false;
    if (request.duration_filter >= 0 && now - state.started <= request.duration_filter) return false;
    return !pattern || pattern->matches(id);
  }
};

}  // namespace

Task<ListTransactionsResponse> list_transactions(HandlerContext& context, const ListTransactionsRequest& request) {
  ListTransactionsResponse response;
  TransactionFilter filter{.request = request, .pattern = std::nullopt, .now = context.wall_ms()};
  if (request.transactional_id_pattern && !request.transactional_id_pattern->empty()) {
    Result<txn::IdPattern> pattern = txn::IdPattern::compile(*request.transactional_id_pattern);
    if (!pattern) {
      response.error_code = pattern.error().code();
      co_return response;
    }
    filter.pattern = std::move(*pattern);
  }
  const txn::Coordinator& transactions = context.services().transactions;
  const bool is_complete = transactions.for_each([&](const std::string& id, const txn::TxnState& state) {
    if (!filter.passes(id, state)) return;
    if (!context.may(security::Operation::kDescribe, security::transactional_id(id))) return;
    response.transaction_states.push_back(
        {.transactional_id = id, .producer_id = state.producer.id, .transaction_state = std::string(txn::name_of(state.status))});
  });
  if (!is_complete) {
    response = {};
    response.error_code = ErrorCode::kCoordinatorLoadInProgress;
    co_return response;
  }
  std::ranges::remove_copy_if(request.state_filters, std::back_inserter(response.unknown_state_filters), is_state);
  co_return response;
}

}  // namespace weir::server
