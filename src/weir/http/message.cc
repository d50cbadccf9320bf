#include "weir/http/message.h"

#include <algorithm>

#include "weir/base/assert.h"
#include "weir/base/text.h"

namespace weir::http {

const std::string* find_field(const std::vector<Field>& fields, std::string_view name) {
  const auto found = std::ranges::find_if(fields, [&](const Field& field) { return equals_ignore_case(field.name, name); });
  return found == fields.end() ? nullptr : &found->value;
}

const std::string* Request::parameter(std::string_view name) const {
  const auto found = std::ranges::find(parameters, name, &Field::name);
  return found == parameters.end() ? nullptr : &found->value;
}

const std::string& Request::path_value(std::string_view name) const {
  const auto found = std::ranges::find(path_values, name, &Field::name);
  WEIR_ASSERT(found != path_values.end(), name);
  return found->value;
}

runtime::Task<Result<std::string>> next_piece(Request& request) {
  if (request.reader != nullptr) co_return co_await request.reader->next();
  co_return std::exchange(request.body, {});
}

}  // namespace weir::http
