// SQL as the audit log may keep it: names stay, and what stands in quotes, where passwords and tokens are, does not.
#pragma once

#include <string>
#include <string_view>

namespace weir::sql {

// 'text', E'text' and $tag$text$tag$ become '...'; comments go, and spaces become one.
std::string masked_sql(std::string_view sql);

// Whether it makes, drops or changes objects. Rows come and go with no note, as records do.
bool defines_objects(std::string_view sql);

}  // namespace weir::sql
