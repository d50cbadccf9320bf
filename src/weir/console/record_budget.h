// Limits the memory and the threads that HTTP requests for records use together (docs/http.md, "Limits on records").
//
// Owner: SharedServices. It must outlive the responses that it returns.
//
// Shard: the HTTP server's.
#pragma once

#include <string>
#include <string_view>

#include "weir/base/function_ref.h"
#include "weir/http/message.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/fair_semaphore.h"

namespace weir::console {

inline constexpr size_t kRecordBatchBytesMax = 64 << 20;    // without compression
inline constexpr size_t kRecordDecodedBytesMax = 16 << 20;  // the stored size of a key or value that is decoded with a schema
inline constexpr size_t kRecordJsonBytesMax = 128 << 20;    // enough for any 16 MiB, escaped and also in base64
inline constexpr size_t kRecordHeadersMax = 100'000;

// The error for one of these limits: kOutputTooLarge.
Error record_limit_error(std::string_view what, size_t limit, std::string_view unit = "bytes");
// The size of `text` as a JSON string, with invalid UTF-8 replaced.
size_t escaped_json_bytes(std::string_view text);

// For whom, and for how long, work is done.
struct RecordWorkLimits {
  std::string user = {};  // empty if not authenticated
  runtime::StopToken stop = {};
  Deadline deadline = Deadline::never();
  runtime::Timer* slice = nullptr;  // fires when the work has had its thread for RecordBudget::kSliceTime
};

// No authenticated user gets all batches, searches or threads.
class RecordBudget {
 public:
  static constexpr int64_t kBatchesMax = 4;
  static constexpr int64_t kThreadsMax = 2;
  static constexpr Duration kSliceTime = 20ms;
  static constexpr size_t kUnsentBytesMax = 256 << 20;  // of all responses above kResponsePieceBytes
  static constexpr size_t kResponsePieceBytes = 1 << 20;

  // A reader holds a permit for as long as it holds a batch.
  runtime::FairSemaphore& batches() { return batches_; }
  // A search takes one of these first, so that searches never hold all batches.
  runtime::FairSemaphore& searches() { return searches_; }
  // Runs `work` on another thread, in a WorkScope. Only one runs at a time for each user, because it can take many times the
  // memory of its record. Errors: those of `work`; kCancelled and kDeadlineExceeded, after which its output must be discarded.
  runtime::Task<Result<void>> offload(runtime::Environment& environment, FunctionRef<Result<void>()> work,
                                      RecordWorkLimits limits = {});
  // A response with the body `json`, or 503 if clients have not received enough of the earlier ones.
  http::Response respond(std::string json);

 private:
  runtime::FairSemaphore batches_{kBatchesMax, kBatchesMax - 1};
  runtime::FairSemaphore searches_{kBatchesMax - 1, kBatchesMax - 2};
  runtime::FairSemaphore threads_{kThreadsMax, 1};
  size_t unsent_bytes_ = 0;
};

}  // namespace weir::console
