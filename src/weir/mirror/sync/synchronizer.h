// Keeps the topics, offsets, schemas and ACLs of one mirror up to date, advances its phases, and executes its commands.
// - synchronizer.cc: the rounds, the status and the commands.
// - synchronizer_promotion.cc: the phases, and the command promote.
//
// Owner: MirrorCoordinator, with the requests in progress.
//
// Invariants:
// - Commands and rounds of synchronization exclude each other, so no older offsets overwrite those of a promotion.
// - Phases advance without the source, and from the metadata alone, so the next coordinator completes a promotion.
// - The record of a recovery has the forks of a topic before that becomes writable.
#pragma once

#include "weir/admin/mirror_messages.h"
#include "weir/mirror/sync/destination.h"
#include "weir/mirror/sync/group_copier.h"
#include "weir/mirror/sync/schema_copier.h"
#include "weir/mirror/sync/sql_state.h"
#include "weir/protocol/weir/recovery_state.h"
#include "weir/runtime/semaphore.h"

namespace weir::mirror {

class Synchronizer {
 public:
  Synchronizer(const Destination& destination, SourceFactory& sources, MirrorDefinition mirror);

  // The background tasks. They end after request_stop().
  static Task<void> run_rounds(std::shared_ptr<Synchronizer> self);
  static Task<void> run_phases(std::shared_ptr<Synchronizer> self);
  static Task<void> run_schemas(std::shared_ptr<Synchronizer> self);
  void request_stop() { stop_.request_stop(); }
  void on_state_changed() { state_changed_.set(); }

  Task<Result<admin::MirrorStatus>> status(runtime::StopToken stop);
  // Any command except create.
  Task<Result<void>> execute(std::string action, admin::MirrorArguments arguments, bool validate_only, runtime::StopToken stop);
  // Starts a round, and waits for it for a limited time.
  Task<void> synchronize_now(runtime::StopToken stop);

  const std::string& name() const { return name_; }
  bool has_error() const;

 private:
  runtime::Executor& executor() const { return destination_.env.executor; }
  metadata::ImageRef image() const { return destination_.service.image(); }
  Result<MirrorDefinition> definition() const;
  bool has_attached_topics() const;

  Task<Result<void>> round(const MirrorDefinition& mirror, runtime::StopToken stop);
  Task<Result<void>> sync_topics(const MirrorDefinition& mirror, bool applies, runtime::StopToken stop);
  Task<Result<std::set<std::string>>> find_deleted_topics(const std::vector<SourceTopic>& listed, runtime::StopToken stop);
  Task<Result<void>> sync_recoveries(const MirrorDefinition& mirror, runtime::StopToken stop);
  Task<Result<void>> sync_acls(const MirrorDefinition& mirror, runtime::StopToken stop);
  Task<Result<void>> sync_offsets(const MirrorDefinition& mirror, const std::vector<admin::MirrorTopicStatus>& topics,
                                  bool is_final, runtime::StopToken stop);
  Task<void> close_source();
  Task<Result<std::vector<std::string>>> lower_offsets(PartitionOffsets limits, bool is_failback, runtime::StopToken stop);
  Task<Result<void>> advance_phases(const MirrorDefinition& mirror, metadata::ImageRef seen, runtime::StopToken stop);
  Task<Result<void>> prepare_phases(const std::vector<admin::MirrorTopicStatus>& topics,
                                    const std::map<std::string, MirrorPhase>& due, runtime::StopToken stop);
  Task<Result<void>> store_promotion(Recovery recovery, const MirrorDefinition& mirror, runtime::StopToken stop);
  void warn_about_phases(std::string text);
  SyncFindings stored_findings(std::string_view part) const;
  // Stores what has changed, for a coordinator that cannot reach the source.
  Task<Result<void>> save_findings(runtime::StopToken stop);
  Result<void> check_schemas(const NameFilter& filter);

  Task<Result<void>> promote(MirrorDefinition mirror, admin::MirrorArguments arguments, bool validate_only,
                             runtime::StopToken stop);
  Task<Result<std::vector<admin::MirrorTopicStatus>>> check_caught_up(const MirrorDefinition& mirror, const NameFilter& filter,
                                                                      runtime::StopToken stop);
  Task<Result<void>> prepare_promotion(const MirrorDefinition& mirror, const NameFilter& filter, bool validate_only,
                                       runtime::StopToken stop);

  const Destination& destination_;
  SourceFactory& sources_;
  const std::string name_;
  const Uuid id_;
  std::unique_ptr<Source> source_;
  SourceEnds ends_;
  std::string source_brokers_;                    // as they are stored
  std::map<std::string, MonoTime> absent_since_;  // the copied topics that the source lacks
  bool is_source_weir_ = false;
  MonoTime next_recoveries_read_{};
  Uuid promotion_id_;  // of the record that is being stored
  std::optional<MonoTime> partly_stopped_since_;
  JobLogCheck job_logs_;
  GroupCopier groups_;
  SyncFindings topic_findings_;
  SyncFindings acl_findings_;
  SyncFindings phase_findings_;
  SyncFindings schema_findings_;
  SchemaCopier schemas_;
  MonoTime promotion_began_at_{};
  std::optional<MonoTime> promotion_tried_at_;
  runtime::Semaphore save_turn_{1};
  std::map<std::string, std::string> rejected_topics_;  // by the controller, with its reason
  std::string error_;
  std::string phase_error_;
  TimestampMs synced_at_ = kNoTimestamp;
  runtime::Semaphore turn_{1};
  runtime::Event round_due_;
  runtime::Event round_ended_;
  runtime::Event state_changed_;
  runtime::StopSource round_stop_;
  runtime::StopSource stop_;
};

}  // namespace weir::mirror
