#include "weir/console/topic/record_predicate.h"

#include <algorithm>
#include <utility>

#include "weir/base/utf8.h"
#include "weir/base/work_scope.h"
#include "weir/codec/json_writer.h"
#include "weir/columnar/json/json_value.h"
#include "weir/columnar/value_limit.h"
#include "weir/http/text.h"
#include "weir/sql/binder/expression/binder.h"
#include "weir/sql/planner/planning_budget.h"

namespace weir::console {
namespace {

constexpr size_t kUniformTypings = 3;  // attempts in which all fields have their first, second or third type
constexpr size_t kTypingsMax = 1000;
constexpr size_t kHeaderCombinationsMax = 100;
constexpr size_t kBoundPredicatesMax = 64;
constexpr size_t kPredicateValueBytes = 64 << 10;  // of a computed value, plus four times the size of the fields

// Binding and reading fields do not charge their work, so each such step checks for an interruption.
Result<void> check_search_interrupt() {
  if (!charge_work(WorkScope::kCheckEveryUnits)) return fail(ErrorCode::kCancelled);
  return {};
}

// The types as which a value can be read, the preferred one first.
std::vector<columnar::Type> types_of_field(FieldValue::Kind kind) {
  using enum columnar::TypeKind;
  using Kind = FieldValue::Kind;
  switch (kind) {
    case Kind::kNull:
      return {{kUnknown},
              {kNumeric},
              {kJsonb},
              {kTimestamptz},
              {kText},
              {kBigint},
              columnar::array_of(kText),
              columnar::array_of(kNumeric)};
    case Kind::kBoolean: return {{kBoolean}, {kText}, {kJsonb}};
    case Kind::kInteger: return {{kBigint}, {kNumeric}, {kInteger}, {kText}, {kJsonb}};
    case Kind::kNumber: return {{kNumeric}, {kBigint}, {kInteger}, {kText}, {kJsonb}};
    case Kind::kFloat: return {{kFloat8}, {kText}, {kJsonb}};
    case Kind::kString:
      return {{kText}, {kNumeric}, {kTimestamptz}, {kJsonb}, {kBoolean}, {kUuid}, {kTime}, {kInterval}, {kBytea}};
    case Kind::kTimeString: return {{kTimestamptz}, {kText}};
    case Kind::kTimestamp: return {{kTimestamptz}};
    case Kind::kObject: return {{kJsonb}, {kText}};
    case Kind::kArray: return {{kJsonb}, columnar::array_of(kText), columnar::array_of(kNumeric), {kText}};
  }
  WEIR_UNREACHABLE(static_cast<int>(kind));
}

// Resolves the numbered names of a predicate, and rejects what needs more than one record.
class RecordBindContext final : public sql::BindContext {
 public:
  using Expression = Result<columnar::ExpressionPtr>;

  // A field is passed as text and cast to its type, unless the text form of that type is another one.
  void add_field(FieldValue::Kind kind, columnar::Type type, bool has_typed_input) {
    const bool is_direct = has_typed_input || type.kind == columnar::TypeKind::kArray || type.kind == columnar::TypeKind::kBytea;
    const size_t index = input_.fields.size();
    input_.fields.push_back({std::to_string(index), is_direct ? type : columnar::Type{columnar::TypeKind::kText}});
    const columnar::Field& field = input_.fields.back();
    fields_[field.name] = kind == FieldValue::Kind::kNull
                              ? Expression(columnar::make_literal({type, {}}))
                              : columnar::make_cast(columnar::make_column(index, field.type, "field " + field.name), type);
  }
  const columnar::Schema& input() const { return input_; }

  Expression outer_column(const sql::Expr& name) override {
    const auto field = fields_.find(name.words.front().text);
    return name.words.size() == 1 && field != fields_.end() ? field->second : Expression(nullptr);
  }
  Expression bind_subquery(const sql::Expr& expr, sql::Binder& binder, bool /*is_condition*/) override {
    return reject(expr, binder, "subqueries");
  }
  Expression bind_window_call(const sql::Expr& expr, sql::Binder& binder) override {
    return reject(expr, binder, "window functions");
  }
  Expression bind_set_function(const sql::Expr& expr, columnar::ExpressionPtr /*array*/, sql::Binder& binder) override {
    return reject(expr, binder, "set-returning functions");
  }
  sql::PlannerRules rules() const override { return {}; }
  bool is_stored_query() const override { return false; }
  Expression catalog_call(std::string_view /*name*/, std::vector<columnar::ExpressionPtr>& /*arguments*/) override {
    return nullptr;
  }
  Expression catalog_cast(const columnar::ExpressionPtr& /*value*/, std::string_view /*type*/) override { return nullptr; }

 private:
  static Expression reject(const sql::Expr& expr, const sql::Binder& binder, const std::string& what) {
    return binder.text().error_at(expr.at, SqlState::kFeatureNotSupported, what + " are not supported in a record search",
                                  "query the topic with SQL");
  }

  columnar::Schema input_;
  std::map<std::string, Expression> fields_;
};

Result<columnar::ColumnPtr> column_of_field(const FieldValue& value, const columnar::Type& type) {
  columnar::ColumnBuilder column(type);
  if (value.kind == FieldValue::Kind::kNull) {
    column.add_null();
  } else if (type.kind == columnar::TypeKind::kArray) {
    if (!columnar::detail::add_json_array(column, value.text, {}))
      return fail(ErrorCode::kInvalidArgument, "an array is not of type " + name_of(type));
  } else if (type.kind == columnar::TypeKind::kBytea || is_utf8(value.text)) {
    column.add_text(value.text);
  } else {
    column.add_text(http::sanitize_utf8(value.text));
  }
  return column.finish();
}

// NAME if `expr` begins with _headers->>'NAME', _headers->'NAME' or _headers ? 'NAME'.
std::optional<std::string> header_selected_by(const sql::Expr& expr) {
  using enum sql::Expr::Kind;
  if (expr.kind != kInfix || expr.operands[0]->kind != kName || expr.operands[1]->kind != kString) return std::nullopt;
  const std::string& symbol = expr.words.front().text;
  const std::vector<sql::Identifier>& name = expr.operands[0]->words;
  if (name.size() != 1 || name.front().text != "_headers" || (symbol != "->>" && symbol != "->" && symbol != "?"))
    return std::nullopt;
  return expr.operands[1]->words.front().text;
}

// Never empty. Only a repeated header has several values.
std::vector<FieldValue> values_of_field(const FieldReference& field, RecordFields& record) {
  std::vector<FieldValue> values;
  if (field.header) {
    for (const FieldValue& value : record.headers(*field.header)) {
      codec::JsonWriter json;
      json.begin_object().field(*field.header, value.kind == FieldValue::Kind::kNull ? std::nullopt : std::optional(value.text));
      values.push_back({FieldValue::Kind::kObject, json.end_object().take()});
    }
  } else if (field.path.size() == 2 && field.path.front() == "_headers") {
    values = record.headers(field.path.back());
  }
  if (values.empty()) values.push_back(record.find(field.path).value_or(FieldValue()));
  return values;
}

}  // namespace

void RecordPredicate::number_fields(sql::Expr& expr, const std::optional<std::string>& header) {
  std::optional<std::string> selected = header_selected_by(expr);
  for (const sql::ExprPtr& operand : expr.operands) number_fields(*operand, std::exchange(selected, std::nullopt));
  // In a search, `user` is a field and not the current user.
  if (expr.kind == sql::Expr::Kind::kCall && expr.operands.empty() && expr.words.front().text == "user")
    expr.kind = sql::Expr::Kind::kName;
  if (expr.kind != sql::Expr::Kind::kName) return;
  std::vector<std::string> path;
  for (const sql::Identifier& word : expr.words) path.push_back(word.text);
  const auto is_same = [&](const FieldReference& field) { return field.path == path && field.header == header; };
  const auto index = std::ranges::find_if(fields_, is_same) - fields_.begin();
  if (index == std::ssize(fields_)) fields_.push_back({std::move(path), expr.at, header});
  expr.words = {{std::to_string(index), expr.at}};
}

// Tries combinations of types until one is valid. The error is that of the preferred types.
Result<RecordPredicate::Bound> RecordPredicate::bind(const Kinds& kinds, bool has_typed_input) const {
  sql::SourceText text = text_;
  sql::PlanningBudget budget(text.all().size());
  budget.begin_statement(text.all().size());
  text.set_budget(&budget);
  const columnar::ValueLimitScope limit(columnar::ValueLimit{kPredicateValueBytes, 4 * kPredicateValueBytes});
  const columnar::FoldingScope folding(0);
  const sql::Scope scope = sql::Scope::empty();
  std::optional<Error> first_error;
  for (size_t attempt = 0; attempt < kTypingsMax; ++attempt) {
    WEIR_CHECK(check_search_interrupt());
    RecordBindContext context;
    size_t combination = attempt - std::min(attempt, kUniformTypings);
    for (const FieldValue::Kind kind : kinds) {
      const std::vector<columnar::Type> types = types_of_field(kind);
      // Only strings and NULLs change their types together: the second type of a number would reject a fraction.
      const size_t uniform = kind == FieldValue::Kind::kString || kind == FieldValue::Kind::kNull ? attempt : 0;
      context.add_field(kind, types[attempt < kUniformTypings ? uniform : combination % types.size()], has_typed_input);
      combination /= types.size();
    }
    if (combination > 0) break;
    if (has_typed_input && attempt > 0) break;
    const auto bound = sql::Binder(text, scope, "WHERE", nullptr, &context).conditions(expr_);
    if (bound) {
      WEIR_TRY(columnar::ExpressionPtr all, bound->size() == 1 ? bound->front() : columnar::make_call("and", *bound));
      return Bound{std::move(all), std::make_shared<const columnar::Schema>(context.input())};
    }
    if (!first_error) first_error = bound.error();
  }
  return fail(*first_error);
}

const Result<RecordPredicate::Bound>& RecordPredicate::bound_for(const Kinds& kinds) {
  if (const auto known = bound_.find(kinds); known != bound_.end()) return known->second;
  if (bound_.size() == kBoundPredicatesMax) bound_.clear();
  return bound_.emplace(kinds, bind(kinds)).first->second;
}

Result<void> RecordPredicate::check() {
  Kinds kinds;
  for (const FieldReference& field : fields_)
    kinds.push_back(field.path == std::vector<std::string>{"_timestamp"} ? FieldValue::Kind::kTimestamp
                                                                         : FieldValue::Kind::kNull);
  if (const Result<Bound>& bound = bound_for(kinds); !bound) return fail(bound.error());
  return {};
}

sql::KeyCondition RecordPredicate::key_condition(const columnar::Schema& source) const {
  if (fields_.size() != 1 || fields_.front().path.size() != 1) return {};
  const std::string& name = fields_.front().path.front();
  if (name != "_partition" && name != "_offset" && name != "_timestamp") return {};
  const Result<Bound> bound = bind({name == "_timestamp" ? FieldValue::Kind::kTimestamp : FieldValue::Kind::kInteger}, true);
  const auto column = static_cast<size_t>(std::ranges::find(source.fields, name, &columnar::Field::name) - source.fields.begin());
  const auto column_for = [&](size_t) { return std::optional(sql::KeyColumn{column}); };
  return bound ? with_key_columns(sql::key_condition_of(bound->expression), column_for) : sql::KeyCondition();
}

Result<std::optional<bool>> RecordPredicate::evaluate(RecordFields& record) {
  std::vector<std::vector<FieldValue>> choices;
  size_t combinations = 1;
  for (const FieldReference& field : fields_) {
    WEIR_CHECK(check_search_interrupt());
    combinations *= choices.emplace_back(values_of_field(field, record)).size();
    if (combinations > kHeaderCombinationsMax)
      return fail(record_limit_error("the record", kHeaderCombinationsMax, "combinations of repeated headers"));
  }
  Result<std::optional<bool>> result = std::optional(false);
  for (size_t combination = 0; combination < combinations; ++combination) {
    WEIR_CHECK(check_search_interrupt());
    std::vector<const FieldValue*> values;
    size_t rest = combination;
    for (const std::vector<FieldValue>& choice : choices) {
      values.push_back(&choice[rest % choice.size()]);
      rest /= choice.size();
    }
    Result<std::optional<bool>> one = evaluate_with(values);
    if (one && one->value_or(false)) return one;
    if (result && (!one || !one->has_value())) result = std::move(one);
  }
  return result;
}

Result<std::optional<bool>> RecordPredicate::evaluate_with(const std::vector<const FieldValue*>& values) {
  Kinds kinds;
  size_t bytes_max = kPredicateValueBytes;
  for (const FieldValue* const value : values) {
    kinds.push_back(value->kind);
    bytes_max += 4 * value->text.size();
  }
  const Result<Bound>& bound = bound_for(kinds);
  if (!bound) return fail(ErrorCode::kInvalidArgument, sql::summary_of(bound.error()));
  columnar::Batch batch{.schema = bound->input, .columns = {}, .weights = {}, .rows = 1};
  for (size_t i = 0; i < values.size(); ++i) {
    WEIR_TRY(columnar::ColumnPtr column, column_of_field(*values[i], bound->input->fields[i].type));
    batch.columns.push_back(std::move(column));
  }
  bytes_max = std::min(bytes_max, kRecordBatchBytesMax);
  const columnar::ValueLimitScope limit(columnar::ValueLimit{bytes_max, 4 * bytes_max});
  columnar::RowErrors errors;
  const columnar::ColumnPtr result = bound->expression->evaluate(batch, nullptr, errors);
  if (!errors.empty()) return fail(ErrorCode::kInvalidArgument, errors.front().reason);
  return result->is_null(0) ? std::nullopt : std::optional(result->get<bool>(0));
}

}  // namespace weir::console
