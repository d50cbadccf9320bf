// The WITH options of tables and sinks: the topic to write to, and how to create it if it does not exist.
#pragma once

#include <string>
#include <vector>

#include "weir/sql/parser/source_text.h"
#include "weir/sql/parser/syntax.h"

namespace weir::sql {

struct TopicOptions {
  std::string topic;     // defaults to the object's name
  bool is_text = false;  // format = 'text'
  Span format_at = {};
  int32_t partitions = -1;  // -1 for the broker's default
  bool is_transactional = false;
};

// Only a sink accepts format = 'text' and the option transactional. The state options of a sink are skipped.
Result<TopicOptions> bind_topic_options(const SourceText& text, const Identifier& name, const std::vector<Option>& options,
                                        bool is_sink);

}  // namespace weir::sql
