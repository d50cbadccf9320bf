// Records the state-changing HTTP requests of one user in the audit log, or in the process log if authentication is disabled.
//
// Every route whose method is not GET or HEAD is recorded, so a new route needs no code of its own. There are two exceptions: SQL
// is recorded by statement, and records that programs produce over HTTP are not recorded, just as those of Kafka clients are not.
// Request bodies are never recorded, because they can contain passwords.
//
// Owner: UserContext. All constructor arguments must outlive it.
#pragma once

#include "weir/auth/access_control.h"
#include "weir/http/router.h"
#include "weir/runtime/environment.h"

namespace weir::console {

class ActionAudit {
 public:
  ActionAudit(runtime::Environment& env, const auth::AccessControl& access_control, auth::Caller caller, http::Router& router)
      : env_(env), access_control_(access_control), caller_(std::move(caller)), router_(router) {}

  // Passes the request to the router. With weir.audit.required, an action that cannot be recorded gets 503 instead.
  runtime::Task<http::Response> handle(http::Request request);

 private:
  runtime::Task<http::Response> handle_action(http::Request request);

  runtime::Environment& env_;
  const auth::AccessControl& access_control_;
  const auth::Caller caller_;
  http::Router& router_;
};

}  // namespace weir::console
