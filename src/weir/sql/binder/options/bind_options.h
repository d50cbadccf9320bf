// Binds the WITH options of statements. Each group of options has one source file.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/catalog.h"
#include "weir/sql/dashboard.h"
#include "weir/sql/endpoint.h"
#include "weir/sql/parser/source_text.h"
#include "weir/sql/parser/syntax.h"
#include "weir/streams/connector_options.h"
#include "weir/streams/plan.h"

namespace weir::sql {

// --- connector_options.cc ---
// Binds the WITH options of a source or a sink that has a connector. The connector itself validates their names and values.

// Fails if the value is a literal secret: the name contains "password", "secret" or "token" and the value is not a reference
// such as ${env:NAME}, or the value is a URL with a password. The error does not quote the statement, so call this first.
Result<void> reject_literal_secret(const Option& option);

// `options` includes `connector`. Rejects literal secrets and repeated names.
Result<streams::ConnectorOptions> bind_connector_options(const SourceText& text, const std::vector<Option>& options);

// --- endpoint_options.cc ---
// The WITH options of an endpoint.
//
// Errors: kInvalidArgument, positioned at the invalid option.

// The parameters of `endpoint` and its kind of statement must be set.
Result<void> bind_endpoint_options(const SourceText& text, const std::vector<Option>& options, Endpoint& endpoint);

// --- error_options.cc ---
// The WITH options of sources and tables that say what happens to a record that cannot be read, or is late.
//
// Errors: kInvalidArgument, positioned at the invalid option.

inline constexpr std::string_view kErrorOptions[] = {"on_error", "dead_letter_topic", "skip_offsets", "late_topic"};

bool is_error_option(const Option& option);

// Sets `source.on_error` and the topics for dead letters and late records, and ignores other options. The name and topic of
// `source` must be set.
Result<void> bind_error_options(const SourceText& text, const std::vector<Option>& options, streams::SourceDefinition& source,
                                Object& object);

// Fails if a late record could return to its topic once `object` is in the catalog. A cycle of dead-letter topics alone is
// accepted, as in version 0.3.
Result<void> check_late_cycle(const SourceText& text, Span at, const Object& object, const Catalog& catalog);

// --- idle_timeout.cc ---
// The option idle_timeout of sources and tables, and its default for the objects that read them.

inline constexpr std::string_view kIdleTimeoutOption = "idle_timeout";

// Sets `source.idle_timeout_us`, and ignores other options.
Result<void> bind_idle_timeout(const SourceText& text, const std::vector<Option>& options, streams::SourceDefinition& source);
// For a view or a sink that is planned against `catalog`.
streams::IdleDefault idle_default_of(const Catalog& catalog);

// --- key_options.cc ---
// The options of a table that concern its primary key: on_conflict and partition_by.

inline constexpr std::string_view kOnConflictOption = "on_conflict";
inline constexpr std::string_view kPartitionByOption = "partition_by";

// Sets the fields of these options.
Result<void> bind_key_options(const SourceText& text, const CreateTableStatement& statement, TableConstraints& constraints);

// The number of leading key columns that partition_by names. 0 if the option is absent or invalid.
size_t partition_by_count(const CreateTableStatement& statement);

// --- panel_options.cc ---
// The WITH options of a dashboard and of its panels. web/src/dashboards/model.ts has the same list.
//
// Errors: kInvalidArgument, positioned at the invalid option.

// The trimmed items of a list with commas.
std::vector<std::string_view> panel_list_items(std::string_view text);

// `kind` is that of a panel, or "dashboard". `columns` are those of the panel's query, which some options name.
Result<Dashboard::Options> bind_panel_options(const SourceText& text, std::string_view kind, const std::vector<Option>& options,
                                              const std::vector<std::string>& columns);

// --- start_time.cc ---
// Parses the time at which reading starts, for the option `start` and for RESUME FROM TIMESTAMP.

// Returns milliseconds since 1970, rounded up. The message of an error is a hint.
Result<int64_t> parse_start_time(std::string_view value);

}  // namespace weir::sql
