// Maintains the rows of one system view from successive samples. Performs no I/O.
//
// Invariants: a row disappears only if a sample shows that it no longer exists, and a value changes only if it was read.
#pragma once

#include <cstdint>
#include <string_view>

#include "weir/engine/system/sample.h"
#include "weir/streams/view/view.h"

namespace weir::engine {

class SampledView {
 public:
  explicit SampledView(std::string_view name);

  streams::View& view() { return view_; }
  // Publishes the sample as one epoch. Returns false if a row is stale or may be missing.
  bool apply(Sample sample);
  // For a view without is_stale: publishes one epoch that upserts `rows` and deletes the keys that `removed` begin with.
  void apply_changes(std::vector<SampledRow> rows, const std::vector<SampledRow>& removed);
  // Adds the rows that a job stored before a restart, as stale rows. They stand in for those that cannot be read yet.
  void restore(const streams::Table& stored);

 private:
  std::string key_of(const SampledRow& row) const;
  void publish();
  SampledRow stale_row(std::string_view bytes) const;
  // Passes the rows of `batch` that differ from the published ones to the view.
  void update(const columnar::Batch& batch);
  void feed(const columnar::Batch& changes);

  streams::View view_;
  columnar::SchemaPtr schema_;
  uint64_t epoch_ = 0;
};

}  // namespace weir::engine
