#include "weir/server/direct_call.h"

#include "weir/protocol/fetch.h"
#include "weir/protocol/produce.h"
#include "weir/runtime/disk.h"
#include "weir/server/context.h"
#include "weir/server/handler_table.h"

namespace weir::server {
namespace {

Task<Result<void>> read_into_memory(protocol::Records& records) {
  const std::shared_ptr<const FileRange> range = records.file();
  if (range == nullptr) co_return Result<void>();
  const SharedBytes bytes = SharedBytes::allocate(range->size);
  auto& file = static_cast<runtime::File&>(*range->source);
  size_t done = 0;
  while (done < range->size) {
    WEIR_CO_TRY(const size_t count, co_await file.read_at(range->position + done, bytes.mutable_view().subspan(done)));
    if (count == 0) co_return fail(ErrorCode::kKafkaStorageError, fmt::format("{} ends in the middle of a batch", file.path()));
    done += count;
  }
  records = protocol::Records(bytes);
  co_return Result<void>();
}

Task<Result<void>> read_fetched(protocol::FetchResponse& response) {
  for (auto& topic : response.responses) {
    for (auto& partition : topic.partitions) WEIR_CO_CHECK(co_await read_into_memory(partition.records));
  }
  co_return Result<void>();
}

// The log assigns offsets in place and keeps the buffers, while the caller may send its batches again.
protocol::ProduceRequest with_copied_records(protocol::ProduceRequest request) {
  for (auto& topic : request.topic_data) {
    for (auto& partition : topic.partition_data) {
      if (!partition.records.empty())
        partition.records = protocol::Records(SharedBytes::copy_of(partition.records.joined().view()));
    }
  }
  return request;
}

}  // namespace

Task<Result<void>> call_directly(Services& services, const RequestInfo& info, const void* request, void* response) {
  const HandlerRow* const handler = find_handler(info.api_key, info.session->listener->serves_controller);
  WEIR_ASSERT(handler != nullptr, info.api_key);
  HandlerContext context(services, info);
  const MonoTime started = services.environment.executor.now();
  std::optional<protocol::ProduceRequest> copy;
  if (info.api_key == static_cast<int16_t>(protocol::ApiKey::kProduce))
    request = &copy.emplace(with_copied_records(*static_cast<const protocol::ProduceRequest*>(request)));
  co_await handler->call(context, request, response);
  services.request_metrics.count(info.api_key, services.environment.executor.now() - started);
  if (info.api_key == static_cast<int16_t>(protocol::ApiKey::kFetch)) {
    co_return co_await read_fetched(*static_cast<protocol::FetchResponse*>(response));
  }
  co_return Result<void>();
}

}  // namespace weir::server
