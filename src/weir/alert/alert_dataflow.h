// A running alert: evaluates its plan over its inputs, turns result rows into firings, and records their notifications.
//
// Owner: the job. A Dispatcher delivers its messages.
//
// Shard: firings are computed on the job's shard. A worker may buffer the input, and run the plan several ticks ahead of them.
//
// Invariants:
// - Rows are processed in event time order, one second at a time (tick.h). The same records give the same firings with the same
//   IDs, however they are divided into epochs and however often they are replayed.
//   An exception is the input that is older than the alert (catch_up.h).
// - A firing is due when event time has passed its delay in all partitions, not by the wall clock, so a canceling record that is
//   still in transit is taken into account.
// - A firing that was due more than kLateMaxUs before the epoch that detected it is listed as missed and not sent, so replays
//   send nothing.
// - If all inputs are views, time is the wall clock and each epoch is one tick. If there is also a source, the changes of a view
//   join the next tick of event time. If those sources are all tables, event time is the wall clock (table_loads.h).
// - A held epoch has no tick, and the rows of captured tables join ticks by whole releases (cut_rows.h).
// - now() is the time of the tick, so a replay finds the same rows.
#pragma once

#include <algorithm>
#include <deque>
#include <list>
#include <optional>
#include <string>
#include <vector>

#include "weir/alert/alert_clock.h"
#include "weir/alert/catch_up.h"
#include "weir/alert/cut_rows.h"
#include "weir/alert/definition.h"
#include "weir/alert/delivery/notifier.h"
#include "weir/alert/delivery/outbox.h"
#include "weir/alert/existing_rows.h"
#include "weir/alert/firing/evidence_store.h"
#include "weir/alert/firing/firing_store.h"
#include "weir/alert/firing/inheritance.h"
#include "weir/alert/firing/key_tracker.h"
#include "weir/alert/firing/period_store.h"
#include "weir/alert/firing/timer_update.h"
#include "weir/alert/row_filter.h"
#include "weir/alert/table_loads.h"
#include "weir/alert/tick_rows.h"
#include "weir/alert/view_rows.h"
#include "weir/streams/graph.h"
#include "weir/streams/job/dataflow.h"
#include "weir/streams/job/job_status.h"

namespace weir::alert {

class AlertDataflow final : public streams::Dataflow, public streams::BufferedInput {
 public:
  static constexpr int64_t kLateMaxUs = int64_t{3600} * 1'000'000;

  // `sources` includes at least those that the plan reads. Its other inputs are views, whose snapshots arrive in the first epoch.
  AlertDataflow(Definition definition, const std::vector<streams::SourceDefinition>& sources);

  // Takes over the history, pending messages and cooldowns of the alert that this one replaces, and records the rows for which
  // that alert has sent notifications (inheritance.h). This state is stored in tables(). Must be called before the first epoch,
  // while the predecessor's job is stopped. The pending messages appear in outbox() immediately, so do not add this alert to a
  // Dispatcher until the predecessor has been removed permanently.
  void inherit(const AlertDataflow& predecessor);

  // Fires only for the rows that exist once the records from before `time` have been read. Call it before the first epoch.
  void catch_up(TimestampUs time);
  // Whether it has reached any event time, also before a restart.
  bool has_started() const { return until_ != streams::kNoTime; }
  bool has_predecessor() const { return inheritance_.generation() > 0; }

  // Returns the firings, newest first. Evidence and message bodies are omitted; use firing() to get them.
  std::vector<Firing> firings(size_t limit, const FiringFilter& filter = {}) const { return firings_.newest(limit, filter); }
  std::optional<Firing> firing(uint64_t id) const;
  const FiringStore& firing_store() const { return firings_; }
  const PeriodStore& periods() const { return periods_; }
  size_t unsent() const { return firings_.pending_count(); }
  // As of the last published epoch.
  const streams::AlertProgress& progress() const { return progress_; }
  Outbox& outbox() { return outbox_; }
  // For a backtest: no firing is missed, and `observer` gets the outcomes instead of the history and the outbox.
  void observe(FiringObserver& observer) { notifier_.observe(observer); }
  // Makes an observed alert miss old firings, as a new alert does. Firings that it could still withdraw stay in its store.
  void miss_old_firings() {
    misses_when_observed_ = true;
    notifier_.keep_withdrawable();
  }
  const TableLoads& table_loads() const { return loads_; }
  // Takes the silences, which apply from the next firing on, the withdrawals and the RESEND of `changed`.
  void set_controls(const Definition& changed) {
    notifier_.set_silences(changed.silences);
    notifier_.set_withdrawals(changed.withdrawals);
    notifier_.set_resent(changed.resent_us);
  }

  const std::string& name() const override { return definition_.name; }
  streams::DataflowKind kind() const override { return streams::DataflowKind::kAlert; }
  std::string plan_text() const override;
  streams::IdleDefault idle_default() const override { return streams::IdleDefault::kAlert; }
  const std::vector<std::string>& inputs() const override { return graph_.inputs(); }
  bool reads_column(size_t input, size_t column) const override;
  streams::WorkerCalls worker_calls() const override;
  streams::Step change(size_t input, const streams::Batch& delta) override;
  streams::Step finish_epoch(const streams::Frontier& at) override;
  const std::vector<streams::Batch>& changes() const override { return no_changes_; }
  void publish(const streams::Frontier& at) override { update_progress(at.is_held); }
  std::vector<streams::Table*> tables() override;
  std::vector<streams::Table*> spillable_tables() override { return {&rows_.table(), &view_rows_.table(), &cut_rows_.table()}; }
  void limit_buffers(size_t bytes) override { kept_bytes_max_ = bytes / 2; }
  void limit_epoch(size_t bytes) override;
  void before_store() override { rows_.store(); }
  const streams::BufferedInput* buffered_input() const override { return this; }
  void visit_buffered(size_t input, Visit visit) const override {
    rows_.visit(input, visit);
    cut_rows_.visit(input, visit);
  }
  void on_restored() override;
  std::vector<streams::Table*> result_tables() override;
  void publish_replicated(uint64_t epoch) override { firings_.mark_changed(); }
  size_t pending_bytes() const override {
    return graph_.pending_bytes() + rows_.kept_bytes() + evidence_.pending_bytes() + ahead_bytes_;
  }
  void release_state() override { graph_.release_state(); }
  size_t releasable_bytes() const override { return graph_.table_bytes(); }
  bool has_unsynced_output() const override { return outbox_.has_uncommitted(); }
  void on_durable(uint64_t epoch) override { outbox_.on_durable(epoch); }
  bool needs_epoch(TimestampUs now) const override;
  streams::DroppedRowCounts dropped_rows() const override { return graph_.dropped_rows(); }
  streams::Graph* graph() override { return &graph_; }
  // The first step of the plan includes the size of the alert's own tables.
  std::vector<streams::StepStatistics> statistics() const override;

 private:
  // The steps of an epoch. Those from kBegin to kTimers are repeated for each tick.
  enum class Stage : uint8_t {
    kOrder,
    kPlanTicks,
    kTimerUpdate,
    kBegin,
    kRows,
    kChunk,
    kGraph,
    kResult,
    kKeys,
    kTimers,
    kEvidence
  };
  // A tick that the plan has finished, and that has not been applied to the firings.
  struct TickAhead {
    TimestampUs tick = streams::kNoTime;
    std::list<streams::Batch> changes = {};
  };
  static constexpr TimestampUs kNever = INT64_MAX;
  static constexpr std::string_view kTickKey = "tick";
  static constexpr size_t kAheadBytesMax = 64 << 20;

  bool is_view(size_t input) const { return inputs_[input].topic.empty(); }
  std::optional<int64_t> clock_offset_for(const AlertDataflow& successor) const;
  bool follows_wall_clock() const { return !has_event_time_ || loads_.follows_wall_clock(); }
  // The last tick whose changes are neither notified nor listed: that of an edit's replay, or of catching up.
  TimestampUs quiet_until() const { return std::max(inheritance_.replay_end(), catch_up_.end()); }
  void update_catch_up(const streams::Frontier& at);
  void set_input_times(TimestampUs now);
  std::vector<streams::Table*> list_own_tables();
  void hold_epoch(const streams::Frontier& at);
  void begin_epoch(const streams::Frontier& at);
  void plan_ticks(const streams::Frontier& at);
  void update_progress(bool is_held);
  void advance_event_time(const streams::Frontier& at);
  void advance_wall_clock(const streams::Frontier& at);
  void update_timers(const streams::Frontier& at);
  // alert_ticks.cc
  // The tick in which the result of the plan next changes without input.
  TimestampUs graph_timer_tick() const;
  // Whether the next ticks have only rows of sources, so that the plan can run without the firings.
  bool can_run_ahead() const;
  // Returns false if the plan has no further tick in this epoch, or is far enough ahead.
  bool begin_tick_ahead();
  bool begin_tick(const streams::Frontier& at);
  void take_chunk();
  void feed_chunk();
  void finish_graph_epoch(const streams::Frontier& at);
  void take_result();
  void apply_key_changes(const streams::Frontier& at);
  void fire_due_timers(const streams::Frontier& at);
  // alert_transitions.cc
  void apply_transitions(const streams::Frontier& at);
  void apply_transition(const KeyTracker::Transition& transition, const streams::Frontier& at);
  std::string_view missed_reason(const FiringRecord& record, TimestampUs now) const;
  // The tick in which the next timer of the notifier expires.
  TimestampUs notifier_tick() const;
  Notifier::Moment moment(const streams::Frontier& at) const {
    return {tick_, notifier_.is_observed() ? tick_ : at.now, at.epoch};
  }

  const Definition definition_;
  streams::Graph graph_;
  const std::vector<streams::SourceDefinition> inputs_;  // a view has only a name and a schema
  const bool has_event_time_;                            // at least one input is a source
  const RowFilter filter_;
  TickRows rows_;
  ViewRows view_rows_;
  CutRows cut_rows_{*definition_.plan, inputs_};
  KeyTracker tracker_;
  streams::Table metadata_;  // scalar state, by name (metadata_table.h)
  AlertClock clock_;
  TableLoads loads_{definition_, inputs_, metadata_};
  ExistingRows existing_{definition_, metadata_};
  Inheritance inheritance_;
  CatchUp catch_up_{metadata_};
  EvidenceStore evidence_;
  FiringStore firings_;
  Outbox outbox_;
  Notifier notifier_;
  PeriodStore periods_{definition_, has_event_time_, tracker_, firings_, metadata_};
  TimerUpdate timer_update_{definition_, metadata_, tracker_, firings_};
  const std::vector<streams::Table*> own_tables_ = list_own_tables();  // those outside the graph
  const std::vector<streams::Batch> no_changes_;

  std::deque<TickAhead> ahead_;
  size_t ahead_bytes_ = 0;
  size_t ahead_bytes_max_ = kAheadBytesMax;  // including the evidence
  bool is_running_ahead_ = false;
  size_t kept_bytes_max_ = 0;  // see TickRows::end(). Only a job calls before_store()

  Stage stage_ = Stage::kBegin;
  std::optional<TickRows::Chunk> chunk_;       // the input that the plan has not finished
  TimestampUs tick_ = streams::kNoTime;        // the last tick that was started
  TimestampUs graph_tick_ = streams::kNoTime;  // the same for the plan
  TimestampUs previous_until_ = streams::kNoTime;
  TimestampUs until_ = streams::kNoTime;        // the current event time
  TimestampUs start_tick_ = streams::kNoTime;   // has all earlier input; see TableLoads::follows_wall_clock()
  std::optional<TimestampUs> view_tick_;        // the tick that this epoch's view changes join
  bool is_view_tick_live_ = false;              // the view changes are not the initial snapshot
  TimestampUs live_tick_ = streams::kNoTime;    // the last tick that live view changes joined
  TimestampUs timers_from_ = streams::kNoTime;  // in this epoch, no timer expires in an earlier tick
  TimestampUs last_epoch_at_ = 0;               // the wall clock time of the last epoch
  bool is_finishing_epoch_ = false;
  streams::AlertProgress progress_{.has_event_time = has_event_time_};
  bool misses_when_observed_ = false;
};

}  // namespace weir::alert
