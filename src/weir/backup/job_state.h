// The parts of a job's epoch log (docs/formats/epoch-log.md) that refer to topics: its source positions and its outboxes. A
// restore copies the log unchanged, and appends one epoch that replaces these parts.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "weir/backup/stored_outbox.h"
#include "weir/runtime/disk.h"
#include "weir/streams/state/epoch_record.h"

namespace weir::backup {

class JobState final : public streams::FrameVisitor {
 public:
  // Applies the valid frames of a file, and returns their size. Errors: kMalformedFile if the log is corrupt or has no complete
  // state; kUnsupportedFeature for a log of a later release; those of the disk.
  runtime::Task<Result<uint64_t>> read(runtime::File* file);

  const streams::LogCatalog::Source& source_of(const streams::Position& position) const;
  // The number of an alert's firings that have unsent messages.
  size_t unsent_firings(const std::string& alert) const;
  // The bodies of the frames that turn `stored`, of which this is a modified copy, into this state.
  std::vector<SharedBytes> frames_since(const JobState& stored) const;

  std::map<std::pair<size_t, PartitionIndex>, streams::StoredPosition> positions;
  // By the name of the dataflow and the prefix of the table names, which is empty except for late records.
  std::map<std::pair<std::string, std::string>, StoredOutbox> sinks;

 private:
  Result<void> catalog(streams::LogCatalog catalog) override;
  Result<void> epoch(streams::EpochHeader head) override;
  void part() override;
  void row(size_t table, std::string_view key, std::optional<std::string_view> row) override;
  void image(size_t /*range*/) override { ++images_; }
  void apply_catalog();

  std::optional<streams::LogCatalog> next_catalog_;  // applies from the next epoch on
  streams::LogCatalog catalog_;
  streams::EpochHeader head_;
  std::map<std::string, StoredRows> alerts_;
  std::vector<StoredRows*> tables_;  // by number, null for the others; valid only during read()
  bool needs_images_ = false;        // the log does not begin with empty tables
  bool has_catalog_ = false;
  size_t images_ = 0;
};

}  // namespace weir::backup
