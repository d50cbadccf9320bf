#include "weir/server/quota/request_elements.h"

#include <fmt/core.h>

#include "weir/protocol/bounded_decode.h"
#include "weir/server/context.h"

namespace weir::server {
namespace {

constexpr std::string_view kElementsOption = "weir.request.max.elements";
// A request may name every partition and its topic twice, as a Fetch request does when it replaces its whole session.
constexpr size_t kElementsPerPartition = 4;

size_t request_elements_max(const HandlerContext& context, const Request& request) {
  if (request.body.size() <= kElementsAlwaysAllowed) return SIZE_MAX;  // an element has at least one byte
  if (request.info.session->pace.value_or(nullptr) == nullptr) return SIZE_MAX;
  return static_cast<size_t>(metadata::effective_broker_number(context.config(), kElementsOption));
}

size_t partitions_in_cluster(const metadata::MetadataImage& image) {
  size_t count = 0;
  for (const auto& [id, topic] : image.topics_by_id) count += topic->partitions.size();
  return count;
}

}  // namespace

Result<void> check_request_bytes(const HandlerContext& context, const Request& request) {
  constexpr size_t kBytesPerElement = 256;  // the longest topic name
  if (request.bytes <= kElementsAlwaysAllowed * kBytesPerElement) return {};
  const size_t limit = (request_elements_max(context, request) + partitions_in_cluster(context.image())) * kBytesPerElement;
  if (request.bytes <= limit) return {};
  return fail(ErrorCode::kInvalidRequest,
              fmt::format("a request of {} bytes exceeds the limit of {}; send smaller requests, or increase {}", request.bytes,
                          limit, kElementsOption));
}

Result<void> decode_request(HandlerContext& context, const Request& request, const protocol::Message& type, void* instance) {
  size_t limit = request_elements_max(context, request);
  if (limit < request.body.size()) limit += kElementsPerPartition * partitions_in_cluster(context.image());
  const Result<size_t> read = protocol::decode_bounded(type, request.info.version, request.body, &request.body, instance, limit);
  if (read) return {};
  if (read.error().code() != ErrorCode::kOutputTooLarge) return fail(read.error());
  return fail(ErrorCode::kInvalidRequest,
              fmt::format("{}; send smaller requests, or increase {}", read.error().message(), kElementsOption));
}

}  // namespace weir::server
