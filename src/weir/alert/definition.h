// The definition of an alert, which the engine builds from a bound CREATE ALERT statement.
#pragma once

#include <string>
#include <vector>

#include "weir/streams/plan.h"

namespace weir::alert {

struct Notification {
  enum class Kind : uint8_t { kEmail, kWebhook };
  struct Argument {
    std::string name;  // email: to, subject, body; webhook: url, body, and header_NAME for each header
    std::string text;  // a template with {{column}} placeholders
  };
  Kind kind = Kind::kEmail;
  std::vector<Argument> arguments;
};

struct Definition {
  std::string name;
  streams::PlanPtr plan;    // a result row fires once it has existed for `delay_us`
  std::vector<size_t> key;  // the columns of the plan that identify a firing
  int64_t delay_us = 0;
  int64_t cooldown_us = 0;
  // Firings due before this time are kMissed. Set when the alert replaced another without AlertDataflow::inherit().
  streams::TimestampUs notify_from_us = streams::kNoTime;
  std::vector<Notification> notifications;  // if empty, firings are only listed
  std::string text;                         // the statement as written
};

}  // namespace weir::alert
