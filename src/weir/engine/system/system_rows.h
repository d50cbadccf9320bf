// The rows of the system views. Each group of views has one source file.
#pragma once

#include <string>
#include <vector>

#include "weir/admin/record_times.h"
#include "weir/alert/firing/firing_store.h"
#include "weir/engine/context.h"
#include "weir/engine/job_summary.h"
#include "weir/engine/system/sample.h"
#include "weir/streams/job/dataflow_status.h"

namespace weir::engine {

// --- cluster_samples.cc ---
// Reads the system views that show the cluster, through the Kafka protocol.

// `view` is the qualified name. A node that does not respond makes the sample incomplete. Errors: those of admin::read_topics().
runtime::Task<Result<Sample>> sample_cluster(client::Cluster* cluster, admin::RecordTimes* times, std::string view);

// Asks the cluster for the replicas of the jobs' topics. They stay unknown if it does not respond soon.
Task<void> add_replica_counts(EngineContext* context, JobSummaries* summaries);

// --- firing_rows.cc ---
// The rows of weir.firings and weir.deliveries. Performs no I/O.
//
// Readers share the rows, and sinks export them, so the secrets of webhooks are always redacted.

std::vector<SampledRow> firing_rows(const alert::FiringStore& store, const alert::FiringRecord& record);
std::vector<SampledRow> delivery_rows(const alert::FiringStore& store, const alert::FiringRecord& record);
// The key cells of a row of weir.deliveries. The first two are the key of weir.firings. `index` counts from 0.
SampledRow delivery_key(std::string_view alert, uint64_t firing, size_t index);

// --- object_samples.cc ---
// The rows of weir.views, weir.watermarks, weir.gaps, weir.connectors and weir.jobs. Performs no I/O.
//
// None has the text of an error, which may quote records or name objects that the reader may not see.

struct ObjectStatus;  // engine.h

// With `is_restarting`, the row of an object that is starting is provisional: it may soon be in its former state again.
Sample sample_views(const std::vector<ObjectStatus>& objects, bool is_restarting, bool has_watermarks);
SampledRow watermark_row(std::string_view object, const streams::SourceTime& time);
Sample sample_watermarks(const std::vector<ObjectStatus>& objects, bool is_restarting);
Sample sample_gaps(const std::vector<ObjectStatus>& objects, bool is_restarting);
Sample sample_connectors(const std::vector<ObjectStatus>& objects, bool is_restarting, bool has_failing_since);

Sample sample_jobs(const JobSummaries& summaries);

}  // namespace weir::engine
