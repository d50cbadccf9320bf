#include "weir/http/content_encoding.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/codec/gzip_stream.h"
#include "weir/http/json_response.h"
#include "weir/http/text.h"
#include "weir/runtime/shard_work.h"

namespace weir::http {
namespace {

constexpr std::string_view kContentEncoding = "Content-Encoding";
constexpr size_t kCompressedByteCost = 8;  // relative to writing a byte to a file

class GzipBodyReader final : public BodyReader {
 public:
  // Takes the compressed body out of `request`.
  GzipBodyReader(runtime::Executor& executor, runtime::ShardPool* shards, Request& request, uint64_t bytes_max)
      : executor_(executor), shards_(shards), compressed_(std::exchange(request.reader, nullptr)), bytes_max_(bytes_max) {
    add(std::exchange(request.body, {}));
  }

  runtime::Task<Result<std::string>> next() override {
    for (;;) {
      co_await runtime::yield(executor_);  // a small input can take long to decompress
      Result<std::string> piece =
          co_await runtime::run_on_shard(shards_, cost_, [this] { return gzip_.read(kDecodedPieceBytesMax); });
      if (!piece) co_return malformed(piece.error());
      if (piece->size() < kDecodedPieceBytesMax) cost_ = 0;  // the input is used up
      bytes_ += piece->size();
      if (bytes_ > bytes_max_) {
        co_return fail(ErrorCode::kMessageTooLarge,
                       fmt::format("decompressed request body exceeds the limit of {} bytes", bytes_max_));
      }
      if (!piece->empty()) co_return piece;
      if (compressed_ == nullptr) break;
      WEIR_CO_TRY(std::string input, co_await compressed_->next());
      if (input.empty()) break;
      add(std::move(input));
    }
    const Result<void> finished = gzip_.finish();
    if (!finished) co_return malformed(finished.error());
    co_return std::string();
  }

 private:
  void add(std::string input) {
    cost_ = std::min(kCompressedByteCost * input.size(), 2 * kDecodedPieceBytesMax);
    gzip_.add(std::move(input));
  }

  static std::unexpected<Error> malformed(const Error& why) {
    return fail(ErrorCode::kInvalidRequest, fmt::format("cannot decompress the request body: {}", why.message()));
  }

  runtime::Executor& executor_;
  runtime::ShardPool* shards_;
  BodyReader* compressed_;  // null if the body was not streamed
  const uint64_t bytes_max_;
  uint64_t bytes_ = 0;
  size_t cost_ = 0;  // of the next piece
  codec::GzipStream gzip_;
};

Response unsupported_encoding(std::string_view encodings) {
  Response response = json_error(415, fmt::format("unsupported content encoding \"{}\"; use gzip or none", encodings));
  response.fields.push_back({"Accept-Encoding", "gzip"});
  return response;
}

}  // namespace

runtime::Task<Response> handle_decoded(runtime::Executor* executor, Handler* handler, Request request,
                                       runtime::ShardPool* shards) {
  std::string encodings;
  for (const std::string_view encoding : list_elements(request.fields, kContentEncoding)) {
    if (!equals_ignore_case(encoding, "identity")) encodings.append(encodings.empty() ? "" : ", ").append(encoding);
  }
  if (encodings.empty()) co_return co_await handler->handle(std::move(request));
  if (!equals_ignore_case(encodings, "gzip") && !equals_ignore_case(encodings, "x-gzip")) {
    co_return unsupported_encoding(encodings);
  }

  const BodyRule rule = handler->body_rule(request);
  const bool is_streamed = request.reader != nullptr;
  GzipBodyReader reader(*executor, shards, request,
                        is_streamed ? rule.bytes_max : std::min<uint64_t>(rule.bytes_max, kBodyBytesMax));
  std::erase_if(request.fields, [](const Field& field) { return equals_ignore_case(field.name, kContentEncoding); });
  request.body_bytes.reset();
  if (is_streamed) request.reader = &reader;
  for (bool is_complete = is_streamed; !is_complete;) {
    const Result<std::string> piece = co_await reader.next();
    if (!piece) co_return json_error(piece.error());
    request.body += *piece;
    is_complete = piece->empty();
  }
  co_return co_await handler->handle(std::move(request));
}

}  // namespace weir::http
