// Limits the memory and the threads that HTTP requests for records use together (docs/http.md, "Limits on records").
//
// Owner: SharedServices. It must outlive the responses that it returns.
//
// Shard: the HTTP server's.
#pragma once

#include <string>
#include <string_view>

#include "weir/http/message.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/semaphore.h"

namespace weir::console {

inline constexpr size_t kRecordBatchBytesMax = 64 << 20;    // without compression
inline constexpr size_t kRecordDecodedBytesMax = 16 << 20;  // the stored size of a key or value that is decoded with a schema
inline constexpr size_t kRecordJsonBytesMax = 128 << 20;    // enough for any 16 MiB, escaped and also in base64
inline constexpr size_t kRecordHeadersMax = 100'000;

// The error for one of these limits: kOutputTooLarge.
Error record_limit_error(std::string_view what, size_t limit, std::string_view unit = "bytes");
// The size of `text` as a JSON string, with invalid UTF-8 replaced.
size_t escaped_json_bytes(std::string_view text);

class RecordBudget {
 public:
  static constexpr int64_t kBatchesMax = 4;
  static constexpr size_t kUnsentBytesMax = 256 << 20;  // of all responses above kResponsePieceBytes
  static constexpr size_t kResponsePieceBytes = 1 << 20;

  // A reader holds a permit for as long as it holds a batch.
  runtime::Semaphore& batches() { return batches_; }
  // A search takes one of these first, so that searches never hold all batches.
  runtime::Semaphore& searches() { return searches_; }
  // The permit that offload() takes.
  runtime::Semaphore& worker() { return worker_; }
  // Runs `work` on another thread. Only one runs at a time, because it can take many times the memory of its record.
  template <typename Work>
  runtime::Task<Result<void>> offload(runtime::Environment& environment, Work work) {
    WEIR_CO_CHECK(co_await worker_.acquire(environment.executor));
    const runtime::HeldPermit held(worker_);
    co_return co_await environment.offload.run(environment.executor, work);
  }
  // A response with the body `json`, or 503 if clients have not received enough of the earlier ones.
  http::Response respond(std::string json);

 private:
  runtime::Semaphore batches_{kBatchesMax};
  runtime::Semaphore searches_{kBatchesMax - 1};
  runtime::Semaphore worker_{1};
  size_t unsent_bytes_ = 0;
};

}  // namespace weir::console
