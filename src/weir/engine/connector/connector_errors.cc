#include "weir/engine/connector/connector_errors.h"

#include "weir/sql/parser/source_text.h"

namespace weir::engine {

Error positioned_option_error(const Error& error, std::string_view sql) {
  const SqlDetail* const detail = error.sql_detail();
  if (detail == nullptr || detail->position == 0 || error.sql_state() != SqlState::kInvalidParameterValue) return error;
  return sql::SourceText(sql).error_at({detail->position - 1, detail->position}, error).error();
}

}  // namespace weir::engine
