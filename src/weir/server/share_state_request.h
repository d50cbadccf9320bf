// The common handler of the share group state APIs (keys 83 to 87). The response has a result for each partition and is sent when
// all writes are committed.
#pragma once

#include <vector>

#include "weir/coordinator/share/share_coordinator.h"
#include "weir/server/context.h"

namespace weir::server {

using coordinator::share::ShareKey;
using coordinator::share::ShareStatePartition;

// `change(state_partition, key, request_partition, result)` applies the request to one partition and returns the offset to wait
// for.
template <typename Response, typename Request, typename Change>
Task<Response> handle_share_state_request(HandlerContext& context, const Request& request, Change change) {
  struct Written {
    size_t topic;
    size_t partition;
    std::shared_ptr<ShareStatePartition> state_partition;
    Offset offset;
  };
  context.exempt_from_quotas();
  Response response;
  std::vector<Written> written;
  for (const auto& topic : request.topics) {
    auto& results = response.results.emplace_back();
    results.topic_id = topic.topic_id;
    for (const auto& requested : topic.partitions) {
      auto& result = results.partitions.emplace_back();
      result.partition = requested.partition;
      const ShareKey key{request.group_id, topic.topic_id, requested.partition};
      Result<std::shared_ptr<ShareStatePartition>> state_partition = context.services().share_states.partition_for(key);
      const Result<Offset> offset =
          state_partition ? change(**state_partition, key, requested, result) : Result<Offset>(fail(state_partition.error()));
      if (offset) {
        written.push_back({response.results.size() - 1, results.partitions.size() - 1, std::move(*state_partition), *offset});
        continue;
      }
      result.error_code = offset.error().code();
      result.error_message = offset.error().describe();
    }
  }
  for (const Written& one : written) {
    const Result<void> committed = co_await one.state_partition->wait_committed(one.offset);
    if (!committed) response.results[one.topic].partitions[one.partition].error_code = committed.error().code();
  }
  co_return response;
}

}  // namespace weir::server
