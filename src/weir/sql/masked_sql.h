// Masks SQL for the audit log: keeps identifiers and removes string literals, which may contain passwords and tokens.
#pragma once

#include <string>
#include <string_view>

namespace weir::sql {

// Replaces 'text', E'text' and $tag$text$tag$ with '...', removes comments and collapses whitespace.
std::string masked_sql(std::string_view sql);

// Whether `sql` creates, drops or alters objects. Changes to rows are not audited, just as produced records are not.
bool is_ddl(std::string_view sql);

}  // namespace weir::sql
