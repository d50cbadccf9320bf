// A running SUBSCRIBE. If its query only filters and projects a materialized view, it streams a snapshot of the view and buffers
// its changes. Any other query runs in a QueryJob.
//
// Owner: QueryService, which calls run() in the background.
//
// Shard: runs on the engine's shard, and computes on the query pool.
//
// Invariants:
// - The rows that were fetched up to the end of an epoch add up to the result at that epoch, less the omitted snapshot.
// - If the job of a view is reopened from a topic, the difference between the old and the new rows is one epoch.
// - A view never waits for the client.
//
// Errors: a subscription ends only with an error. 42P01 if an input is dropped; 55000 if it is replaced, is paused, stops or
// loses epochs of its directory; 54000 if the client is too far behind; kTopicAuthorizationFailed. Also propagates errors from
// QueryControl, PendingEpoch and QueryJob.
#pragma once

#include <deque>
#include <optional>
#include <set>
#include <string>

#include "weir/engine/job/deployment_reads.h"
#include "weir/engine/prepared_queries.h"
#include "weir/engine/query/pending_epoch.h"
#include "weir/engine/query/query_dependencies.h"
#include "weir/engine/query/query_job.h"
#include "weir/engine/query/row_stream.h"
#include "weir/engine/query_control.h"
#include "weir/engine/status/object_warnings.h"
#include "weir/runtime/event.h"

namespace weir::engine {

class Subscription final : public RowStream {
 public:
  // The limit for changes that are not fetched yet. It is lower if half of weir.sql.memory.max is.
  static constexpr uint64_t kBacklogBytesMax = uint64_t{64} << 20;

  // `queries` holds exactly one SUBSCRIBE, which was planned with the current catalog.
  Subscription(EngineContext& context, const ObjectStore& store, Privileges& privileges, CurrentReads deployment,
               PreparedQueries queries);

  bool needs_job() const { return statement().view.empty(); }
  // Resolves when the subscription has ended.
  Task<void> run();

  const RequestPtr& request() const override { return queries_.request; }
  Task<Result<ResultChunk>> fetch(Deadline deadline) override;
  Task<void> close() override;

 private:
  // A materialized view that the query reads.
  struct Input final : streams::ViewObserver {
    Input(Subscription& subscription, const ObjectEntry& entry);
    Input(const Input&) = delete;
    Input& operator=(const Input&) = delete;
    ~Input() { observe(nullptr); }

    void observe(streams::View* next);
    void on_view_changed(const std::vector<columnar::Batch>& changes) override;
    void on_view_replaced() override { owner.has_missed_epoch_ = !owner.needs_job(); }
    void on_view_closed() override;

    Subscription& owner;
    const size_t index;
    const std::string name;
    // These identify the version of the view that is followed.
    const int64_t since_us;
    const bool is_previous_version;
    streams::View* view = nullptr;  // null while its job is being reopened
    uint64_t closed_epoch = 0;      // the last change of the previous `view`
    bool is_from_topic = false;
    bool is_outdated = false;  // the client was warned
  };

  const sql::Subscribe& statement() const { return std::get<sql::Subscribe>(queries_.statements.front().what); }
  std::unexpected<Error> ended(SqlState state, std::string_view reason, std::string_view hint) const;
  Task<Result<void>> start();
  Task<Result<void>> follow();
  Result<void> check_progress();
  // Checks that the view still runs, and attaches to it again after its job was reopened.
  Result<void> follow_view(Input& input);
  void on_job_change();
  Task<Result<void>> update_warning();

  // Adds the rows of `view` as an epoch, less the remembered ones.
  void add_snapshot(const streams::View& view);
  void add_pending(PendingEpoch epoch);
  // One slice of turning the oldest epoch into result rows.
  Task<void> compute();
  void discard_rows();
  void update_memory_usage();

  EngineContext& context_;
  const ObjectStore& store_;
  Privileges& privileges_;
  const CurrentReads deployment_;
  const PreparedQueries queries_;
  const columnar::SchemaPtr columns_;
  QueryDependencies dependencies_;
  sql::AccessPlan access_;
  runtime::WaitQueue changed_;  // before control_, whose constructor may notify it
  QueryControl control_;

  std::deque<Input> inputs_;
  std::vector<sql::ObjectPtr> sources_;
  std::unique_ptr<QueryJob> job_;
  runtime::FairSemaphore::Permit replay_;  // while job_ reads the existing rows
  uint64_t changed_epoch_ = 0;             // the last that the client gets; a new owner may repeat epoch numbers
  streams::ViewSnapshotPtr remembered_;    // the last rows of a view whose job is reopened from its topic
  std::set<std::string> warned_;           // the current warnings, without their details and numbers
  Warnings warnings_;                      // not fetched yet

  std::deque<columnar::Batch> ready_;
  std::optional<PendingEpoch> current_;  // used only by compute()
  std::deque<PendingEpoch> backlog_;
  uint64_t ready_bytes_ = 0;
  uint64_t current_bytes_ = 0;
  uint64_t backlog_bytes_ = 0;
  bool is_too_slow_ = false;
  bool has_missed_epoch_ = false;
  std::optional<Error> end_reason_;
  runtime::Semaphore fetching_{1};
  runtime::Event has_started_;  // every later change will be returned
  runtime::Event has_ended_;
};

}  // namespace weir::engine
