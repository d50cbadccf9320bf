// Removes the rows of one keyed source whose tombstones were compacted away before the job read them.
//
// The job stores a time before which it has read every record. Tombstones can be missing only if the offsets have a gap and that
// time is more than delete.retention.ms ago; half of it is used, to allow for wrong clocks. The job then holds its epochs, and:
// 1. reads to the end of the topic,
// 2. pauses, scans the keys below its positions, and retracts the stored rows of all other keys,
// 3. reads to the end again, because a key may have been absent only since it has a newer record.
//
// Owner: the InputSet of InputControl. Call close() before destruction.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/streams/job/job_dataflows.h"
#include "weir/streams/source/key_scan.h"

namespace weir::streams {

class DeleteRepair {
 public:
  DeleteRepair(InputContext& context, JobDataflows& dataflows, const SourceDefinition& source, size_t topic,
               TopicBarrier& barrier);
  // False if no dataflow applies the source's tombstones.
  bool has_readers() const { return !readers_.empty(); }
  void close();

  void on_gap() { gap_at_ = context_.now(); }
  void update();
  bool holds_epochs() const { return gap_at_ || stage_ != Stage::kIdle; }
  bool pauses_reading() const { return scan_ != nullptr; }
  bool needs_epoch() const { return stage_ == Stage::kRetracting; }
  // Queues some retractions. Call it once per epoch, when the dataflows have processed all taken records.
  void retract_some();
  // Call it before the epoch is stored.
  void store(bool has_records);

 private:
  enum class Stage : uint8_t { kIdle, kCatchingUp, kScanning, kRetracting, kConfirming };
  struct Reader {
    size_t dataflow;
    size_t input;
    const Table* rows;  // null if it stores only versions
    bool has_versions;
  };
  struct Cleanup {
    MonoTime read_at;
    int64_t tombstone_ms = 86'400'000;
    bool only_compacts = false;
  };
  static runtime::Task<void> read_cleanup(DeleteRepair* self);
  void check_gap();
  void enter(Stage stage);
  void report(std::string_view failure);
  void retract_buffered(const Reader& reader);
  size_t retract_range(const Reader& reader);

  InputContext& context_;
  JobDataflows& dataflows_;
  const SourceDefinition& source_;
  size_t topic_;
  TopicBarrier& barrier_;
  std::vector<Reader> readers_;
  TimestampMs complete_ms_ = 0;  // 0 if it is not known
  TimestampMs stored_ms_ = 0;
  std::optional<MonoTime> gap_at_;  // until it has been checked
  std::optional<Cleanup> cleanup_;
  bool is_reading_cleanup_ = false;
  Stage stage_ = Stage::kIdle;
  MonoTime entered_at_;
  std::unique_ptr<KeyScan> scan_;
  size_t next_range_ = 0;
};

}  // namespace weir::streams
