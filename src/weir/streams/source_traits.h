// What the parser, the binder and the engine know about each source connector.
//
// Invariants: connect/source_factory.cc has the same connectors in the same order, or it does not compile.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/alternatives.h"

namespace weir::streams {

struct SourceTraits {
  std::string_view connector;
  // It describes tables, each with its own topic, and receives all options. Otherwise it writes one topic, which an ordinary
  // source reads with the columns of the statement and the options that are not in `options`.
  bool has_tables = false;
  bool uses_local_files = false;  // it stays on the node that created it
  bool reads_lines = false;       // the option "format" must be text, json or csv, and the connector receives it too
  std::initializer_list<std::string_view> options = {};
  std::initializer_list<std::string_view> required_options = {};
  std::string_view skipped_records_hint = {};  // for the warning of a view that has skipped its records
};

inline constexpr SourceTraits kSourceTraits[] = {
    {.connector = "postgres",
     .has_tables = true,
     .skipped_records_hint =
         "to read a PostgreSQL value that Weir's type cannot hold, list its column in the source's option text_columns"},
    {.connector = "mysql",
     .has_tables = true,
     .skipped_records_hint =
         "to read a MySQL value that Weir's type cannot hold, list its column in the source's option text_columns"},
    {.connector = "file",
     .uses_local_files = true,
     .reads_lines = true,
     .options = {"path", "start", "rotated_path", "multiline", "multiline_start", "multiline_timeout", "invalid_utf8"},
     .required_options = {"path"}},
};

// Null if there is no such connector.
inline const SourceTraits* find_source_traits(std::string_view connector) {
  for (const SourceTraits& traits : kSourceTraits) {
    if (traits.connector == connector) return &traits;
  }
  return nullptr;
}

// Names the connectors in a message: all of them, or those that have `trait`.
inline std::string source_connectors_text(bool SourceTraits::* trait = nullptr) {
  std::vector<std::string_view> names;
  for (const SourceTraits& traits : kSourceTraits) {
    if (trait == nullptr || traits.*trait) names.push_back(traits.connector);
  }
  return alternatives_text(names);
}

}  // namespace weir::streams
