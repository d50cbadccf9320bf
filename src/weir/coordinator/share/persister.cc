#include "weir/coordinator/share/persister.h"

#include "weir/base/backoff.h"
#include "weir/protocol/delete_share_group_state.h"
#include "weir/protocol/initialize_share_group_state.h"
#include "weir/protocol/read_share_group_state.h"
#include "weir/protocol/read_share_group_state_summary.h"
#include "weir/protocol/write_share_group_state.h"

namespace weir::coordinator::share {
namespace {

constexpr Backoff kPersisterBackoff{.first = 20ms, .max = 1s};

// Whether a retry can succeed, on this coordinator or on a new one.
bool is_transient(ErrorCode code) {
  return code == ErrorCode::kNotCoordinator || code == ErrorCode::kCoordinatorLoadInProgress ||
         code == ErrorCode::kCoordinatorNotAvailable || code == ErrorCode::kUnavailable || code == ErrorCode::kConnectionClosed;
}

}  // namespace

template <typename Request, typename Partition>
auto Persister::send(ShareKey key, Partition partition, rpc::Patience patience)
    -> Task<Result<typename Request::Response::PartitionResult>> {
  runtime::Executor& executor = environment_.executor;
  Request request;
  request.group_id = key.group;
  auto& topic = request.topics.emplace_back();
  topic.topic_id = key.topic;
  partition.partition = key.partition;
  topic.partitions.push_back(std::move(partition));
  for (Duration pause = kPersisterBackoff.first;; pause = kPersisterBackoff.next(pause)) {
    Error error(ErrorCode::kCoordinatorNotAvailable);
    const Result<BrokerId> broker = co_await states_.coordinator_of(key.text());
    if (broker) {
      auto response = co_await peers_.send_request(*broker, request, patience);
      if (!response) {
        error = std::move(response).error();
      } else if (response->results.size() != 1 || response->results[0].partitions.size() != 1) {
        co_return fail(ErrorCode::kUnknownServerError, "the response does not contain exactly one share partition");
      } else if (response->results[0].partitions[0].error_code == ErrorCode::kNone) {
        co_return std::move(response->results[0].partitions[0]);
      } else {
        error =
            Error(response->results[0].partitions[0].error_code, response->results[0].partitions[0].error_message.value_or(""));
      }
    }
    if (!is_transient(error.code())) co_return fail(std::move(error));
    const MonoTime next = executor.now() + pause;
    if (next >= patience.deadline.when) co_return fail(ErrorCode::kCoordinatorNotAvailable, error.message());
    const Result<void> slept = co_await runtime::sleep_until(executor, next, patience.stop);
    if (!slept) co_return fail(ErrorCode::kCancelled);
  }
}

Task<Result<SavedState>> Persister::read(ShareKey key, LeaderEpoch leader_epoch, rpc::Patience patience) {
  using Request = protocol::ReadShareGroupStateRequest;
  WEIR_CO_TRY(const auto response,
              co_await send<Request>(std::move(key), Request::PartitionData{.leader_epoch = leader_epoch}, patience));
  co_return SavedState{.state_epoch = response.state_epoch,
                       .leader_epoch = leader_epoch,
                       .start = response.start_offset,
                       .batches = state_batches_of(response.state_batches)};
}

Task<Result<void>> Persister::write(ShareKey key, int32_t state_epoch, LeaderEpoch leader_epoch, StateUpdate update,
                                    rpc::Patience patience) {
  using Request = protocol::WriteShareGroupStateRequest;
  Request::PartitionData partition;
  partition.state_epoch = state_epoch;
  partition.leader_epoch = leader_epoch;
  partition.start_offset = update.start;
  partition.delivery_complete_count = update.delivery_complete_count;
  put_batches(update.batches, partition.state_batches);
  WEIR_CO_CHECK(co_await send<Request>(std::move(key), std::move(partition), patience));
  co_return Result<void>();
}

Task<Result<void>> Persister::initialize(ShareKey key, int32_t state_epoch, Offset start, rpc::Patience patience) {
  using Request = protocol::InitializeShareGroupStateRequest;
  const Request::PartitionData partition{.state_epoch = state_epoch, .start_offset = start};
  WEIR_CO_CHECK(co_await send<Request>(std::move(key), partition, patience));
  co_return Result<void>();
}

Task<Result<void>> Persister::remove(ShareKey key, rpc::Patience patience) {
  using Request = protocol::DeleteShareGroupStateRequest;
  WEIR_CO_CHECK(co_await send<Request>(std::move(key), Request::PartitionData{}, patience));
  co_return Result<void>();
}

Task<Result<SavedState>> Persister::summary(ShareKey key, rpc::Patience patience) {
  using Request = protocol::ReadShareGroupStateSummaryRequest;
  WEIR_CO_TRY(const auto response, co_await send<Request>(std::move(key), Request::PartitionData{}, patience));
  co_return SavedState{.state_epoch = response.state_epoch,
                       .leader_epoch = response.leader_epoch,
                       .start = response.start_offset,
                       .delivery_complete_count = response.delivery_complete_count,
                       .batches = {}};
}

}  // namespace weir::coordinator::share
