#include "weir/console/topic/record_filter.h"

#include <fmt/ranges.h>

#include "weir/base/work_scope.h"
#include "weir/sql/binder/expression/scope.h"
#include "weir/sql/parser/grammar.h"
#include "weir/sql/planner/scan_range.h"

namespace weir::console {
namespace {

constexpr size_t kSuggestionSampleMax = 1000;  // records, and names
constexpr size_t kSuggestedNameBytesMax = 100;

}  // namespace

RecordFilter::RecordFilter(std::string_view text, std::string_view condition, TimestampMs now)
    : folded_(fold_case(text)), source_(condition, nullptr, now * 1000) {}

Result<void> RecordFilter::prepare() {
  sql::TokenStream in(source_);
  if (in.peek().kind == sql::TokenKind::kEnd) return {};
  sql::ParseState state;
  state.is_stored_query = false;
  WEIR_TRY(condition_, sql::parse_expression(in, state));
  if (in.peek().kind != sql::TokenKind::kEnd) return in.unexpected("AND, OR or the end of the condition");
  const columnar::SchemaPtr source = streams::source_schema({});
  WEIR_TRY(const sql::KeyCondition condition, add_predicates(*condition_, *source));
  range_ = scan_bounds_of(condition, *source).range();
  return {};
}

Result<sql::KeyCondition> RecordFilter::add_predicates(sql::Expr& expr, const columnar::Schema& source) {
  if (expr.kind == sql::Expr::Kind::kAnd || expr.kind == sql::Expr::Kind::kOr || expr.kind == sql::Expr::Kind::kNot) {
    sql::KeyCondition all{.kind =
                              expr.kind == sql::Expr::Kind::kOr ? sql::KeyCondition::Kind::kOr : sql::KeyCondition::Kind::kAnd};
    for (const sql::ExprPtr& operand : expr.operands) {
      WEIR_TRY(all.operands.emplace_back(), add_predicates(*operand, source));
    }
    return expr.kind == sql::Expr::Kind::kNot ? sql::KeyCondition() : std::move(all);
  }
  RecordPredicate& predicate = predicates_.try_emplace(&expr, source_, expr).first->second;
  missing_.insert(missing_.end(), predicate.fields().begin(), predicate.fields().end());
  WEIR_CHECK(predicate.check());
  return predicate.key_condition(source);
}

// An operand that fails does not matter if another one decides the result.
Result<std::optional<bool>> RecordFilter::evaluate(const sql::Expr& expr, RecordFields& record) {
  if (const auto predicate = predicates_.find(&expr); predicate != predicates_.end()) return predicate->second.evaluate(record);
  if (expr.kind == sql::Expr::Kind::kNot) {
    WEIR_TRY(const std::optional<bool> operand, evaluate(*expr.operands.front(), record));
    return operand ? std::optional(!*operand) : std::nullopt;
  }
  const bool decisive = expr.kind == sql::Expr::Kind::kOr;
  Result<std::optional<bool>> result = std::optional(!decisive);
  for (const sql::ExprPtr& operand : expr.operands) {
    Result<std::optional<bool>> one = evaluate(*operand, record);
    if (one && *one == decisive) return one;
    if (result && (!one || !one->has_value())) result = std::move(one);
  }
  return result;
}

Result<bool> RecordFilter::matches(PartitionIndex partition, const VisitedRecord& visited) {
  if (visited.error != nullptr) return fail(*visited.error);
  if (visited.record.headers.count() > kRecordHeadersMax)
    return fail(record_limit_error("the record", kRecordHeadersMax, "headers"));
  RecordFields record(partition, visited);
  std::erase_if(missing_, [&](const FieldReference& field) {
    return charge_work(WorkScope::kCheckEveryUnits) && record.find(field.path).has_value();
  });
  if (!missing_.empty() && sampled_++ < kSuggestionSampleMax) {
    for (std::string& name : record.names()) {
      if (names_.size() < kSuggestionSampleMax && name.size() <= kSuggestedNameBytesMax) names_.insert(std::move(name));
    }
  }
  std::optional<bool> is_match = folded_.empty() || record.contains(folded_);
  if (*is_match && condition_ != nullptr) {
    WEIR_TRY(is_match, evaluate(*condition_, record));
  }
  if (is_match.value_or(false)) return true;
  if (!record.error().empty()) return fail(ErrorCode::kInvalidArgument, record.error());
  return false;
}

std::map<std::string, std::string> RecordFilter::missing_fields() const {
  std::map<std::string, std::string> messages;
  for (const FieldReference& field : missing_) {
    if (!charge_work(WorkScope::kCheckEveryUnits)) break;
    const std::string name = fmt::format("{}", fmt::join(field.path, "."));
    const auto error =
        source_.error_at(field.at, SqlState::kUndefinedColumn, fmt::format("no searched record has the field \"{}\"", name),
                         sql::suggest_names(name, {names_.begin(), names_.end()}));
    messages.emplace(name, error.error().message());
  }
  return messages;
}

}  // namespace weir::console
