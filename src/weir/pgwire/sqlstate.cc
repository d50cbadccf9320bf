#include "weir/pgwire/sqlstate.h"

#include <algorithm>

#include "weir/base/sql_state.h"

namespace weir::pgwire {
namespace {

struct StateRow {
  std::string_view words;  // of the sentence, whose parts in quotes are left out; the first row that fits counts
  SqlState state;
};
constexpr StateRow kStates[] = {
    {"current transaction is aborted", SqlState::kInFailedSqlTransaction},
    {"can only be used in transaction blocks", SqlState::kNoActiveSqlTransaction},
    // what is not there
    {"relation does not exist", SqlState::kUndefinedTable},
    {"missing FROM-clause entry", SqlState::kUndefinedTable},
    {"view does not exist", SqlState::kUndefinedTable},
    {"source does not exist", SqlState::kUndefinedTable},
    {"table does not exist", SqlState::kUndefinedTable},
    {"column does not exist", SqlState::kUndefinedColumn},
    {"prepared statement does not exist", SqlState::kInvalidSqlStatementName},
    {"cursor does not exist", SqlState::kInvalidCursorName},
    {"portal does not exist", SqlState::kInvalidCursorName},
    {"savepoint does not exist", SqlState::kInvalidSavepointSpecification},
    {"there is no parameter", SqlState::kUndefinedParameter},
    {"there are no parameters", SqlState::kUndefinedParameter},
    // what is there already, or twice
    {"cursor already exists", SqlState::kDuplicateCursor},
    {"prepared statement already exists", SqlState::kDuplicatePreparedStatement},
    {"there is a column", SqlState::kDuplicateColumn},
    {"there is a", SqlState::kDuplicateTable},
    {"belongs to node", SqlState::kUndefinedTable},
    {"is ambiguous", SqlState::kAmbiguousColumn},
    // values
    {"invalid input syntax for type date", SqlState::kInvalidDatetimeFormat},
    {"invalid input syntax for type timestamp", SqlState::kInvalidDatetimeFormat},
    {"invalid input syntax for type interval", SqlState::kInvalidDatetimeFormat},
    {"invalid input syntax", SqlState::kInvalidTextRepresentation},
    {"malformed array literal", SqlState::kInvalidTextRepresentation},
    {"date/time field value out of range", SqlState::kDatetimeFieldOverflow},
    {"out of range", SqlState::kNumericValueOutOfRange},
    {"numeric field overflow", SqlState::kNumericValueOutOfRange},
    {"division by zero", SqlState::kDivisionByZero},
    {"cannot take square root", SqlState::kInvalidArgumentForPowerFunction},
    {"cannot take logarithm", SqlState::kInvalidArgumentForLogarithm},
    {"invalid regular expression", SqlState::kInvalidRegularExpression},
    {"LIMIT must not be negative", SqlState::kInvalidRowCountInLimitClause},
    {"OFFSET must not be negative", SqlState::kInvalidRowCountInResultOffsetClause},
    {"more than one row returned by a subquery", SqlState::kCardinalityViolation},
    // queries
    {"must appear in the GROUP BY clause", SqlState::kGroupingError},
    {"aggregate functions are not allowed", SqlState::kGroupingError},
    {"aggregates cannot stand", SqlState::kGroupingError},
    {"view reads", SqlState::kDependentObjectsStillExist},
    {"alert reads", SqlState::kDependentObjectsStillExist},
    {"cannot cast type", SqlState::kCannotCoerce},
    {"is not there yet", SqlState::kFeatureNotSupported},
};

// "column "a" does not exist" as "column does not exist".
std::string without_names(std::string_view sentence) {
  std::string out;
  for (bool is_name = false; const char c : sentence) {
    if (c == '"') is_name = !is_name;
    if (!is_name && c != '"' && !(c == ' ' && out.ends_with(' '))) out += c;
  }
  return out;
}

}  // namespace

SqlState sqlstate_of(const Error& error) {
  switch (error.code()) {
    case ErrorCode::kCancelled: return SqlState::kQueryCanceled;
    case ErrorCode::kUnavailable: return SqlState::kCannotConnectNow;
    case ErrorCode::kOutputTooLarge: return SqlState::kOutOfMemory;
    case ErrorCode::kUnsupportedFeature: return SqlState::kFeatureNotSupported;
    case ErrorCode::kUnknownTopicOrPartition: return SqlState::kUndefinedTable;
    case ErrorCode::kTopicAuthorizationFailed: return SqlState::kInsufficientPrivilege;
    case ErrorCode::kInvalidArgument:
    case ErrorCode::kInvalidRequest:
    case ErrorCode::kNotFound: break;
    default: return SqlState::kInternalError;
  }
  const std::string_view message = error.message();
  const std::string sentence = without_names(message.substr(0, message.find('\n')));
  const auto fits = [&](const StateRow& row) { return sentence.contains(row.words); };
  const auto row = std::ranges::find_if(kStates, fits);
  if (row != std::end(kStates)) return row->state;
  const bool is_missing = sentence.contains("does not exist") || sentence.contains("unrecognized configuration parameter");
  if (is_missing)
    return sentence.starts_with("function") || sentence.starts_with("operator") ? SqlState::kUndefinedFunction
                                                                                : SqlState::kUndefinedObject;
  return SqlState::kSyntaxError;
}

}  // namespace weir::pgwire
