// Binds CREATE ENDPOINT: its parameters, its statement, and the rows that its result depends on.
#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/columnar/expression/clock_literal.h"
#include "weir/columnar/expression/generic_planning.h"
#include "weir/columnar/expression/parameter.h"
#include "weir/sql/binder/expression/function_scope.h"
#include "weir/sql/binder/options/bind_options.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/dashboard.h"
#include "weir/sql/optimizer/deferred_errors.h"
#include "weir/sql/parser/parser.h"
#include "weir/sql/planner/access_plan.h"
#include "weir/sql/planner/planning_budget.h"
#include "weir/sql/planner/query_planner.h"
#include "weir/sql/replayed_source.h"
#include "weir/sql/system_views.h"

namespace weir::sql {
namespace {

Result<Endpoint::Parameter> bind_endpoint_parameter(const SourceText& text, const ParameterDeclaration& declared,
                                                    bool is_insert) {
  WEIR_TRY(const columnar::Type type, bind_type(text, declared.type));
  if (type.kind == columnar::TypeKind::kUnknown || type.oid_alias != columnar::OidAlias::kNone)
    return text.error_at(declared.type.at, SqlState::kFeatureNotSupported, "a parameter cannot have this type");
  const ParameterSource source = declared.source;
  if (!is_insert && source != ParameterSource::kRequest && source != ParameterSource::kClaim)
    return text.error_at(declared.name.at, SqlState::kFeatureNotSupported,
                         "only an INSERT endpoint can read the headers and the body of a request");
  if (source == ParameterSource::kClaim && declared.has_default)
    return text.error_at(declared.name.at, SqlState::kInvalidObjectDefinition, "a parameter FROM CLAIM cannot have a default",
                         "a request without the claim is rejected");
  Endpoint::Parameter parameter{declared.name.text, type, source,
                                source == ParameterSource::kRequest ? declared.name.text : declared.source_name.text};
  if (declared.has_default) parameter.default_value = columnar::Value{type, {}};
  if (!declared.default_value) return parameter;
  WEIR_TRY(parameter.default_value, bind_constant(text, *declared.default_value, type));
  return parameter;
}

bool receives_token(const ParameterDeclaration& declared) {
  if (declared.source == ParameterSource::kHeader) return equals_ignore_case(declared.source_name.text, "authorization");
  if (declared.source == ParameterSource::kRequest) return declared.name.text == kTokenField;
  return declared.source == ParameterSource::kField && declared.source_name.text == kTokenField;
}

// Where the values in a part of the statement come from.
struct ValueSources {
  bool has_claim = false;
  bool has_request = false;  // anything that the caller chooses
};

ValueSources sources_in(const CreateEndpointStatement& statement, Span part) {
  ValueSources sources;
  for (const Identifier& reference : statement.references) {
    if (reference.at.begin < part.begin || reference.at.end > part.end) continue;
    const auto is_named = [&](const ParameterDeclaration& one) { return one.name.text == reference.text; };
    const bool is_claim = std::ranges::find_if(statement.parameters, is_named)->source == ParameterSource::kClaim;
    (is_claim ? sources.has_claim : sources.has_request) = true;
  }
  return sources;
}

// Splits the body at its references to parameters.
Result<void> set_endpoint_pieces(const SourceText& text, const CreateEndpointStatement& statement, Endpoint& endpoint) {
  const Span body = statement.body_at;
  std::map<uint32_t, const Identifier*> references;
  for (const Identifier& reference : statement.references) references[reference.at.begin] = &reference;
  std::set<uint32_t> limits;             // the references in LIMIT, OFFSET and FETCH
  std::vector<bool> is_in_limit{false};  // by depth of parentheses
  const std::vector<Token> tokens = tokens_of(text.at(body));
  for (const Token& token : tokens) {
    if (token.is_symbol("(")) is_in_limit.push_back(is_in_limit.back());
    if (token.is_symbol(")") && is_in_limit.size() > 1) is_in_limit.pop_back();
    if (token.is_word("limit") || token.is_word("offset") || token.is_word("fetch")) is_in_limit.back() = true;
    if (is_in_limit.back() && token.is_symbol(":")) limits.insert(body.begin + token.at.begin);
  }
  Span rest = body;
  for (const auto& [begin, reference] : references) {
    const auto parameter = std::ranges::find(endpoint.parameters, reference->text, &Endpoint::Parameter::name);
    endpoint.pieces.push_back({std::string(text.at({rest.begin, begin})),
                               static_cast<size_t>(parameter - endpoint.parameters.begin()),
                               limits.contains(begin) && columnar::is_integer(parameter->type.kind)});
    rest.begin = reference->at.end;
  }
  endpoint.last_piece = text.at(rest);
  // Without its colon, "shopper = shopper" would show every caller all rows.
  for (size_t i = 0; i < statement.parameters.size(); ++i) {
    const Identifier& name = statement.parameters[i].name;
    const bool is_named = std::ranges::any_of(tokens, [&](const Token& token) { return token.is_word(name.text); });
    if (is_named && std::ranges::count(endpoint.pieces, i, &Endpoint::Piece::parameter) == 0)
      return text.error_at(name.at, SqlState::kInvalidObjectDefinition, fmt::format("parameter \"{}\" is not used", name.text),
                           fmt::format("refer to it as :{0}; without the colon, {0} is a column", text.at(name.at)));
  }
  return {};
}

// The name of a source whose records the plan reads at each execution; otherwise empty.
std::string scanned_topic_of(const streams::PlanNode& step, const Catalog& catalog, bool is_cached = false) {
  if (step.kind == streams::PlanNode::Kind::kSource) {
    const ObjectPtr object = catalog.find(step.name);
    const LeafName name = parse_leaf_name(step.name);
    const bool is_system_table = object != nullptr && object->kind == ObjectKind::kSystemTable;
    return is_system_table || (is_cached && !name.as_of_us) ? "" : std::string(name.relation);
  }
  for (const streams::PlanPtr& input : step.inputs) {
    std::string name = scanned_topic_of(*input, catalog, step.kind == streams::PlanNode::Kind::kUpsert);
    if (!name.empty()) return name;
  }
  return "";
}

bool restricts_column(const KeyCondition& condition, size_t column) {
  using enum KeyCondition::Kind;
  const auto restricts = [&](const KeyCondition& operand) { return restricts_column(operand, column); };
  if (condition.kind == kAnd) return std::ranges::any_of(condition.operands, restricts);
  if (condition.kind == kOr) return std::ranges::all_of(condition.operands, restricts);
  return condition.kind != kConstant && condition.kind != kNotNull && condition.column.index == column;
}

// A reader without a filter needs all rows, so an index would not help it.
bool scans_relation(const AccessPlan::Reader& reader, const Object& relation, const Catalog& catalog) {
  if (reader.filters.empty() && reader.condition.is_true()) return false;
  if (relation.has_key && (relation.key.empty() || restricts_column(reader.condition, relation.key.front()))) return false;
  return std::ranges::none_of(catalog.indexes_of(relation.name), [&](const ObjectPtr& index) {
    return !index->key.empty() && restricts_column(reader.condition, index->key.front());
  });
}

void add_parameter_equalities(const KeyCondition& condition, Endpoint::Input& input) {
  if (condition.kind == KeyCondition::Kind::kAnd) {
    for (const KeyCondition& operand : condition.operands) add_parameter_equalities(operand, input);
  }
  if (condition.kind != KeyCondition::Kind::kEqual || !columnar::contains_parameter(*condition.value)) return;
  const columnar::TypeKind kind = input.schema->fields[condition.column.index].type.kind;
  if (kind != columnar::TypeKind::kJsonb && kind != columnar::TypeKind::kArray) input.equalities.push_back(condition);
}

// Plans the query for all values of its parameters, and finds its inputs. Returns a warning, or an empty string.
std::string analyze_endpoint_query(const StatementContext& context, Endpoint& endpoint) {
  const std::string sql = endpoint.text_for(std::vector<columnar::Value>(endpoint.parameters.size()));
  std::vector<columnar::Type> types = endpoint.parameter_types();
  SourceText text(sql, &types, kDashboardCheckTimeUs, context.text.user());
  text.set_budget(context.text.budget());
  columnar::GenericPlanning planning;
  planning.use_typed_parameters(types.size());
  const FunctionScope functions(context.catalog, FunctionScope::Use::kAdHoc);
  const Result<std::optional<Statement>> parsed = parse_first_statement(text);
  const auto* const select = parsed && *parsed ? std::get_if<SelectStatement>(&(*parsed)->what) : nullptr;
  const Result<Prepared> bound =
      select != nullptr ? bind_statement({text, context.catalog, (*parsed)->at}, *select) : fail(ErrorCode::kInvalidArgument);
  endpoint.is_polled = endpoint.is_polled || !bound || planning.is_rejected();
  if (!bound) return "";
  const AccessPlan plan = plan_access(std::get<SelectRows>(bound->what));
  std::string warning;
  for (const AccessPlan::Reader& reader : plan.readers) {
    const AccessPlan::Relation& relation = plan.relations[reader.relation];
    const ObjectPtr object = context.catalog.find(relation.name);
    if (object == nullptr || object->kind == ObjectKind::kSystemTable) continue;
    const bool is_table = object->kind != ObjectKind::kMaterializedView;
    add_parameter_equalities(reader.condition,
                             endpoint.inputs.emplace_back(Endpoint::Input{relation.name, relation.schema, is_table}));
    if (is_table) endpoint.relations.push_back(relation.name);
    if (warning.empty() && scans_relation(reader, *object, context.catalog))
      warning = fmt::format("each call scans all rows of \"{}\"; create an index on the column that it compares", relation.name);
  }
  return warning;
}

// Fails if the calls would, because their errors cannot be deferred. Only typed parameters keep an expression from being folded.
Result<void> check_deferred_errors(const StatementContext& context, Span at, const Endpoint& endpoint) {
  const std::string sql = endpoint.text_for(std::vector<columnar::Value>(endpoint.parameters.size()));
  std::vector<columnar::Type> types = endpoint.parameter_types();
  SourceText text(sql, &types, kDashboardCheckTimeUs, context.text.user());
  PlanningBudget budget(sql.size());
  budget.begin_statement(sql.size());
  text.set_budget(&budget);
  columnar::GenericPlanning planning;
  planning.use_typed_parameters(types.size());
  const FunctionScope functions(context.catalog, FunctionScope::Use::kAdHoc);
  const Result<std::optional<Statement>> parsed = parse_first_statement(text);
  if (!parsed || !*parsed) return {};
  const auto* const insert = std::get_if<InsertStatement>(&(*parsed)->what);
  const auto* const select =
      insert != nullptr && insert->query ? &*insert->query : std::get_if<SelectStatement>(&(*parsed)->what);
  if (select == nullptr) return {};
  const Result<QueryPlanner::AdHocQuery> planned = QueryPlanner(text, context.catalog).plan_ad_hoc(*select);
  if (planned) WEIR_CHECK(context.text.locate(at, with_deferred_errors(text, select->query.at, planned->query.plan)));
  return {};
}

Result<void> set_endpoint_columns(const SourceText& text, Span at, Endpoint& endpoint) {
  if (const auto* const rows = std::get_if<SelectRows>(&endpoint.statement->what)) {
    for (size_t i = 0; i < rows->names.size(); ++i)
      endpoint.columns.fields.push_back({rows->names[i], rows->plan->schema->fields[i].type});
  } else {
    endpoint.columns = std::get<InsertRows>(endpoint.statement->what).returned_columns;
  }
  for (size_t i = 0; i < endpoint.columns.fields.size(); ++i) {
    const std::string& name = endpoint.columns.fields[i].name;
    if (endpoint.columns.find(name) != i)
      return text.error_at(at, SqlState::kDuplicateColumn, fmt::format("column \"{}\" specified more than once", name),
                           "the columns become the keys of a JSON object; rename one with AS");
  }
  return {};
}

// A function or a cast of a claim may have one result for two callers.
bool is_bare_claim(const CreateEndpointStatement& statement, const Expr& value) {
  return value.kind == Expr::Kind::kCast && value.operands.front()->kind == Expr::Kind::kParameter &&
         sources_in(statement, value.at).has_claim;
}

// Whether a column of the key is a claim, or none depends on a parameter. `key` has positions in `row`.
bool has_key_of_caller(const CreateEndpointStatement& statement, const std::vector<ExprPtr>& row,
                       const std::vector<size_t>& key) {
  bool has_parameter = false;
  for (const size_t place : key) {
    if (place >= row.size() || row[place] == nullptr) continue;
    if (is_bare_claim(statement, *row[place])) return true;
    const ValueSources sources = sources_in(statement, row[place]->at);
    has_parameter = has_parameter || sources.has_request || sources.has_claim;
  }
  return !has_parameter;
}

// Any other item may depend on the request, through FROM or WHERE.
bool selects_claim_as_key(const CreateEndpointStatement& statement, const Select& query, const std::vector<size_t>& key) {
  for (size_t place = 0; place < query.items.size() && query.items[place].value->kind != Expr::Kind::kStar; ++place) {
    if (std::ranges::contains(key, place) && is_bare_claim(statement, *query.items[place].value)) return true;
  }
  return false;
}

// Sets Endpoint::positional_columns. Fails if a caller could replace the rows of others, unless ON CONFLICT says so.
Result<void> analyze_endpoint_insert(const SourceText& text, const CreateEndpointStatement& statement, const InsertRows& rows,
                                     Endpoint& endpoint) {
  const auto& insert = std::get<InsertStatement>(statement.body);
  const Object& table = *rows.table;
  std::vector<std::string> columns;
  columns.reserve(table.table->required.size());
  for (const Identifier& column : insert.columns) columns.push_back(column.text);
  if (columns.empty()) {
    for (size_t i = 0; i < table.table->required.size(); ++i) columns.push_back(table.plan->schema->fields[i].name);
    endpoint.positional_columns = columns;
  }
  const ValueSources used = sources_in(statement, statement.body_at);
  if (rows.on_conflict != nullptr || !used.has_claim || !used.has_request || !table.has_key) return {};
  std::vector<size_t> key;
  key.reserve(table.key.size());
  for (const size_t column : table.key)
    key.push_back(static_cast<size_t>(std::ranges::find(columns, table.plan->schema->fields[column].name) - columns.begin()));
  const auto is_safe = [&](const std::vector<ExprPtr>& row) { return has_key_of_caller(statement, row, key); };
  if (insert.query ? selects_claim_as_key(statement, insert.query->query, key) : std::ranges::all_of(insert.rows, is_safe))
    return {};
  return text.error_at(statement.body_at, SqlState::kInvalidObjectDefinition,
                       fmt::format("a caller could replace the rows of other callers in \"{}\"", table.name),
                       "make the claim a column of the primary key, or say with ON CONFLICT what happens to an existing row");
}

// Checks the body as a client's Describe would.
Result<std::shared_ptr<const Prepared>> check_endpoint_body(const StatementContext& context,
                                                            const CreateEndpointStatement& statement,
                                                            std::vector<columnar::Type> types) {
  struct Checked {
    std::vector<columnar::Type> types;  // the statement points to them
    Prepared statement = {};
  };
  const auto checked = std::make_shared<Checked>(Checked{std::move(types)});
  SourceText text(context.text.all(), &checked->types, kDashboardCheckTimeUs, context.text.user());
  text.set_budget(context.text.budget());
  FunctionScope functions(context.catalog, FunctionScope::Use::kAdHoc);
  const StatementContext inner{text, context.catalog, statement.body_at};
  WEIR_TRY(checked->statement, std::visit([&](const auto& body) { return bind_statement(inner, body); }, statement.body));
  functions.share_calls().add_names_to(checked->statement.reads);
  if (const SelectStatement* const select = query_of(statement)) {
    WEIR_TRY(const Prepared query, bind_statement(inner, *select));
    const std::string scanned = scanned_topic_of(*std::get<SelectRows>(query.what).plan, context.catalog);
    if (!scanned.empty())
      return text.error_at(select->query.at, SqlState::kFeatureNotSupported,
                           fmt::format("each call of this endpoint would scan the topic of \"{}\"", scanned),
                           "read a materialized view, or a table with a primary key");
  }
  return std::shared_ptr<const Prepared>(checked, &checked->statement);
}

}  // namespace

Result<Prepared> bind_statement(const StatementContext& context, const CreateEndpointStatement& statement) {
  const Catalog& catalog = context.catalog;
  WEIR_TRY(const bool exists, check_name_conflict(context, statement.name, ObjectKind::kEndpoint, statement.creation));
  if (exists) return Prepared{"CREATE ENDPOINT", CreateEndpoint{catalog.find(statement.name.text)}, true};
  Endpoint endpoint;
  endpoint.is_insert = std::holds_alternative<InsertStatement>(statement.body);
  for (const ParameterDeclaration& declared : statement.parameters) {
    WEIR_TRY(endpoint.parameters.emplace_back(), bind_endpoint_parameter(context.text, declared, endpoint.is_insert));
  }
  WEIR_CHECK(bind_endpoint_options(context.text, statement.options, endpoint));
  for (const ParameterDeclaration& declared : statement.parameters) {
    if (endpoint.access == Endpoint::Access::kToken && receives_token(declared))
      return context.text.error_at(declared.name.at, SqlState::kInvalidObjectDefinition,
                                   "a parameter cannot receive the caller's token", "use FROM CLAIM for the values in it");
  }
  WEIR_CHECK(set_endpoint_pieces(context.text, statement, endpoint));
  const columnar::LiteralClock clock(kDashboardCheckTimeUs);
  WEIR_TRY(endpoint.statement, check_endpoint_body(context, statement, endpoint.parameter_types()));
  WEIR_CHECK(check_deferred_errors(context, statement.body_at, endpoint));
  WEIR_CHECK(set_endpoint_columns(context.text, statement.body_at, endpoint));
  auto object = new_object(context, ObjectKind::kEndpoint, statement.name.text);
  for (const std::string& name : endpoint.statement->reads) {
    const ObjectPtr read = catalog.find(name);
    if (read == nullptr || read->kind != ObjectKind::kSystemTable || is_system_view(name)) object->reads.push_back(name);
  }
  std::string warning;
  if (const auto* const insert = std::get_if<InsertRows>(&endpoint.statement->what)) {
    if (std::ranges::count(object->reads, insert->table->name) == 0) object->reads.push_back(insert->table->name);
    WEIR_CHECK(analyze_endpoint_insert(context.text, statement, *insert, endpoint));
  } else {
    Dashboard::Query query{.id = "", .kind = "", .sql = std::string(context.text.at(statement.body_at))};
    note_query_inputs(catalog, endpoint.statement->reads, query);
    endpoint.relations = std::move(query.views);
    endpoint.is_polled = query.reads_clock;
    warning = analyze_endpoint_query(context, endpoint);
  }
  object->endpoint = std::make_shared<const Endpoint>(std::move(endpoint));
  return Prepared{.tag = "CREATE ENDPOINT", .what = CreateEndpoint{std::move(object)}, .warning = std::move(warning)};
}

}  // namespace weir::sql
