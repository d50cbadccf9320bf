// The options of a table that concern its primary key: on_conflict and partition_by.
#pragma once

#include <string_view>

#include "weir/sql/catalog.h"
#include "weir/sql/parser/source_text.h"
#include "weir/sql/parser/syntax.h"

namespace weir::sql {

inline constexpr std::string_view kOnConflictOption = "on_conflict";
inline constexpr std::string_view kPartitionByOption = "partition_by";

// Sets the fields of these options. Returns whether the statement has any of them.
Result<bool> bind_key_options(const SourceText& text, const CreateTableStatement& statement, TableConstraints& constraints);

// The number of leading key columns that partition_by names. 0 if the option is absent or invalid.
size_t partition_by_count(const CreateTableStatement& statement);

}  // namespace weir::sql
