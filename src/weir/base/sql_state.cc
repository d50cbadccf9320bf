#include "weir/base/sql_state.h"

namespace weir {

std::string_view code_of(SqlState state) {
  static constexpr std::string_view kCodes[] = {
      "XX000",
#define WEIR_SQL_STATE(name, code) code,
#include "weir/base/sql_states.def"
#undef WEIR_SQL_STATE
  };
  return kCodes[static_cast<size_t>(state)];
}

SqlState sql_state_of(const Error& error) {
  if (error.sql_state() != SqlState::kNone) return error.sql_state();
  switch (error.code()) {
    case ErrorCode::kCancelled: return SqlState::kQueryCanceled;
    case ErrorCode::kUnavailable: return SqlState::kCannotConnectNow;
    case ErrorCode::kOutputTooLarge: return SqlState::kOutOfMemory;
    case ErrorCode::kUnsupportedFeature: return SqlState::kFeatureNotSupported;
    case ErrorCode::kUnknownTopicOrPartition: return SqlState::kUndefinedTable;
    case ErrorCode::kTopicAuthorizationFailed: return SqlState::kInsufficientPrivilege;
    case ErrorCode::kNoSpace: return SqlState::kDiskFull;
    case ErrorCode::kDiskError: return SqlState::kIoError;
    case ErrorCode::kNotFound: return SqlState::kUndefinedObject;
    case ErrorCode::kInvalidArgument:
    case ErrorCode::kInvalidRequest: return SqlState::kInvalidParameterValue;
    default: return SqlState::kInternalError;
  }
}

}  // namespace weir
