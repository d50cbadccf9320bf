// What CREATE ALERT says, as values: engine makes it from the bound statement.
#pragma once

#include <string>
#include <vector>

#include "weir/streams/plan.h"

namespace weir::alert {

struct Notification {
  enum class Kind : uint8_t { kEmail, kWebhook };
  struct Argument {
    std::string name;  // email: to, subject, body; webhook: url, body, and header_NAME for each header
    std::string text;  // with {{column}}
  };
  Kind kind = Kind::kEmail;
  std::vector<Argument> arguments;
};

struct Definition {
  std::string name;
  streams::PlanPtr plan;    // a row of it that lasts is what fires
  std::vector<size_t> key;  // columns of the plan that tell firings apart
  int64_t delay_us = 0;
  int64_t cooldown_us = 0;
  // Of an alert that replaced another without AlertPart::inherit(): firings due earlier are kMissed.
  streams::TimestampUs sends_from_us = streams::kNoTime;
  std::vector<Notification> notifications;  // none: it is listed only
  std::string text;                         // the statement as typed
};

}  // namespace weir::alert
