// The WITH options that describe the encoding of a topic. Sources, tables and sinks share them.
//
// Errors: kInvalidArgument, positioned at the invalid option.
#pragma once

#include <string_view>
#include <vector>

#include "weir/sql/parser/source_text.h"
#include "weir/sql/parser/syntax.h"
#include "weir/streams/record_format.h"

namespace weir::sql {

inline constexpr std::string_view kFormatOptions[] = {
    "format",          "key_format", "schema", "key_schema", "message",    "key_message",  "subject",       "key_subject",
    "delimiter",       "null",       "header", "decimal",    "date_order", "registry_url", "registry_user", "registry_password",
    "registry_ca_file"};

bool is_format_option(const Option& option);

// Binds those of `options` that are format options, and ignores the others. Returns null if keys and values are plain JSON.
// An option that has no effect with the chosen formats is an error.
Result<streams::RecordFormatPtr> bind_format_options(const SourceText& text, const std::vector<Option>& options);

}  // namespace weir::sql
