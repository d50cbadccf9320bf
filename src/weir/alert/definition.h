// The definition of an alert, which the engine builds from a bound CREATE ALERT statement.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/alert/silence.h"
#include "weir/streams/plan.h"

namespace weir::alert {

struct Notification {
  enum class Kind : uint8_t { kEmail, kWebhook };
  struct Argument {
    std::string name;  // such as to, subject, url, body or header_NAME; docs/alerts.md lists them
    std::string text;  // a template with {{column}} placeholders
  };
  Kind kind = Kind::kEmail;
  std::vector<Argument> arguments;
};

// When and how the notifications are sent. It is not part of the plan, so an alert keeps its state when the policy changes.
struct NotificationPolicy {
  bool sends_resolved = false;
  std::vector<size_t> group_by;  // columns of the plan
  int64_t group_wait_us = 0;     // 0 without grouping
  int64_t hourly_limit = 0;      // 0 for no limit
  std::string time_zone = {};    // of the times in texts for people; empty for UTC
  bool withdraws_on_resolve = false;
  int64_t reminder_us = 0;  // 0 without reminders
};

struct Definition {
  std::string name;
  streams::PlanPtr plan;    // a result row fires once it has existed for `delay_us`
  std::vector<size_t> key;  // the columns of the plan that share a cooldown
  // Set if a key can have several rows, each with its own firing: the further columns that identify one, or none if unknown.
  std::optional<std::vector<size_t>> row_key = {};
  int64_t delay_us = 0;
  int64_t cooldown_us = 0;
  // Firings due before this time are kMissed. Set when the alert replaced another without AlertDataflow::inherit().
  streams::TimestampUs notify_from_us = streams::kNoTime;
  std::vector<Notification> notifications;  // if empty, firings are only listed
  std::string text;                         // the statement as written
  NotificationPolicy policy = {};
  bool skips_history = false;          // of the records from before the start, only rows that still exist then fire
  bool fires_history = false;          // it does not catch up first (catch_up.h), unless it reads a table
  bool notifies_existing = true;       // existing_rows.h
  bool backdates_table_loads = false;  // table_loads.h
  int64_t built_us = 0;                // the time of the statement that started its state; 0 if unknown
  std::vector<Silence> silences = {};  // when the alert starts; see AlertDataflow::set_controls()
  std::vector<Withdrawal> withdrawals = {};
  int64_t resent_us = 0;         // the time of its last RESEND, or 0
  uint64_t message_tag = 0;      // part of its message IDs, unless it is 0
  std::string console_url = {};  // of the node that runs it, for {{alert.url}}
};

}  // namespace weir::alert
