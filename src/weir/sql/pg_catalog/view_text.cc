#include "weir/sql/pg_catalog/view_text.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/sql/parser/lexer.h"
#include "weir/sql/parser/print.h"

namespace weir::sql {

std::string definition_text(const Object& object) {
  const bool is_view = object.kind == ObjectKind::kView || object.kind == ObjectKind::kMaterializedView;
  size_t begin = 0;
  if (is_view) {
    const std::vector<Token> tokens = tokens_of(object.text);
    // The first AS precedes the query, because AS must be quoted when it is used as a name.
    const auto as = std::ranges::find_if(tokens, [](const Token& token) { return token.is_word("as"); });
    if (as != tokens.end()) begin = (as + 1)->at.begin;
  }
  return " " + object.text.substr(begin) + ";";
}

std::string key_text(const RelationEntry& index) {
  std::string text;
  for (const Attribute& attribute : index.attributes()) text += (text.empty() ? "" : ", ") + print_name(attribute.name);
  return text;
}

std::string index_text(const RelationEntry& index) {
  return fmt::format("CREATE {}INDEX {} ON public.{} USING btree ({})", index.constraint != 0 ? "UNIQUE " : "",
                     print_name(index.name), print_name(index.object->name), key_text(index));
}

}  // namespace weir::sql
