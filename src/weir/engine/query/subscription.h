// A running SUBSCRIBE: buffers the snapshot and the changes of a materialized view until the client fetches them.
//
// Owner: QueryService, which calls run() in the background, and end() with the outcome.
//
// Shard: runs on the engine's shard.
//
// Invariants:
// - The rows that were fetched up to the end of an epoch add up to the view's rows at that epoch, less the omitted snapshot.
// - If its job is reopened from a topic, the difference between the old and the new rows is one epoch.
// - The view never waits for the client.
//
// Errors: a subscription ends only with an error. 42P01 if the view is dropped; 55000 if it is replaced, is paused, stops or
// loses epochs of its directory; 54000 if the client is too far behind; kTopicAuthorizationFailed. Also propagates errors from
// QueryControl.
#pragma once

#include <deque>
#include <optional>
#include <string>

#include "weir/engine/catalog/privileges.h"
#include "weir/engine/job/deployment.h"
#include "weir/engine/prepared_queries.h"
#include "weir/engine/query/change_rows.h"
#include "weir/engine/query/row_stream.h"
#include "weir/engine/query_control.h"
#include "weir/runtime/event.h"

namespace weir::engine {

class Subscription final : public RowStream, private streams::ViewObserver {
 public:
  // The limit for changes that are not fetched yet. It is lower if half of weir.sql.memory.max is.
  static constexpr uint64_t kBacklogBytesMax = uint64_t{64} << 20;

  // `queries` holds exactly one SUBSCRIBE.
  Subscription(EngineContext& context, const ObjectStore& store, CurrentDeployment deployment, PreparedQueries queries);
  Subscription(const Subscription&) = delete;
  Subscription& operator=(const Subscription&) = delete;
  ~Subscription() override { detach(); }

  const sql::Subscribe& statement() const { return std::get<sql::Subscribe>(queries_.statements.front().what); }
  QueryControl& control() { return control_; }
  // Follows `view`, which serves the statement's view now, until an error occurs.
  Task<Result<void>> run(streams::View* view, Privileges* privileges);
  void end(Error reason);

  const RequestPtr& request() const override { return queries_.request; }
  Task<Result<ResultChunk>> fetch(Deadline deadline) override;
  Task<void> close() override;

 private:
  void on_view_changed(const std::vector<columnar::Batch>& changes) override;
  void on_view_replaced() override { has_missed_epoch_ = true; }
  void on_view_closed() override;

  Result<void> add_snapshot(const streams::View& view);
  // Checks that the view still runs, and attaches to it again after its job was reopened.
  Result<void> follow_view();
  // Copies the rows of `view_` before it is replaced by that of another job, if the state is in a topic.
  void remember_rows();
  // Continues with `view`, whose rows may differ from the remembered ones.
  Result<void> add_difference(const streams::View& view, uint64_t epoch);
  void update_warning();
  void detach();
  void discard_rows();
  void update_memory_usage() { control_.set_working_bytes(backlog_bytes_ + ready_bytes_ + remembered_bytes_); }
  void add_ready(const EpochChanges& changes);

  EngineContext& context_;
  const ObjectStore& store_;
  const CurrentDeployment deployment_;
  const PreparedQueries queries_;
  const columnar::SchemaPtr columns_;
  runtime::WaitQueue changed_;
  QueryControl control_;

  streams::View* view_ = nullptr;  // null while its job is being reopened
  // These identify the version of the view that is followed.
  int64_t since_us_ = 0;
  bool is_previous_version_ = false;
  bool is_from_topic_ = false;
  uint64_t changed_epoch_ = 0;  // the last that the client gets; a new owner may repeat epoch numbers
  std::optional<std::vector<columnar::Batch>> remembered_;
  uint64_t remembered_bytes_ = 0;
  bool is_outdated_ = false;  // the client was warned
  std::string warning_;       // not fetched yet

  std::deque<columnar::Batch> ready_;  // the snapshot, or one epoch, as result rows
  std::deque<EpochChanges> backlog_;
  uint64_t ready_bytes_ = 0;
  uint64_t backlog_bytes_ = 0;
  bool is_too_slow_ = false;
  bool has_missed_epoch_ = false;
  std::optional<Error> end_reason_;
  runtime::Event has_ended_;
};

}  // namespace weir::engine
