#include "weir/sql/names/resolved_text.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/base/utf8.h"
#include "weir/sql/function_name.h"
#include "weir/sql/names/isolation.h"
#include "weir/sql/parser/grammar.h"
#include "weir/sql/parser/parser.h"
#include "weir/sql/pg_catalog/system_tables.h"
#include "weir/sql/schema_names.h"
#include "weir/sql/statement_options.h"
#include "weir/sql/user_function.h"

namespace weir::sql {
namespace {

// Null unless it is a CREATE statement.
const Identifier* name_of_new_object(const Statement& statement) {
  if (const auto* const table = std::get_if<CreateTableAsStatement>(&statement.what)) return &table->name;
  return created_name(statement);
}

bool names_functions(const Statement& statement) {
  const auto is_function = [](const auto& what) {
    if constexpr (requires { what.kind; }) return what.kind == "function";
    return false;
  };
  return std::visit(is_function, statement.what);
}

// Follows the statements of one text, each of which sees the names that the earlier ones have created and dropped. A schema is
// empty for public.
class NameResolver {
 public:
  NameResolver(const SourceText& text, const Catalog& catalog, const NameRules& rules, ResolvedText& result)
      : text_(text), catalog_(catalog), rules_(rules), result_(result) {}

  void add_schema(std::string_view schema) { exists_[schema_prefix(schema)] = true; }

  Result<void> resolve(const Statement& statement, const std::vector<NameUse>& names) {
    path_ = existing_path();
    const Identifier* const created = name_of_new_object(statement);
    std::vector<std::string> changed;
    for (const NameUse& use : names) {
      if (created != nullptr && use.name.at.begin == created->at.begin && !created->text.empty()) continue;
      const std::string schema = schema_of_use(use, names_functions(statement));
      qualify(use.name, schema, text_, result_.edits);
      if (use.role != NameUse::Role::kChanged) continue;
      WEIR_CHECK(check_change(use.name, schema));
      changed.push_back(full_name(use.name, schema));
    }
    if (created != nullptr && !created->text.empty()) WEIR_CHECK(create(statement, *created, changed));
    if (const auto* const function = std::get_if<CreateFunctionStatement>(&statement.what)) resolve_body(*function);
    if (!rules_.has_append_only_default) allow_updates(statement);
    follow(statement, changed);
    return {};
  }

 private:
  bool exists(const std::string& name) const {
    const auto changed = exists_.find(name);
    return changed != exists_.end() ? changed->second : catalog_.all().contains(name);
  }
  bool has_function(const std::string& name) const { return functions_.contains(name) || !overloads_of(catalog_, name).empty(); }
  bool has_schema(std::string_view schema) const { return exists(schema_prefix(schema)); }

  std::vector<std::string> existing_path() const {
    std::vector<std::string> schemas;
    for (const std::string& listed : rules_.path) {
      const std::string schema = has_schema(listed) ? listed : ascii_lower(listed);  // the setting has lost its quotes
      if (schema == kPublicSchema || has_schema(schema)) schemas.push_back(schema == kPublicSchema ? "" : schema);
    }
    return schemas;
  }

  // The schema that a name states, also if it is quoted as a whole. Nullopt if the path applies.
  std::optional<std::string> stated_schema(const Identifier& name) const {
    if (!name.schema().empty()) return std::string(name.schema());
    const std::string prefix = name.text.substr(0, name.text.find('.'));
    if (prefix != name.text && has_schema(prefix)) return prefix;
    return name.is_qualified ? std::optional<std::string>("") : std::nullopt;
  }
  std::string full_name(const Identifier& name, const std::string& schema) const {
    return stated_schema(name) ? name.text : name_in_schema(schema, name.text);
  }
  std::string first_schema() const { return path_.empty() ? "" : path_.front(); }

  std::string schema_of_use(const NameUse& use, bool is_function) const {
    if (const std::optional<std::string> stated = stated_schema(use.name)) return *stated;
    const bool is_changed = use.role == NameUse::Role::kChanged;
    if (use.role == NameUse::Role::kRead && system_table(use.name.text) != nullptr) return "";
    const bool is_call = use.role == NameUse::Role::kCalled || (is_changed && is_function);
    std::vector<std::string> searched = path_;
    if (!is_changed) searched.emplace_back();
    for (const std::string& schema : searched) {
      if (!is_call && exists(name_in_schema(schema, use.name.text))) return schema;
    }
    for (const std::string& schema : searched) {
      if (has_function(name_in_schema(schema, without_parameter_types(use.name.text)))) return schema;
    }
    return is_changed ? first_schema() : "";
  }

  void qualify(const Identifier& name, const std::string& schema, const SourceText& text, TextEdits& edits) const {
    if (schema.empty() || stated_schema(name)) return;
    // FROM"a" has no space before the name.
    const bool needs_space =
        name.is_quoted && name.at.begin > 0 && !std::string_view(" \t\r\n(,").contains(text.all()[name.at.begin - 1]);
    edits.insert(name.at.begin, fmt::format("{}{}.", needs_space ? " " : "", print_name(schema)));
  }

  Result<void> check_change(const Identifier& name, const std::string& schema) {
    if (path_.empty() && !rules_.path.empty() && !stated_schema(name))
      result_.warning = "no schema of search_path exists, so the statement applies to the schema public";
    if (!rules_.load || rules_.load->is_live || schema == rules_.load->schema) return {};
    return isolation_error(text_, name.at, rules_.load->schema, fmt::format("change \"{}\", which is outside it", name.text));
  }

  // A source with a connector is the qualifier of its tables, so it is always in public.
  Result<void> check_connector(const Identifier& name) const {
    if (has_schema(name.text))
      return text_.error_at(name.at, SqlState::kDuplicateSchema, fmt::format("schema \"{}\" already exists", name.text),
                            "choose another name for the source");
    const bool may_be_public = name.is_qualified || rules_.load || path_.empty() || std::ranges::contains(path_, "");
    if (name.schema().empty() && may_be_public) return {};
    return text_.error_at(name.at, SqlState::kFeatureNotSupported, "a source with a connector must be in the schema public",
                          fmt::format("name it public.{}", print_name(name.bare())));
  }

  // `changed` has the relation of an index.
  Result<void> create(const Statement& statement, const Identifier& name, const std::vector<std::string>& changed) {
    if (const auto* const connector = std::get_if<CreateConnectorStatement>(&statement.what)) {
      if (connector->parent.empty()) WEIR_CHECK(check_connector(name));
      return {};
    }
    std::string schema = stated_schema(name).value_or(first_schema());
    if (std::holds_alternative<CreateIndexStatement>(statement.what) && !changed.empty()) {
      const std::string of_relation = stated_schema({changed.front(), {}}).value_or("");
      if (stated_schema(name) && schema != of_relation)
        return text_.error_at(name.at, SqlState::kInvalidSchemaName, "an index must be in the schema of its relation");
      schema = of_relation;
    }
    if (!schema.empty() && !has_schema(schema))
      return text_.error_at(name.at, SqlState::kInvalidSchemaName, fmt::format("schema \"{}\" does not exist", schema),
                            "create it with CREATE SCHEMA");
    qualify(name, schema, text_, result_.edits);
    if (statement.is_explain) return {};
    const std::string full = full_name(name, schema);
    if (std::holds_alternative<CreateFunctionStatement>(statement.what)) functions_.emplace(without_parameter_types(full));
    exists_[full] = true;
    return check_change(name, schema);
  }

  void resolve_body(const CreateFunctionStatement& function) {
    std::vector<NameUse> calls;
    SourceText body(function.body.text);
    body.set_names(&calls);
    if (!parse_function_body(body, function.is_quoted_body)) return;
    TextEdits edits;
    for (const NameUse& call : calls) qualify(call.name, schema_of_use(call, false), body, edits);
    const std::string resolved = edits.apply(body.all());
    if (resolved != body.all())
      result_.edits.replace(function.body.at, function.is_quoted_body ? print_string(resolved) : resolved);
  }

  // Adds append_only = false to a table that can have it.
  void allow_updates(const Statement& statement) {
    const auto* const table = std::get_if<CreateTableStatement>(&statement.what);
    const auto* const filled = std::get_if<CreateTableAsStatement>(&statement.what);
    if (filled == nullptr && (table == nullptr || !table->key.empty())) return;
    const std::vector<Option>& options = table != nullptr ? table->options : filled->options;
    const Option* const format = find_option(options, "format");
    if (find_option(options, "append_only") != nullptr || (format != nullptr && format->value.text != "json")) return;
    if (!options.empty()) {
      result_.edits.insert(options.back().value.at.end, ", append_only = false");
    } else if (table != nullptr) {
      result_.edits.insert(statement.at.end, " WITH (append_only = false)");
    } else {
      const uint32_t begin = filled->name.at.end;
      const std::vector<Token> tokens = tokens_of(text_.all().substr(begin, statement.at.end - begin));
      const auto as = std::ranges::find_if(tokens, [](const Token& token) { return token.is_word("as"); });
      result_.edits.insert(begin + as->at.begin, " WITH (append_only = false) ");
    }
  }

  void follow(const Statement& statement, const std::vector<std::string>& changed) {
    if (const auto* const schema = std::get_if<CreateSchemaStatement>(&statement.what)) {
      // A schema outlives the file that has created it.
      if ((rules_.is_unit || rules_.load) && !schema->if_not_exists)
        result_.edits.insert(schema->name.at.begin, " IF NOT EXISTS ");
      add_schema(schema->name.text);
    } else if (const auto* const drop = std::get_if<DropStatement>(&statement.what)) {
      for (const std::string& name : changed) exists_[name] = false;
      for (size_t i = 0; drop->kind == "schema" && i < drop->names.size(); ++i) {
        exists_[schema_prefix(drop->names[i].text)] = false;
        for (const ObjectPtr& object : catalog_.objects_in(drop->names[i].text)) exists_[object->name] = false;
      }
    } else if (const auto* const rename = std::get_if<RenameStatement>(&statement.what); rename != nullptr && !changed.empty()) {
      const std::string from = stated_schema({changed.front(), {}}).value_or("");
      const std::string& to = rename->new_name.text;
      exists_[changed.front()] = false;
      exists_[rename->sets_schema ? name_in_schema(to == kPublicSchema ? "" : to, name_without_schema(from, changed.front()))
                                  : name_in_schema(from, to)] = true;
    }
  }

  const SourceText& text_;
  const Catalog& catalog_;
  const NameRules& rules_;
  ResolvedText& result_;
  std::vector<std::string> path_;       // for the current statement
  std::map<std::string, bool> exists_;  // the names that the text has created or dropped
  std::set<std::string> functions_;     // that it has created, without their parameter types
};

}  // namespace

Error ResolvedText::in_original(std::string_view original, const Error& error) const {
  if (error.sql_detail() == nullptr || error.sql_detail()->position == 0 || text == original) return error;
  SqlDetail detail = *error.sql_detail();
  size_t offset = 0;
  for (uint32_t seen = 0; offset < text.size(); ++offset) {
    if (!is_utf8_continuation(text[offset]) && ++seen == detail.position) break;
  }
  const std::string_view before = original.substr(0, edits.original_offset(offset));
  detail.position = 1 + static_cast<uint32_t>(std::ranges::count_if(before, std::not_fn(is_utf8_continuation)));
  return error.with(std::move(detail));
}

Result<ResolvedText> resolve_names(std::string_view text, const Catalog& catalog, const NameRules& rules, bool creates_schema) {
  std::vector<columnar::Type> parameters;
  std::vector<NameUse> names;
  SourceText source(text, &parameters);
  source.set_names(&names);
  TokenStream in(source);
  const uint32_t begin = in.peek().at.begin;
  ResolvedText result;
  NameResolver resolver(source, catalog, rules, result);
  const bool lacks_schema = rules.load && !catalog.has_schema(rules.load->schema);
  if (lacks_schema && !creates_schema)
    return fail(SqlState::kInvalidSchemaName, fmt::format("schema \"{}\" does not exist", rules.load->schema));
  if (lacks_schema) resolver.add_schema(rules.load->schema);
  std::vector<IsolatedStatement> isolated;
  for (auto next = parse_statement(in); next && *next; next = parse_statement(in)) {
    WEIR_CHECK(resolver.resolve(**next, names));
    if (rules.load && !rules.load->is_live) isolated.push_back({std::move(**next), names});
    names.clear();
  }
  if (!isolated.empty()) WEIR_CHECK(isolate(source, isolated, catalog, rules.load->schema, result.edits));
  // An empty file needs no schema.
  if (lacks_schema && first_token(text).kind != TokenKind::kEnd)
    result.edits.insert_before(begin, fmt::format("CREATE SCHEMA {}; ", print_name(rules.load->schema)));
  result.text = result.edits.apply(text);
  return result;
}

}  // namespace weir::sql
