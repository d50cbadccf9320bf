// An alert that runs: its plan over its sources, and who has been told what.
//
// Owner    the job. Shard    the job's. A Courier carries its messages.
// Holds    - rows count in the order of event time, second by second (tick.h): the same records give the same firings, with the
// same
//            ids, however they are cut into epochs and however often they are read again
//          - a firing is due when event time has passed its delay in all partitions, not when a clock rings: a purchase that is
//            still on its way counts
//          - what was due more than kLateMax before the epoch that noticed it is listed as missed, not sent: replays tell nobody
//          - if all its inputs are views, its time is the wall clock and each epoch is a tick; beside a source, the changes of a
//            view join the next tick of event time
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/alert/alert_clock.h"
#include "weir/alert/definition.h"
#include "weir/alert/evidence_store.h"
#include "weir/alert/firing_store.h"
#include "weir/alert/inheritance.h"
#include "weir/alert/key_tracker.h"
#include "weir/alert/outbox.h"
#include "weir/alert/row_filter.h"
#include "weir/alert/tick_rows.h"
#include "weir/alert/view_rows.h"
#include "weir/streams/graph.h"
#include "weir/streams/job/dataflow.h"

namespace weir::alert {

class AlertDataflow final : public streams::Dataflow {
 public:
  static constexpr int64_t kLateMaxUs = int64_t{3600} * 1'000'000;

  // `sources`: at least those that the plan reads. Its other inputs are views, whose snapshot comes in the first epoch.
  AlertDataflow(Definition definition, const std::vector<streams::SourceDefinition>& sources);

  // Takes over the history, the pending messages and the cooldowns of the alert that this one replaces, and learns which rows
  // that one has notified (inheritance.h). Call it before the first epoch, while the predecessor's job is stopped. All of it goes
  // into tables(). The pending messages are in outbox() at once: no courier may have it before the predecessor is gone for good.
  void inherit(const AlertDataflow& predecessor);

  // Newest first, without evidence and the bodies of messages: those are of one.
  std::vector<Firing> firings(size_t limit) const { return firings_.newest(limit); }
  std::optional<Firing> firing(uint64_t id) const;
  size_t unsent() const { return firings_.unsettled_count(); }
  Outbox& outbox() { return outbox_; }

  const std::string& name() const override { return definition_.name; }
  std::string plan_text() const override;
  const std::vector<std::string>& inputs() const override { return graph_.inputs(); }
  bool reads_column(size_t input, size_t column) const override;
  streams::Step change(size_t input, const streams::Batch& delta) override;
  streams::Step settle(const streams::Frontier& at) override;
  const std::vector<streams::Batch>& changes() const override { return no_changes_; }
  void publish(const streams::Frontier& at) override {}
  std::vector<streams::Table*> tables() override;
  void restored() override;
  size_t pending_bytes() const override { return graph_.pending_bytes(); }
  void release_state() override { graph_.release_state(); }
  size_t releasable_bytes() const override { return graph_.table_bytes(); }
  bool has_outbox() const override { return outbox_.waits_for_disk(); }
  void durable(uint64_t epoch) override { outbox_.durable(epoch); }
  bool wants_epoch(TimestampUs now) const override;
  streams::RowLosses losses() const override { return graph_.losses(); }

 private:
  // What is done of a tick.
  enum class Stage : uint8_t { kBegin, kRows, kGraph, kKeys, kEnds };

  bool is_view(size_t input) const { return inputs_[input].topic.empty(); }
  std::optional<int64_t> clock_offset_for(const AlertDataflow& successor) const;
  void begin_epoch(const streams::Frontier& at);
  void advance_event_time(const streams::Frontier& at);
  bool begin_tick();
  void feed_rows();
  void settle_graph(const streams::Frontier& at);
  void settle_keys(const streams::Frontier& at);
  void end_timers(const streams::Frontier& at);
  void apply_transition(KeyTracker::Transition transition, const streams::Frontier& at);
  std::string_view missed_reason(const FiringRecord& record, TimestampUs now) const;
  void create_messages(FiringRecord& record, TimestampUs now) const;

  const Definition definition_;
  streams::Graph graph_;
  const std::vector<streams::SourceDefinition> inputs_;  // a view has a name and a schema only
  const bool has_event_time_;                            // one of them is a source
  const RowFilter filter_;
  TickRows rows_;
  ViewRows view_rows_;
  KeyTracker tracker_;
  streams::Table notes_;  // small things under their names
  AlertClock clock_;
  Inheritance inheritance_;
  EvidenceStore evidence_;
  FiringStore firings_;
  Outbox outbox_;
  const std::vector<streams::Batch> no_changes_;

  Stage stage_ = Stage::kBegin;
  std::optional<TickRows::Chunk> chunk_;        // that the plan has not finished
  TimestampUs tick_ = streams::kNoTime;         // the last one that was begun
  TimestampUs until_ = streams::kNoTime;        // where event time is
  std::optional<TimestampUs> view_tick_;        // of this epoch: the one that the changes of views join
  bool is_view_tick_live_ = false;              // they are not the snapshot
  TimestampUs live_tick_ = streams::kNoTime;    // the last one that such changes joined
  TimestampUs timers_from_ = streams::kNoTime;  // of this epoch: no timer ends in an earlier tick
  TimestampUs settled_at_ = 0;                  // wall clock
  bool is_settling_ = false;
};

}  // namespace weir::alert
