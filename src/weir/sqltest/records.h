// Turns the given rows of a test into records. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/sqltest/yaml_tree.h"
#include "weir/streams/plan.h"

namespace weir::sqltest {

struct GivenRecord {
  std::string place;
  std::string topic;
  std::optional<std::string> key = {};
  std::optional<std::string> value = {};
  std::optional<int32_t> partition = {};
  std::vector<std::pair<std::string, std::optional<std::string>>> headers = {};
  std::optional<int64_t> time_ms = {};  // its timestamp; by default its event time
  std::string insert = {};              // if set, this statement writes the record, so that defaults and constraints apply
};

// `item` is a mapping of columns and metadata, or a string with the record's value.
Result<GivenRecord> bind_record(const Yaml& item, const streams::SourceDefinition& source);

// The likely mistakes in one list of records: renamed fields, and times that the clock cannot reach. Each begins with a place.
std::vector<std::string> record_warnings(const std::vector<GivenRecord>& records, const streams::SourceDefinition& source);

Result<int64_t> count_of(const Yaml& node, int64_t max);

}  // namespace weir::sqltest
