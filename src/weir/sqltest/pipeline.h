// The SQL files under test, with topics in place of all other systems, and the objects that they define. Pure.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "weir/sql/catalog.h"
#include "weir/sqltest/yaml_tree.h"

namespace weir::sqltest {

struct SqlFile {
  std::string path;
  std::string text;
};

// A relation or a sink whose rows can be expected.
struct Output {
  columnar::Schema schema;
  std::string query;
  std::string setup = {};  // a statement that precedes the query
  bool is_materialized = false;
};

struct TestedAlert {
  columnar::Schema schema;
  int64_t watermark_delay_us = 0;  // the longest among its sources
};

struct Pipeline {
  std::vector<SqlFile> files;        // each statement is on its original line
  std::vector<std::string> not_run;  // one sentence for each substitution
  sql::Catalog catalog;
  std::map<std::string, streams::SourceDefinition> sources;  // and tables
  std::map<std::string, Output> outputs;
  std::map<std::string, TestedAlert> alerts;
  std::set<std::string> created_topics;  // by its own statements
};

// `columns` maps the names of relations to the column lists that a database or a schema registry would provide.
// Errors: kInvalidArgument, with the file and the line.
Result<Pipeline> make_pipeline(const std::vector<SqlFile>& files, const Yaml& columns);

}  // namespace weir::sqltest
