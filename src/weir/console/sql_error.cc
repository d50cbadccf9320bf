#include "weir/console/sql_error.h"

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/console/json.h"
#include "weir/http/json_response.h"
#include "weir/http/text.h"

namespace weir::console {

std::string sql_error_members(const Error& error) {
  const SqlDetail detail = error.sql_detail() != nullptr ? *error.sql_detail() : SqlDetail{};
  return fmt::format(R"(,"sqlstate":"{}","position":{},"hint":{})", code_of(sql_state_of(error)),
                     detail.position == 0 ? "null" : std::to_string(detail.position),
                     json_or_null(http::sanitize_utf8(detail.hint)));
}

http::Response sql_error(const Error& error) {
  http::Response response = http::json_error(error);
  response.body.insert(response.body.rfind('}'), sql_error_members(error));
  return response;
}

}  // namespace weir::console
