#include "weir/sql/pg_catalog/view_text.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/sql/parser/lexer.h"
#include "weir/sql/parser/parser.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/schema_names.h"
#include "weir/sql/user_function.h"

namespace weir::sql {

namespace {

// Empty unless the view has a column list.
std::string query_with_column_list(const Object& object) {
  const SourceText text(object.text);
  const std::optional<Statement> statement = parse_first_statement(text).value_or(std::nullopt);
  const auto* const view = statement ? std::get_if<CreateViewStatement>(&statement->what) : nullptr;
  if (view == nullptr || view->column_names.empty()) return {};
  return fmt::format(" SELECT * FROM ({}) AS {} ({}){};", text.at(view->query.at), print_name(object.name),
                     text.at({view->column_names.front().at.begin, view->column_names.back().at.end}),
                     view->emit_on_window_close ? " EMIT ON WINDOW CLOSE" : "");
}

}  // namespace

std::string definition_text(const Object& object) {
  const bool is_view = object.kind == ObjectKind::kView || object.kind == ObjectKind::kMaterializedView;
  size_t begin = 0;
  if (is_view) {
    if (std::string renamed = query_with_column_list(object); !renamed.empty()) return renamed;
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
  const std::string_view schema = index.schema->name;
  return fmt::format("CREATE {}INDEX {} ON {}.{} USING btree ({})", index.constraint != 0 ? "UNIQUE " : "",
                     print_name(index.name), print_name(schema),
                     print_name(name_without_schema(schema == kPublicSchema ? "" : schema, index.object->name)), key_text(index));
}

std::string function_body_text(const Object& function) {
  return first_token(function.text).is_word("create") ? function.function->body_text : function.text;
}

std::string function_parameters_text(const Object& function) {
  std::string text;
  for (size_t i = 0; i < function.function->parameters.size(); ++i) {
    const std::string& name = function.function->parameter_names[i];
    text += fmt::format("{}{}{}", i == 0 ? "" : ", ", name.empty() ? "" : print_name(name) + " ",
                        name_of(function.function->parameters[i]));
  }
  return text;
}

std::string function_definition_text(const Object& function) {
  const std::vector<Token> tokens = tokens_of(function.text);
  const auto word = std::ranges::find_if(tokens, [](const Token& token) { return token.is_word("function"); });
  return word == tokens.end() ? function.text : fmt::format("CREATE OR REPLACE {}\n", function.text.substr(word->at.begin));
}

}  // namespace weir::sql
