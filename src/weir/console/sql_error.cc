#include "weir/console/sql_error.h"

#include "weir/base/sql_state.h"
#include "weir/console/json.h"
#include "weir/http/json_response.h"
#include "weir/http/text.h"

namespace weir::console {

void add_sql_error_fields(codec::JsonWriter& json, const Error& error) {
  const SqlDetail detail = error.sql_detail() != nullptr ? *error.sql_detail() : SqlDetail{};
  json.field("sqlstate", code_of(sql_state_of(error)));
  json.field("position", detail.position == 0 ? std::nullopt : std::optional(detail.position));
  json.field("hint", null_if_empty(http::sanitize_utf8(detail.hint)));
}

http::Response sql_error(const Error& error) {
  http::Response response = http::json_error(error);
  codec::JsonWriter json;
  add_sql_error_fields(json.begin_object(), error);
  append_fields(response.body, json.end_object().take());
  return response;
}

}  // namespace weir::console
