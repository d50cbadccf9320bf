// Maintains materialized views over records in memory, with the decoder and the operators of a job but without I/O.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/base/prng.h"
#include "weir/sql/prepare.h"
#include "weir/streams/source/source_rows.h"
#include "weir/streams/takeover/takeover.h"
#include "weir/streams/view/view.h"

namespace weir::replay {

struct Record {
  std::optional<std::string> key;
  std::optional<std::string> value;
  columnar::TimestampUs timestamp = 0;
};

using Row = std::vector<columnar::Value>;
// The weight of each row, by its text.
using RowWeights = std::map<std::string, int64_t>;
void add_rows(const std::vector<columnar::Batch>& batches, size_t columns, RowWeights& rows);

// Thrown when a script's expectation or an invariant fails.
struct Failure {
  std::string message;
};

template <typename T>
T value_or_throw(Result<T> result) {
  if (!result) throw Failure{std::string(result.error().message())};
  return std::move(*result);
}

class Views {
 public:
  enum class Mode : uint8_t { kPlain, kRestart, kSpill, kHold };

  Views(Mode mode, uint64_t seed) : mode_(mode), random_(seed) {}

  void add_source(streams::SourceDefinition definition);
  void add_view(streams::ViewDefinition definition);
  void remove(const std::string& name);
  const streams::SourceDefinition& source(const std::string& name) const;
  void produce(const std::string& source, Record record);
  // The number of unprocessed records of each source that has some.
  std::map<std::string, size_t> pending() const;
  bool needs_epoch(columnar::TimestampUs now) const;

  // Passes the next `count` records of `source` to the views.
  void deliver(const std::string& source, size_t count);
  void raise_watermark(columnar::TimestampUs time) { least_watermark_ = time; }
  void finish_epoch(columnar::TimestampUs now);
  void restart();

  // Runs a plan as one epoch over the delivered records and the published rows.
  Result<std::vector<columnar::Batch>> query(const streams::PlanNode& plan, columnar::TimestampUs now) const;
  RowWeights rows(const std::string& view) const;
  RowWeights take_changes(const std::string& view);
  uint64_t state_rows(const std::string& view) const;
  int64_t take_written_rows(const std::string& view);
  int64_t late_rows(const std::string& view) const;
  int64_t failed_rows(const std::string& view) const;
  // Applies to all sources, until the next record.
  void set_idle_clock(columnar::TimestampUs time) { idle_clock_ = time; }

  // A new dataflow no longer gets the records that were delivered. Queries still do.
  void trim(const std::string& source);
  // In Mode::kHold, delivers the pending records in a held epoch. Returns false in the other modes.
  bool hold_pending();
  void redefine_source(const streams::SourceDefinition& definition) { sources_.at(definition.name).definition = definition; }
  void rebuild_view(const std::string& old_name, streams::ViewDefinition definition);
  void continue_view(const std::string& old_name, streams::ViewDefinition definition, const streams::Takeover& takeover,
                     bool keeps_rows);
  // Call it when the readers of the continued views have been replaced too.
  void send_differences();
  // Adds or replaces a sink or an alert, whose output is never sent. Without `takeover`, it starts empty.
  void set_output(std::unique_ptr<streams::Dataflow> dataflow, streams::PlanPtr plan, const streams::Takeover* takeover);
  const streams::Dataflow& output(const std::string& name) const;

 private:
  struct Source {
    streams::SourceDefinition definition;
    std::vector<Record> records = {};
    size_t delivered = 0;
    size_t first = 0;  // the earlier records are trimmed
    streams::PartitionWatermark watermark = streams::PartitionWatermark();
  };
  struct Member {
    std::unique_ptr<streams::View> view;
    std::map<std::string, std::map<std::string, std::string>> stored = {};  // the content of the epoch log, by table
    RowWeights changes = {};
    int64_t late_before_restart = 0;
    int64_t written_rows = 0;
    streams::Watermark watermark = streams::Watermark::unknown();
    bool is_new = true;
    size_t steps = 0;  // in this epoch
  };
  struct Output {
    void feed(const std::string& input, const std::vector<columnar::Batch>& batches) const;

    std::unique_ptr<streams::Dataflow> dataflow;
    streams::PlanPtr plan;
    bool is_new = true;
  };

  const Member& member(const std::string& name) const;
  // The rows of the records in [begin, end) as a plan that reads `source` sees them.
  static std::vector<columnar::Batch> decode(const Source& source, size_t begin, size_t end, std::vector<size_t> columns,
                                             streams::PartitionWatermark* watermark = nullptr);
  // The current content of an input of `plan`.
  std::vector<columnar::Batch> content(const streams::PlanNode& plan, const std::string& input, bool has_trimmed = false) const;
  void backfill_new_views();
  streams::Watermark watermark_of(const std::string& input);
  static void check_properties(const streams::View& view, const std::vector<columnar::Batch>& changes);
  static void store(Member& member, const std::vector<streams::Table*>& tables);
  void feed(Member& member, const std::string& input, const std::vector<columnar::Batch>& batches);
  void deliver_at_once(const std::string& source, size_t count);
  // Returns the changes of the view, which its readers have received.
  std::vector<columnar::Batch> finish_view(Member& member, const streams::Frontier& at);
  void hold_epoch();
  void spill_between_steps(Member& member) const;
  static void restore(Member& member);
  Member& replaced_member(const std::string& name);
  void feed_outputs(const std::string& view, const std::vector<columnar::Batch>& batches);
  void finish_outputs(streams::Frontier at);

  Mode mode_;
  Prng random_;
  columnar::TimestampUs last_now_ = 0;
  std::map<std::string, Source> sources_;
  std::vector<Member> members_;  // in the order of creation
  std::map<std::string, Output> outputs_;
  std::map<std::string, std::vector<columnar::Batch>> differences_;  // by continued view
  columnar::TimestampUs least_watermark_ = streams::kNoTime;
  columnar::TimestampUs idle_clock_ = streams::kNoTime;
  uint64_t epoch_ = 0;
};

}  // namespace weir::replay
