// The session of one client, from AuthenticationOk until the connection ends.
//
// Owner: the task that owns the connection.
//
// Invariants:
// - Responses are sent in request order. After an error in the extended protocol, messages are skipped until Sync.
// - A function that takes a statement's text returns errors with positions in that text (positions.h).
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/engine/session_registry.h"
#include "weir/pgwire/connection.h"
#include "weir/pgwire/copy/copy_statement.h"
#include "weir/pgwire/cursor_statements.h"
#include "weir/pgwire/plan_cache.h"
#include "weir/pgwire/row_reader.h"
#include "weir/pgwire/script.h"
#include "weir/pgwire/session_command.h"
#include "weir/pgwire/session_scheduler.h"
#include "weir/pgwire/transaction_state.h"

namespace weir::pgwire {

class Session final : private engine::SignalTarget, private CallContextSource {
 public:
  static constexpr size_t kPreparedMax = 10'000;
  static constexpr size_t kPortalsMax = 1'000;
  static constexpr size_t kMessageBytesMax = 64u << 20;

  // The references outlive the session.
  Session(runtime::Environment& environment, Connection& connection, SessionStart start, std::unique_ptr<Backend> backend,
          engine::SessionRegistry& registry, SessionScheduler& scheduler);

  // Returns when the connection has ended and all its work has finished. To end a session, close its connection.
  Task<void> serve();

 private:
  // The result of a statement.
  struct Outcome {
    std::string tag;                              // "{}" stands for the row count
    std::shared_ptr<RowReader> rows = {};         // null if the statement returns no rows
    std::optional<uint64_t> remaining_rows = {};  // rows still to return; nullopt means all
    std::optional<CopyStatement> copy = {};
    engine::Warnings warnings = {};  // in addition to those of `rows`
    engine::Warnings notices = {};
    bool is_from_cached_plan = false;
  };
  using Outcomes = std::vector<Outcome>;
  // The columns that were described to the client, which uses them to decode rows. Nullopt if it sent no Describe, or the
  // statement returns no rows.
  using DescribedColumns = std::optional<columnar::Schema>;
  // The executions of a prepared statement.
  struct PlanCounts {
    int64_t generic = 0;
    int64_t custom = 0;
    void add(const Outcomes& outcomes) { ++(!outcomes.empty() && outcomes.front().is_from_cached_plan ? generic : custom); }
  };
  // What the portals of a prepared statement share.
  struct Bindable {
    std::string text;
    std::vector<Oid> parameters;
    std::optional<StatementKind> kind;
    std::optional<QueryTemplate> query;
    std::optional<QueryTemplate> write;
    std::shared_ptr<PlanCounts> counts;
  };
  struct Prepared {
    std::string text;  // with at most one statement
    std::vector<Oid> parameters = {};
    DescribedColumns description = {};
    std::string declaration = {};  // the PREPARE statement; empty if created by a Parse message
    int64_t prepare_time_us = 0;
    std::optional<StatementKind> kind = {};         // nullopt for an empty text
    std::shared_ptr<const Bindable> bindable = {};  // created on first use, and again after types have been inferred
    std::shared_ptr<PlanCounts> counts = std::make_shared<PlanCounts>();
    std::shared_ptr<FairMemory::Reservation> memory = {};
  };
  struct Portal {
    std::shared_ptr<const Bindable> statement = {};  // null for a cursor
    std::vector<ParameterText> values = {};
    std::vector<Format> formats = {};
    DescribedColumns description = {};
    std::optional<Outcomes> outcomes = {};  // set once executed
    bool is_holdable = false;               // WITH HOLD: the portal outlives the transaction
    bool is_described_by_execute = false;   // the response to its Describe is still due
    FairMemory::Reservation memory = {};
  };
  // The settings that every statement needs.
  struct ParsedSettings {
    std::shared_ptr<const Settings> source;
    columnar::ZoneContext zone;
    Duration statement_timeout;
    Duration idle_timeout;
    Duration idle_in_transaction_timeout;
  };

  // Returns the Result of `work`, which takes about as long as tokenizing `text_bytes`. It may run on another thread, so it must
  // use nothing that other tasks change.
  template <typename Work>
  auto compute(size_t text_bytes, Work work) -> Task<decltype(work())> {
    if (text_bytes <= SessionScheduler::kInlineBytesMax) co_return work();
    decltype(work()) result = fail(ErrorCode::kCancelled);
    const auto call = [&] { result = work(); };
    WEIR_CO_CHECK(co_await offload(call));
    co_return result;
  }
  template <typename T>
  Task<Result<T>> parse_with(Result<T> (*parser)(std::string_view), std::string_view text) {
    return compute(text.size(), [=] { return parser(text); });
  }

  // session.cc: life cycle
  Result<void> complete_startup();
  Task<void> handle_messages();
  static Task<void> watch(Session* session, Task<bool> input_ends);
  static Task<void> end_with_token(Session* session, TimestampMs expires_at);
  void on_signal(sql::SessionSignal signal) override;
  void terminate(Error reason);
  void begin_statement();
  void warn(const engine::Warnings& warnings, SqlState state = SqlState::kWarning);
  void warn(std::string_view message, SqlState state = SqlState::kWarning) { warn(engine::as_warnings(message), state); }
  void notice(const engine::Warnings& notices);
  void send_error(const Error& error);
  // Ends an implicit transaction, and sends ReadyForQuery.
  Task<Result<void>> send_ready_for_query();
  int64_t now_us() const { return environment_.clock.wall_ms() * 1000; }
  const Settings& settings() const override { return *transaction_.settings(); }
  const ParsedSettings& parsed_settings();
  // queries.cc: statements
  Task<Result<void>> query(std::string_view text);
  Task<Result<void>> run_script(std::string_view text);
  // `planned` is null, or the plan of `statement`.
  Task<Result<Outcomes>> run(ScriptStatement statement, std::shared_ptr<engine::PlannedWrite> planned);
  // Like run(), but a statement may use the plan of one that differs only in its constants.
  Task<Result<Outcomes>> run_with_constants(ScriptStatement statement);
  // Empty if the query must go to the engine.
  Task<Outcomes> run_cached(const QueryTemplate* query, std::span<const ParameterText> bound);
  Task<Result<Outcome>> run_single_result(ScriptStatement statement);
  CallContext make_call_context(std::string_view sql) override;
  Task<Result<void>> offload(FunctionRef<void()> work) override {
    return scheduler_.offload(start_.pool_user(), connection_.closing(), work);
  }
  // Errors: 42501 if `assignment` sets a role that the user may not act as.
  Task<Result<void>> check_role(SettingAssignment assignment);
  void warn_of_database(std::string_view sql);
  Task<Result<void>> apply_effects(const sql::SessionContext* context);
  Task<Result<std::shared_ptr<RowReader>>> open_row_reader(std::string_view sql);
  Task<Result<Outcomes>> execute_text(std::string_view sql, std::shared_ptr<engine::PlannedWrite> planned);
  Task<Result<Outcome>> declare(std::string_view text);
  Task<Result<Outcome>> fetch(std::string_view text);
  // results.cc
  //
  // Sends at most `limit` rows, then the command tag if no rows remain.
  Task<Result<void>> send_result(Outcome* outcome, const std::vector<Format>* formats, bool with_columns, uint64_t limit);
  // copy.cc
  Task<Result<void>> copy_out(Outcome* outcome);
  Task<Result<Outcome>> copy_in(std::string_view text, CopyOptions options);
  // Appends data to `piece` until it is large enough to pass on. Returns true at the end of the input.
  Task<Result<bool>> receive_copy_data(std::string* piece);
  Task<Result<engine::StatementResult>> pass_copy_input(std::string_view text, std::shared_ptr<engine::CopyInput> input);
  // session_commands.cc
  Result<Outcome> run_command(const SessionCommand& command);
  Result<void> assign(const std::vector<SettingAssignment>& assignments, bool is_local);
  Result<void> end_transaction_block(const EndTransactionCommand& end);
  Result<void> run_savepoint_command(const SavepointCommand& savepoint, std::string_view tag);
  // session_memory.cc
  //
  // These reserve the memory of a statement or portal that is to have `description`. Errors: 53200.
  Result<void> reserve(std::string_view name, Prepared& prepared, const DescribedColumns& description);
  Result<void> reserve(std::string_view name, Portal& portal, const DescribedColumns& description);
  // What to reserve for the settings once they have grown by `added` bytes.
  size_t settings_bytes(size_t added) const;
  // prepared_statements.cc
  Result<void> add_prepared(const std::string& name, Prepared prepared);
  // Infers the types of `parameters` that are unknown.
  Task<Result<DescribedColumns>> describe_text(std::string_view text, std::vector<Oid>* parameters);
  Task<Result<Outcome>> prepare(std::string_view text);
  Task<Result<Outcomes>> execute_prepared(std::string_view text);
  // extended.cc
  Task<Result<void>> handle_extended_message(const Message* message);
  Task<Result<void>> fail_until_sync(const Error& error);
  Task<Result<void>> parse(Reader* fields);
  Task<Result<void>> bind(Reader* fields);
  Task<Result<void>> describe(Reader* fields);
  Task<Result<void>> describe_statement(std::string_view name, Prepared* prepared);
  Task<Result<DescribedColumns>> describe_portal(const Portal* portal);
  Result<void> send_description(const columnar::Schema* columns, const std::vector<Format>& formats);
  Task<Result<void>> execute(Reader* fields);
  Task<Result<BoundText>> bind_literals(const Bindable* statement, const std::vector<ParameterText>* values);
  Task<Result<Outcomes>> run_bound(std::shared_ptr<const Bindable> statement, std::vector<ParameterText> values);
  static const std::shared_ptr<const Bindable>& bindable_of(Prepared& prepared);

  runtime::Environment& environment_;
  Connection& connection_;
  MessageWriter& out_;
  const SessionStart start_;
  engine::SessionRegistry& registry_;
  SessionScheduler& scheduler_;
  engine::SessionRegistry::Entry entry_;
  TransactionState transaction_;
  FairMemory::Reservation settings_memory_ = connection_.new_reservation();
  std::shared_ptr<const Settings> reported_settings_;  // the settings last reported to the client
  bool ignore_until_sync_ = false;
  bool has_warned_of_database_ = false;
  std::shared_ptr<engine::OwnWrites> own_writes_;  // null until the first write
  bool is_multi_statement_ = false;                // the Query message has several statements
  std::optional<Error> fatal_error_;               // the reason why the server is terminating the session
  runtime::StopSource stop_source_;
  EngineCalls calls_;
  ParsedSettings parsed_settings_ = {};
  PlanCache plans_;
  std::map<std::string, Prepared, std::less<>> prepared_;
  std::map<std::string, Portal, std::less<>> portals_;
  runtime::TaskGroup watcher_tasks_;
};

std::unexpected<Error> undefined_statement(std::string_view name);
// Errors: 0A000 if a prepared statement's columns no longer have the types described to the client.
Result<void> check_result_types(const std::optional<columnar::Schema>& description, const RowReader* rows);

}  // namespace weir::pgwire
