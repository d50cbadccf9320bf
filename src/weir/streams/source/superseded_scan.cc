#include "weir/streams/source/superseded_scan.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "weir/streams/source/superseded_records.h"
#include "weir/streams/source/topic_reader.h"

namespace weir::streams {
namespace {

// A reader reports nothing when it passes transaction markers or compacted offsets.
constexpr Duration kSupersededScanPoll = 20ms;
// The keys take less than the rows that the job is about to store.
constexpr uint64_t kSupersededKeysShare = 4;

// One pass over the records of one source.
class ScanPass {
 public:
  ScanPass(TopicReaders& readers, const SupersededScan& request, const TopicSubscription::Source& source) : request_(request) {
    subscription_.sources = {source};
    subscription_.wakeups = &wakeups_;
    subscription_.delivered = request.start;
    readers.subscribe(subscription_, request.scan);
  }
  ScanPass(const ScanPass&) = delete;
  ScanPass& operator=(const ScanPass&) = delete;
  // The subscription remains only after a simulated crash.
  ~ScanPass() {
    if (subscription_.reader != nullptr) subscription_.reader->remove(subscription_);
  }

  // Passes on the records that have arrived. Returns true at the end.
  bool step(SupersededRecords& records) {
    while (!subscription_.queue.empty()) {
      const DecodedChunkPtr chunk = subscription_.reader->take(subscription_);
      for (const SourceBatch& batch : chunk->rows_of(subscription_.sources.front().decoding_text).batches) records.add(batch);
    }
    const TopicProgress& progress = subscription_.reader->progress();
    const auto is_read = [&](const auto& entry) {
      const auto& [partition, at] = entry;
      const Offset end = request_.ends ? std::min(at.end, end_offset_of(*request_.ends, partition)) : at.end;
      return at.end != kNoOffset && std::max(at.position.next, Offset(0)) >= end;
    };
    return subscription_.failure || (progress.has_metadata && std::ranges::all_of(progress.partitions, is_read));
  }
  runtime::WaitQueue& wakeups() { return wakeups_; }
  Uuid topic_id() const { return subscription_.reader->progress().id; }
  void close() {
    TopicReader* const reader = subscription_.reader;
    reader->remove(subscription_);
    reader->wake();
  }

 private:
  const SupersededScan& request_;
  runtime::WaitQueue wakeups_;
  TopicSubscription subscription_;
};

}  // namespace

Task<SkippedOffsets> find_superseded_records(TopicReaders* readers, SupersededScan request, runtime::StopToken stop) {
  runtime::Executor& executor = readers->environment().executor;
  request.scan.waits_if_missing = false;  // which also gives it a reader of its own
  MemoryAccount memory({.account_max = 0, .budget = readers->limits().budget}, {});
  std::optional<OffsetSet> found;
  for (const TopicSubscription::Source& source : request.sources) {
    SupersededRecords records(*source.definition, request.ends, readers->limits().effective() / kSupersededKeysShare);
    do {
      ScanPass pass(*readers, request, source);
      while (!pass.step(records) && !stop.stop_requested()) {
        memory.set_buffer_bytes(records.bytes());
        (void)co_await pass.wakeups().wait(executor, Deadline::at(executor.now() + kSupersededScanPoll), stop);
      }
      if (request.scan.id.is_zero()) request.scan.id = pass.topic_id();
      pass.close();
    } while (!records.end_pass() && !stop.stop_requested());
    if (found)
      found->intersect(records.found());
    else
      found = records.found();
  }
  co_return found ? found->skipped(request.scan.id) : SkippedOffsets();
}

}  // namespace weir::streams
