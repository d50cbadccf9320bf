#include "weir/metadata/controller/activation.h"

#include <utility>
#include <vector>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/metadata/controller/brokers.h"
#include "weir/metadata/controller/features.h"
#include "weir/metadata/controller/request_decisions.h"
#include "weir/metadata/delta.h"
#include "weir/metadata/metadata_version.h"
#include "weir/metadata/records.h"
#include "weir/raft/bootstrap.h"

namespace weir::metadata {
namespace {

// A controller that failed inside a transaction cannot complete it. This runs before there is a pending image.
Task<Result<void>> abort_open_transaction(const ActivationContext& activation) {
  const std::vector<MetadataRecord> records{
      protocol::AbortTransactionRecord{.reason = "the controller stopped before the transaction ended"}};
  WEIR_CO_TRY(std::vector<Bytes> values, encode_records(records, kMetadataVersion));
  WEIR_CO_CHECK(co_await activation.quorum.append(std::move(values)));
  WEIR_ASSERT(!activation.images.in_transaction());
  co_return Result<void>();
}

// Appends the first records of a cluster.
Task<Result<void>> bootstrap_cluster(const ActivationContext& activation, WriteQueue& writes) {
  const bool has_snapshot = activation.quorum.describe().has_initial_snapshot;
  WEIR_CO_TRY(const std::string path, co_await raft::find_bootstrap_file(activation.disk, activation.log_dir, has_snapshot));
  WEIR_CO_TRY(const raft::LoadedSnapshot snapshot, co_await raft::load_snapshot_file(activation.disk, path));
  std::vector<MetadataRecord> records;
  const Result<void> read = raft::visit_snapshot(snapshot, [&](const std::vector<ByteView>& values) -> Result<void> {
    for (const ByteView value : values) {
      WEIR_TRY(MetadataRecord record, decode_record(value));
      records.push_back(std::move(record));
    }
    return {};
  });
  if (!read) co_return fail(read.error().within(path));
  // Reject unsupported features before they are written to the log.
  MetadataDelta trial(writes.pending());
  for (const MetadataRecord& record : records) WEIR_CO_CHECK(trial.apply(record, activation.quorum.next_offset()));
  if (trial.after().feature_level("metadata.version") == 0) {
    co_return fail(ErrorCode::kMalformedFile, fmt::format("{}: metadata.version is missing", path));
  }
  WEIR_CO_CHECK(check_features(trial.after()));
  co_return co_await writes.append(std::move(records), true);
}

Task<Result<void>> register_self(const SelfRegistration& registration, WriteQueue& writes) {
  if (registration.is_current(*writes.pending())) co_return Result<void>();
  WEIR_CO_TRY(auto decision, register_controller(writes.context(), registration.request()));
  co_return co_await writes.append(std::move(decision.records), true);
}

}  // namespace

Task<Result<void>> activate_controller(ActivationContext activation, WriteQueue& writes) {
  if (activation.images.in_transaction()) WEIR_CO_CHECK(co_await abort_open_transaction(activation));
  writes.start();
  if (writes.pending()->feature_level("metadata.version") == 0) WEIR_CO_CHECK(co_await bootstrap_cluster(activation, writes));
  WEIR_CO_CHECK(check_features(*writes.pending()));
  WEIR_CO_CHECK(co_await register_self(activation.registration, writes));
  // The previous controller may have failed in the middle of unfencing a broker.
  std::vector<MetadataRecord> leaders = elect_leaderless_partitions(writes.context());
  if (leaders.empty()) co_return Result<void>();
  co_return co_await writes.append(std::move(leaders), false);
}

}  // namespace weir::metadata
