// Wraps a handler so that its changes are recorded in the audit log. With weir.audit.required, the intent is stored before the
// change is made, and the outcome before the response is sent.
//
// handler_table.cc wraps every API listed in changes.h. Handlers that create topics as a side effect call audited() directly.
// Requests on a controller listener are not recorded: the forwarding broker has recorded them.
#pragma once

#include <string_view>

#include "weir/server/audit/changes.h"
#include "weir/server/reject_all.h"

namespace weir::server::audit {

// Returns the name of the API, for example "CreateTopics".
template <typename Request>
std::string_view name_of_api() {
  constexpr std::string_view kSuffix = "Request";
  const std::string_view name = Request::kMessage.name;
  return name.substr(0, name.size() - kSuffix.size());
}

template <typename Request>
void record_change(const HandlerContext& context, const Request& request, const typename Request::Response& response,
                   std::string_view outcome = {}) {
  AuditEntries entries(context, name_of_api<Request>(), outcome);
  add_entries(entries, request, response);
}

// Records that a change was requested. Returns false if the record cannot be stored; the change must then not be made, and
// `rejected` is the response.
template <typename Request>
Task<bool> record_intent(HandlerContext& context, const Request& request, typename Request::Response* rejected) {
  security::AuditTrail& trail = context.services().audit;
  const bool is_owner = context.request().session->listener->is_of_owner;
  const bool is_unwritable = trail.is_unwritable();  // rejections are then only counted
  if (is_unwritable && is_owner) co_return true;
  if (is_unwritable) {
    record_failure(context, name_of_api<Request>(), "", ErrorCode::kPolicyViolation);
  } else {
    typename Request::Response intent_response;
    reject_all(request, intent_response, Error(ErrorCode::kPolicyViolation));
    record_change(context, request, intent_response, security::AuditTrail::kIntentOutcome);
  }
  const Result<void> stored = co_await trail.flush(context.executor(), context.request().stop);
  if (stored || is_owner) co_return true;
  reject_all(request, *rejected, stored.error());
  if (!is_unwritable) record_change(context, request, *rejected);
  co_return false;
}

// Returns the response of `handler`, or POLICY_VIOLATION without calling it if the intent cannot be stored.
template <typename Request>
Task<typename Request::Response> audited(HandlerContext& context, const Request& request,
                                         Task<typename Request::Response> (*handler)(HandlerContext&, const Request&)) {
  security::AuditTrail& trail = context.services().audit;
  if (!trail.is_enabled() || context.on_controller()) co_return co_await handler(context, request);
  const bool is_recorded_first = trail.is_required() && is_mutation(request);
  typename Request::Response response;
  if (is_recorded_first && !co_await record_intent(context, request, &response)) co_return response;
  response = co_await handler(context, request);
  record_change(context, request, response);
  if (is_recorded_first) (void)co_await trail.flush(context.executor(), context.request().stop);
  co_return response;
}

}  // namespace weir::server::audit
