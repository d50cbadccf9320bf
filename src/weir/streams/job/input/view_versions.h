// The epochs of an upstream view that a job has not applied yet. With them the job can stay at an earlier state of the view
// without slowing the view down. Performs no I/O.
//
// Owner: JobInputs.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "weir/streams/job/input_progress.h"
#include "weir/streams/watermark.h"

namespace weir::streams {

class ViewVersions {
 public:
  // An entry of the view's table (stored_rows.h).
  struct Row {
    std::string key;
    std::optional<std::string> value;
  };
  struct Version {
    InputProgress progress = {};
    std::optional<Watermark> watermark = {};  // nullopt if the job has it already
    uint64_t changed_epoch = 0;               // see View
    MonoTime arrived_at = {};
    uint64_t arrived_after = 0;  // an epoch of the reading job
    size_t rows = 0;             // the number of rows that it has changed
  };

  // The rows of a version precede it.
  void add_row(Row row);
  void add(Version version);
  // Drops the waiting versions.
  void clear();
  // Called when the job has caught up with the view in another way.
  void reset(Version version);

  const Version& current() const { return current_; }
  const std::deque<Version>& waiting() const { return waiting_; }
  // The first waiting version that changes rows, or null.
  const Version* next_change() const;
  // Makes the last of the next `count` versions current.
  void advance(size_t count);
  bool has_current_rows() const { return current_rows_ > 0; }
  // Removes the rows up to the current version, and returns the last one of each key.
  std::vector<Row> take_current_rows();
  size_t bytes() const { return bytes_; }

 private:
  Version current_;
  std::deque<Version> waiting_;
  std::deque<Row> rows_;
  size_t current_rows_ = 0;  // at the front of rows_
  size_t new_rows_ = 0;      // at its back
  size_t bytes_ = 0;
};

}  // namespace weir::streams
