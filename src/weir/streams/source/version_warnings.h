// The warnings in a cut that concern only joins FOR SYSTEM_TIME AS OF a column. Pure.
#pragma once

#include <string>
#include <vector>

#include "weir/streams/cut.h"

namespace weir::streams {

class JobDataflows;
struct SourceDefinition;

// The warnings about the columns whose versions a dataflow reads, also through the other dataflows of its job.
std::vector<std::string> version_warnings(const Cut& cut, const SourceDefinition& source, JobDataflows& dataflows,
                                          size_t dataflow);

}  // namespace weir::streams
