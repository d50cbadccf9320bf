// The rows of weir.views, weir.watermarks, weir.gaps, weir.connectors and weir.jobs. Performs no I/O.
//
// None has the text of an error, which may quote records or name objects that the reader may not see.
#pragma once

#include <vector>

#include "weir/engine/job_summary.h"
#include "weir/engine/system/sample.h"
#include "weir/streams/job/dataflow_status.h"

namespace weir::engine {

struct ObjectStatus;  // engine.h

// With `is_restarting`, the row of an object that is starting is provisional: it may soon be in its former state again.
Sample sample_views(const std::vector<ObjectStatus>& objects, bool is_restarting, bool has_watermarks);
SampledRow watermark_row(std::string_view object, const streams::SourceTime& time);
Sample sample_watermarks(const std::vector<ObjectStatus>& objects, bool is_restarting);
Sample sample_gaps(const std::vector<ObjectStatus>& objects, bool is_restarting);
Sample sample_connectors(const std::vector<ObjectStatus>& objects, bool is_restarting);

Sample sample_jobs(const JobSummaries& summaries);

}  // namespace weir::engine
