#include "weir/engine/backtest/query_backtest.h"

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "weir/alert/alert_dataflow.h"
#include "weir/client/admin.h"
#include "weir/connect/source_topics.h"
#include "weir/engine/backtest/backtest_clock.h"
#include "weir/engine/backtest/backtest_cuts.h"
#include "weir/engine/backtest/backtest_report.h"
#include "weir/engine/backtest/backtest_times.h"
#include "weir/engine/catalog/required_privileges.h"
#include "weir/engine/query/query_service.h"
#include "weir/engine/query/topic_history.h"
#include "weir/engine/query_error.h"
#include "weir/runtime/task_group.h"
#include "weir/sql/optimizer/steps.h"
#include "weir/streams/batch_bytes.h"
#include "weir/streams/state/spill.h"

namespace weir::engine {
namespace {

constexpr Duration kBacktestOffsetsTimeout = 30s;
constexpr size_t kBacktestStepsMax = 100'000;
constexpr size_t kBacktestQueuedCallsMax = 4;

// A call of AlertDataflow::change(), or without rows, of finish_epoch().
struct BacktestCall {
  size_t input = 0;
  std::optional<columnar::Batch> rows = {};
  streams::Frontier at = {};
  bool has_backtest_time = false;
};

// The state of a backtest, which outlives the job that reads its records.
struct BacktestState {
  BacktestState(const DataflowDefinition& dataflow, const sql::Backtest& statement, bool hides_secrets, QueryControl& control)
      : alert(std::get<alert::Definition>(dataflow.definition), dataflow.sources),
        report(statement, std::get<alert::Definition>(dataflow.definition).key, hides_secrets),
        clock(statement.now),
        until(statement.until.value_or(INT64_MAX)),
        control(control) {
    alert.observe(report);
    for (const std::string& input : alert.inputs()) {
      const auto source = std::ranges::find(dataflow.sources, input, &streams::SourceDefinition::name);
      if (source != dataflow.sources.end()) sources.push_back(*source);
    }
    const std::string& zone = std::get<alert::Definition>(dataflow.definition).policy.time_zone;
    for (const streams::SourceDefinition& source : sources)
      times.emplace_back(source, *dataflow.plan(), statement.order_by, zone);
  }

  size_t alert_input(const std::string& name) const {
    return static_cast<size_t>(std::ranges::find(alert.inputs(), name) - alert.inputs().begin());
  }
  bool is_joined_table(size_t source) const {
    const size_t input = alert_input(sources[source].name);
    return alert.table_loads().contains(input) || alert.table_loads().is_looked_up(input);
  }

  // The columns whose times replace the timestamps of the records.
  std::string order_by() const {
    std::set<std::string> names;
    for (const BacktestTimes& source : times) {
      if (source.is_used()) names.insert(source.name());
    }
    return fmt::format("{}", fmt::join(names, ", "));
  }

  // Makes the queued calls on the query pool.
  Task<Result<void>> compute() {
    Result<void> outcome;
    const auto next = [&] {
      outcome = streams::catch_spill_failure([&] { step(); });
      return outcome && !running.empty();
    };
    while (!running.empty() || !queued.empty()) {
      if (running.empty()) running.swap(queued);
      changed.notify_all();
      WEIR_CO_CHECK(co_await control.run_slice(next));
      WEIR_CO_CHECK(outcome);
      uint64_t bytes = report.bytes() + alert.pending_bytes();
      for (const streams::Table* const table : alert.tables()) bytes += table->bytes();
      control.set_working_bytes(bytes);
    }
    co_return control.check();
  }

  void apply_clock(BacktestCall& call) {
    if (!call.rows) {
      // A file may be in any order. While event time does not advance, the alert stores its input sorted by time.
      if (std::ranges::none_of(times, &BacktestTimes::is_used)) time = std::min(clock.watermark(call.at.positions), until);
      call.at = next_epoch(time);
      return;
    }
    const streams::SourceDefinition& source = sources[call.input];
    const auto found = cuts.find(source.checkpoint_topic);
    const columnar::Batch timed = found == cuts.end() ? *call.rows : found->second.at_cuts(source, *call.rows);
    clock.observe_writes(source, timed);
    call.rows =
        clock.observe(call.input, source, times[call.input].apply(timed), is_joined_table(call.input) ? INT64_MAX : until);
  }

  void step() {
    BacktestCall& call = running.front();
    if (!std::exchange(call.has_backtest_time, true)) apply_clock(call);
    const streams::Step made =
        call.rows ? alert.change(alert_input(sources[call.input].name), *call.rows) : alert.finish_epoch(call.at);
    if (made == streams::Step::kDone) running.pop_front();
  }

  // Computes while the records arrive. After an error, the remaining ones are discarded.
  static Task<void> follow(BacktestState* self, runtime::Executor* executor) {
    while (self->is_reading && self->followed) {
      if (self->queued.empty()) (void)co_await self->changed.wait(*executor, Deadline::never(), self->control.token());
      self->followed = co_await self->compute();
    }
    if (!self->followed) self->queued.clear();
    self->changed.notify_all();
  }

  void add(BacktestCall call) {
    if (followed && !control.is_stopped()) queued.push_back(std::move(call));
    changed.notify_all();
  }

  streams::Frontier next_epoch(columnar::TimestampUs watermark) {
    return {.epoch = ++epoch, .positions = {}, .watermark = watermark, .now = clock.now()};
  }

  std::deque<BacktestCall> queued;
  runtime::WaitQueue changed;
  bool is_reading = true;
  Result<void> followed;
  // During a slice, its thread owns the following members, except for `control`.
  std::deque<BacktestCall> running;
  alert::AlertDataflow alert;
  BacktestReport report;
  BacktestClock clock;
  std::map<std::string, BacktestCuts> cuts;        // by checkpoint topic
  std::vector<streams::SourceDefinition> sources;  // by input of BacktestInput
  std::vector<BacktestTimes> times;                // likewise
  columnar::TimestampUs until;
  QueryControl& control;
  uint64_t epoch = 0;
  columnar::TimestampUs time = streams::kNoTime;
};

// Passes the records of a job to the backtest.
class BacktestInput final : public streams::Dataflow {
 public:
  explicit BacktestInput(BacktestState& state) : state_(state), is_read_(state.sources.size()) {
    for (size_t input = 0; input < is_read_.size(); ++input) {
      const size_t alert_input = state.alert_input(inputs_.emplace_back(state.sources[input].name));
      for (size_t column = 0; column < state.sources[input].schema->fields.size(); ++column)
        is_read_[input].push_back(state.alert.reads_column(alert_input, column) || state.times[input].reads_column(column));
    }
  }

  const std::string& name() const override { return state_.alert.name(); }
  std::string plan_text() const override { return {}; }
  const std::vector<std::string>& inputs() const override { return inputs_; }
  bool reads_column(size_t input, size_t column) const override { return is_read_[input][column]; }
  streams::Step change(size_t input, const columnar::Batch& delta) override {
    state_.add({.input = input, .rows = delta});
    return streams::Step::kDone;
  }
  runtime::WaitQueue* backpressure() override {
    return state_.queued.size() >= kBacktestQueuedCallsMax && !state_.control.is_stopped() ? &state_.changed : nullptr;
  }
  streams::Step finish_epoch(const streams::Frontier& at) override {
    state_.add({.at = at});
    return streams::Step::kDone;
  }
  const std::vector<columnar::Batch>& changes() const override { return state_.alert.changes(); }
  void publish(const streams::Frontier&) override {}
  std::vector<streams::Table*> tables() override { return {}; }

 private:
  BacktestState& state_;
  std::vector<std::string> inputs_;         // those of the alert, without views
  std::vector<std::vector<bool>> is_read_;  // by input and column
};

// Verifies that every relation below `plan` can be computed from topics. `checked` holds the views that were visited.
Result<void> check_backtest_inputs(const streams::PlanNode& plan, const Objects& objects, std::set<std::string>& checked) {
  for (const streams::PlanPtr& input : plan.inputs) WEIR_CHECK(check_backtest_inputs(*input, objects, checked));
  if (!plan.inputs.empty() || plan.name.empty() || plan.name.starts_with("topics.")) return {};
  const sql::ObjectPtr object = objects.catalog.find(plan.name);
  if (object != nullptr && object->kind == sql::ObjectKind::kSystemTable) {
    return fail(query_error(SqlState::kFeatureNotSupported,
                            fmt::format("cannot backtest an alert that reads \"{}\", which has no history", plan.name),
                            "Run the alert's query to see the rows that match now."));
  }
  const bool is_view = plan.kind == streams::PlanNode::Kind::kView;
  const streams::SourceDefinition* const source = objects.definitions.source(plan.name);
  columnar::SchemaPtr columns = !is_view && source != nullptr ? source->schema : nullptr;
  if (is_view && object != nullptr && object->physical_plan != nullptr) columns = object->physical_plan->schema;
  constexpr auto kType = &columnar::Field::type;
  if (columns == nullptr || !std::ranges::equal(columns->fields, plan.schema->fields, {}, kType, kType)) {
    return fail(SqlState::kObjectNotInPrerequisiteState,
                fmt::format("relation \"{}\" has changed or cannot be planned; run SHOW CREATE for the reason", plan.name));
  }
  if (!is_view || !checked.insert(plan.name).second) return {};
  return check_backtest_inputs(*object->physical_plan, objects, checked);
}

// The alert of `statement`, with all views inlined. `topics` are those that its query names as topics.NAME.
Result<DataflowDefinition> backtest_definition(const sql::Backtest& statement, const Objects& objects,
                                               const std::vector<streams::SourceDefinition>& topics) {
  Definitions definitions = objects.definitions;
  std::string name = statement.name;
  sql::ObjectPtr object = objects.catalog.find(name);
  if (statement.unsaved) {
    auto unsaved = std::make_shared<sql::Object>(*statement.unsaved->object);
    if (name.empty()) name = "backtest";
    while (object == nullptr && definitions.has_dataflow(name)) name += '_';
    unsaved->name = name;
    for (const auto& topic : topics) unsaved->topics.push_back(std::make_shared<const streams::SourceDefinition>(topic));
    sql::Prepared created{.tag = "", .what = *statement.unsaved};
    std::get<sql::CreateAlert>(created.what).object = object = std::move(unsaved);
    definitions.add(created);
  }
  if (object == nullptr || object->kind != sql::ObjectKind::kAlert || object->physical_plan == nullptr) {
    return fail(SqlState::kObjectNotInPrerequisiteState,
                fmt::format("alert \"{}\" was dropped or cannot be planned; run SHOW CREATE for the reason", name));
  }
  std::set<std::string> checked;
  WEIR_CHECK(check_backtest_inputs(*object->physical_plan, objects, checked));
  if (definitions.inlined_steps(name, {}, kBacktestStepsMax) == kBacktestStepsMax) {
    return fail(SqlState::kStatementTooComplex,
                fmt::format("cannot backtest an alert whose query and views have {} steps or more", kBacktestStepsMax));
  }
  DataflowDefinition dataflow = definitions.for_job(name, std::vector<std::string>());
  std::get<alert::Definition>(dataflow.definition).silences.clear();
  std::get<alert::Definition>(dataflow.definition).skips_history = false;
  std::get<alert::Definition>(dataflow.definition).notifies_existing = true;
  if (dataflow.sources.empty()) return fail(SqlState::kFeatureNotSupported, "cannot backtest an alert that reads no topic");
  return dataflow;
}

Result<void> check_backtest_order(const std::string& column, const BacktestState& state) {
  const auto is_event_time = [&](const streams::SourceDefinition& source) {
    return column == (source.time_column ? source.schema->fields[*source.time_column].name : "_timestamp");
  };
  if (column.empty() || !state.order_by().empty() || std::ranges::any_of(state.sources, is_event_time)) return {};
  return fail(query_error(SqlState::kUndefinedColumn, fmt::format("cannot order the backtest by column \"{}\"", column),
                          "Name a time column of a source that has no watermark and no primary key."));
}

// Declares the partitions of a source to the clock, and warns if records of the period were deleted. Returns the number of
// retained offsets.
Task<Result<uint64_t>> inspect_backtest_source(client::Cluster* cluster, BacktestState* state, size_t input,
                                               client::Patience patience) {
  const streams::SourceDefinition& source = state->sources[input];
  client::Admin admin(*cluster);
  std::vector<std::vector<client::PartitionOffset>> lists;  // each is sorted by partition
  for (const int64_t position : {client::kEarliest, client::kLatest, source.range.since_ms.value_or(0)}) {
    WEIR_CO_TRY(lists.emplace_back(), co_await admin.list_offsets(source.topic, {}, position, patience));
  }
  uint64_t offsets = 0;
  for (size_t i = 0; i < std::min({lists[0].size(), lists[1].size(), lists[2].size()}); ++i) {
    const Offset start = lists[0][i].offset;
    const Offset end = lists[1][i].offset;
    const client::PartitionOffset& first = lists[2][i];
    const bool has_records = first.offset != kNoOffset;
    if (has_records) {
      state->clock.add_partition(input, first.partition, end, state->is_joined_table(input));
      offsets += static_cast<uint64_t>(end.value() - first.offset.value());
    }
    if (start.value() > 0 && !(source.range.since_ms && first.offset > start))
      state->report.on_deleted_records(source.topic, has_records ? first.timestamp * 1000 : INT64_MAX);
  }
  co_return offsets;
}

// A query that returns its only input unchanged.
sql::SelectRows select_all(const std::string& view, const columnar::SchemaPtr& columns) {
  sql::SelectRows select;
  select.plan = sql::leaf(streams::PlanNode::Kind::kView, view, columns);
  for (const columnar::Field& field : columns->fields) select.names.push_back(field.name);
  return select;
}

// Gives the alert the current rows of a view, as its first epoch does.
Task<Result<void>> feed_start_view(QueryService* service, RequestPtr request, const streams::ViewLayout* view,
                                   BacktestState* state) {
  const PreparedQueries queries{.statements = {}, .topics = {}, .caller = request->caller, .request = request};
  const sql::SelectRows select = select_all(view->name, view->schema);
  const auto add = [&](const columnar::Batch& rows) -> Result<size_t> {
    WEIR_CHECK(streams::catch_spill_failure([&] { (void)state->alert.change(state->alert_input(view->name), rows); }));
    return streams::memory_bytes(rows);
  };
  WEIR_CO_CHECK(co_await service->stream_rows(&select, &queries, &state->control, add, false));
  co_return Result<void>();
}

// Returns whether any record can cause a firing. The topics of a new alert need not exist yet.
Task<Result<bool>> inspect_start_sources(client::Cluster* cluster, BacktestState* state, client::Patience patience) {
  bool has_records = false;
  std::string missing;
  for (size_t input = 0; input < state->sources.size(); ++input) {
    const std::string& topic = state->sources[input].topic;
    WEIR_CO_TRY(const std::vector<client::TopicPtr> existing, co_await cluster->refresh({topic}, patience));
    if (existing.empty()) {
      missing = state->sources[input].name;
      continue;
    }
    WEIR_CO_TRY(const uint64_t retained, co_await inspect_backtest_source(cluster, state, input, patience));
    has_records = has_records || (retained > 0 && !state->is_joined_table(input));
  }
  if (!has_records || missing.empty()) co_return has_records;
  co_return fail(SqlState::kObjectNotInPrerequisiteState, fmt::format("the topic of \"{}\" does not exist yet", missing));
}

// Whether `plan` reads `table` other than in a lookup, whose versions must keep their times.
bool reads_changes_of(const streams::PlanNode& plan, const std::string& table) {
  const bool is_lookup = plan.temporal && plan.temporal->kind != streams::TemporalMatch::Kind::kAsOf;
  if (is_lookup) return reads_changes_of(*plan.inputs.front(), table);
  return plan.name == table ||
         std::ranges::any_of(plan.inputs, [&](const auto& input) { return reads_changes_of(*input, table); });
}

Task<Result<void>> read_backtest_cuts(client::Cluster* cluster, BacktestState* state, streams::PlanPtr plan,
                                      client::Patience patience) {
  for (const streams::SourceDefinition& source : state->sources) {
    if (source.checkpoint_topic.starts_with(streams::kCheckpointTopicPrefix) && reads_changes_of(*plan, source.name))
      state->cuts[source.checkpoint_topic].add_table(source, *plan);
  }
  for (auto& [topic, cuts] : state->cuts) {
    WEIR_CO_TRY(const std::vector<client::TopicPtr> existing, co_await cluster->refresh({topic}, patience));
    if (!existing.empty()) WEIR_CO_CHECK(co_await connect::scan_topic(cluster, topic, &cuts, patience.stop));
  }
  co_return Result<void>();
}

Task<Result<void>> replay_backtest_records(EngineContext* context, QueryRun* query, BacktestState* state) {
  runtime::TaskGroup computing(context->env.executor);
  computing.spawn(&BacktestState::follow, state, &context->env.executor);
  const Result<void> read =
      co_await query->read(&context->cluster, &context->schemas, state->sources, std::make_unique<BacktestInput>(*state));
  if (!read) state->queued.clear();
  state->is_reading = false;
  state->changed.notify_all();
  (void)co_await computing.join();
  co_return read ? state->followed : read;
}

}  // namespace

Task<Result<void>> Backtests::run(QueryRun* query, const sql::Backtest* statement, const PreparedQueries* queries,
                                  QueryControl* control) {
  auto permit =
      co_await context_.query_pool.replays().acquire(&context_.env.executor, queries->caller.principal.text(), control->token());
  if (!permit) co_return control->check();
  bool hides_secrets = false;
  if (!statement->unsaved && privileges_.is_restricted(queries->caller)) {
    const VisibleObjects visible = co_await privileges_.visible_objects(&queries->caller);
    hides_secrets = !visible.own.contains(statement->name) && !visible.alterable.contains(statement->name);
  }
  WEIR_CO_TRY(DataflowDefinition dataflow, backtest_definition(*statement, store_.objects(), queries->topics));
  std::get<alert::Definition>(dataflow.definition).console_url = context_.options.sender.console_url;
  const auto state = std::make_unique<BacktestState>(dataflow, *statement, hides_secrets, *control);
  const auto patience = [&] {
    return client::Patience{Deadline::at(context_.env.executor.now() + kBacktestOffsetsTimeout), control->token()};
  };
  uint64_t offsets = 0;
  for (size_t input = 0; input < state->sources.size(); ++input) {
    WEIR_CO_TRY(const uint64_t retained, co_await inspect_backtest_source(&context_.cluster, state.get(), input, patience()));
    offsets += retained;
  }
  WEIR_CO_CHECK(co_await read_backtest_cuts(&context_.cluster, state.get(), dataflow.plan(), patience()));
  WEIR_CO_CHECK(co_await replay_backtest_records(&context_, query, state.get()));

  if (state->clock.has_records()) {
    WEIR_CO_CHECK(check_backtest_order(statement->order_by, *state));
  }
  const BacktestClock& clock = state->clock;
  columnar::TimestampUs end = statement->now;
  if (clock.has_records()) end = statement->until ? std::max(end, clock.current()) : clock.current();
  end = std::min(end, state->until);
  if (clock.has_records()) state->add({.at = state->next_epoch(end), .has_backtest_time = true});
  WEIR_CO_CHECK(co_await state->compute());

  // Offsets without a record belong to transaction markers, or to records that compaction has removed.
  for (size_t input = 0; input < state->sources.size() && query->records() < offsets; ++input) {
    const streams::SourceDefinition& source = state->sources[input];
    const Result<void> whole = co_await check_not_compacted(&context_.cluster, &source, 0, patience());
    if (whole) continue;
    if (whole.error().sql_state() != SqlState::kObjectNotInPrerequisiteState) co_return whole;
    query->warn(fmt::format("compaction has removed records of topic \"{}\", so firings may be missing", source.topic));
  }
  const std::vector<columnar::Batch> batches = state->report.finish({.has_records = clock.has_records(),
                                                                     .first_event = clock.oldest(),
                                                                     .last_event = clock.newest(),
                                                                     .end = end,
                                                                     .records = query->records(),
                                                                     .dropped = state->alert.dropped_rows(),
                                                                     .order_by = state->order_by()});
  query->warn(state->report.warnings());
  if (std::ranges::any_of(state->cuts, [](const auto& one) { return one.second.has_rows_without_cut(); }))
    query->warn("the transaction boundaries of older records are no longer known, so firings may show a part of a transaction");
  for (const columnar::Batch& rows : batches) query->feed(0, rows);
  permit->reset();
  co_return co_await query->finish();
}

Task<Result<StartCount>> Backtests::count_start(const DataflowDefinition* dataflow, QueryService* queries, RequestPtr request,
                                                QueryControl* control) {
  WEIR_CO_TRY(const auto permit, co_await context_.query_pool.replays().acquire(
                                     &context_.env.executor, request->caller.principal.text(), control->token()));
  sql::Backtest statement;
  statement.order_by = "_timestamp";
  statement.now = context_.env.clock.wall_ms() * 1000;
  statement.columns = dataflow->plan()->schema;
  StartCount count;
  const auto state = std::make_unique<BacktestState>(*dataflow, statement, true, *control);
  state->alert.observe(count);
  state->alert.miss_old_firings();
  const Names tables = current_row_topics({dataflow, 1});
  const bool catches_up = !tables.empty() || !std::get<alert::Definition>(dataflow->definition).fires_history;
  if (catches_up) state->alert.catch_up(statement.now);  // as the alert's job will
  const client::Patience patience{Deadline::at(context_.env.executor.now() + kBacktestOffsetsTimeout), control->token()};
  WEIR_CO_TRY(const bool has_input, co_await inspect_start_sources(&context_.cluster, state.get(), patience));
  for (const streams::ViewLayout& view : dataflow->views)
    WEIR_CO_CHECK(co_await feed_start_view(queries, request, &view, state.get()));
  if (state->sources.empty()) state->add({.at = state->next_epoch(statement.now), .has_backtest_time = true});
  if (has_input) {
    const sql::SelectRows select = select_all(dataflow->name, statement.columns);
    QueryRun query(context_.env, select, *control, {});
    query.set_current_row_topics({std::from_range, tables});
    WEIR_CO_CHECK(co_await read_backtest_cuts(&context_.cluster, state.get(), dataflow->plan(), patience));
    WEIR_CO_CHECK(co_await replay_backtest_records(&context_, &query, state.get()));
  }
  const bool follows_wall_clock = state->alert.table_loads().follows_wall_clock();
  if (follows_wall_clock || (catches_up && state->clock.has_records())) {
    streams::Frontier at = state->next_epoch(follows_wall_clock ? statement.now : alert::tick_of(state->clock.newest()));
    at.inputs.resize(state->alert.inputs().size());  // they have all been read
    state->add({.at = std::move(at), .has_backtest_time = true});
  }
  // The event time of a new alert continues from the newest record. A skipped history ends once the sources are idle.
  const bool skips_history = std::get<alert::Definition>(dataflow->definition).skips_history;
  const int64_t idle_max_us = skips_history ? alert::AlertClock::kIdleMinUs : 0;
  for (int64_t idle_us = 0; state->clock.has_records() && idle_us <= idle_max_us; idle_us += alert::kTickUs)
    state->add({.at = state->next_epoch(alert::tick_of(state->clock.newest()) + idle_us), .has_backtest_time = true});
  WEIR_CO_CHECK(co_await state->compute());
  count.add_stored(state->alert.firing_store());
  co_return count;
}

}  // namespace weir::engine
