// WITH (...) of statements that write to a topic: where, and what it is to be when it must be made.
#pragma once

#include <string>
#include <vector>

#include "weir/sql/parser/source_text.h"
#include "weir/sql/parser/syntax.h"

namespace weir::sql {

struct TopicOptions {
  std::string topic;     // the object's name unless another is given
  bool is_text = false;  // format = 'text'
  Span format_at = {};
  int32_t partitions = -1;  // as the brokers say
  bool is_transactional = false;
};

// Of a sink: format may be text, besides json, and transactional is an option.
Result<TopicOptions> bind_topic_options(const SourceText& text, const Identifier& name, const std::vector<Option>& options,
                                        bool is_sink);

}  // namespace weir::sql
