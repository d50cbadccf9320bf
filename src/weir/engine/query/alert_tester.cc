#include "weir/engine/query/alert_tester.h"

#include <utility>

#include <fmt/core.h>

#include "weir/alert/delivery/messages.h"
#include "weir/base/sql_state.h"
#include "weir/columnar/expression/expression.h"
#include "weir/engine/system/sample.h"
#include "weir/runtime/task_group.h"

namespace weir::engine {
namespace {

constexpr size_t kTestMessagesMax = 200;

columnar::Value placeholder_value(const columnar::Type& type, columnar::TimestampUs now) {
  using enum columnar::TypeKind;
  if (type.kind == kTimestamp || type.kind == kTimestamptz) return {type, now};
  const auto cast =
      columnar::make_cast(columnar::make_literal({columnar::Type{}, std::string(type.kind == kText ? "example" : "1")}), type);
  const Result<columnar::Value> value = cast ? columnar::constant(**cast) : fail(cast.error());
  return value ? *value : columnar::Value{type, {}};
}

Task<void> send_test_message(alert::Sender* sender, alert::Message message, alert::SendOutcome* outcome,
                             runtime::StopToken stop) {
  *outcome = co_await sender->send(std::move(message), stop);
}

// Stores the messages and their outcomes in `firing`, and returns them as rows.
ViewRows record_test_outcomes(std::vector<alert::Draft> drafts, const std::vector<alert::SendOutcome>& outcomes,
                              bool has_mail_server, alert::Firing& firing) {
  ViewRows result{.schema = alert_test_columns(), .key = {}, .rows = {}, .frontier = {}};
  for (size_t i = 0; i < drafts.size(); ++i) {
    alert::Message& message = firing.messages.emplace_back(std::move(drafts[i].message));
    message.headers.clear();
    const bool is_sent = !drafts[i].failure && outcomes[i].kind == alert::SendOutcome::Kind::kSent;
    std::string detail = drafts[i].failure.value_or(outcomes[i].reason);
    if (is_sent && message.is_email && !has_mail_server) detail = "delivered only to the inbox, because weir.smtp.url is inbox";
    if (!is_sent) {
      firing.state = alert::Firing::State::kFailed;
      firing.last_error = detail;
    }
    SampledRow row;
    row.text(message.is_email ? "email" : "webhook").text(message.to).text(is_sent ? "sent" : "failed").text(detail);
    row.integer(outcomes[i].elapsed / 1ms).text(message.subject).text(message.body).text(message.html);
    add_listed_row(std::move(row), result);
  }
  return result;
}

}  // namespace

columnar::Schema alert_test_columns() {
  using enum columnar::TypeKind;
  return {{{"channel", {kText}},
           {"recipient", {kText}},
           {"state", {kText}},
           {"detail", {kText}},
           {"elapsed_ms", {kBigint}},
           {"subject", {kText}},
           {"body", {kText}},
           {"html", {kText}}}};
}

alert::Firing AlertTester::sample_firing(const sql::TestAlert& test, const alert::Definition& definition, bool may_read) const {
  const columnar::TimestampUs now = context_.env.clock.wall_ms() * 1000;
  const RunningJob* const job = may_read ? deployment_->serving(test.name) : nullptr;
  const alert::AlertDataflow* const running = job == nullptr ? nullptr : job->alert(test.name);
  const std::vector<alert::Firing> latest = running == nullptr ? std::vector<alert::Firing>() : running->firings(1);
  alert::Firing firing{.id = context_.env.random.word(),
                       .alert = test.name,
                       .state = alert::Firing::State::kSent,
                       .appeared = now,
                       .due = now,
                       .updated_at = now,
                       .attempts = 1,
                       .kind = alert::Firing::Kind::kTest,
                       .resolved_at = test.is_resolved ? now : 0};
  for (const columnar::Field& field : definition.plan->schema->fields) {
    const columnar::Value* value = alert::find_value(test.row, field.name);
    if (value == nullptr && !latest.empty() && !alert::is_address_column(definition, field.name))
      value = alert::find_value(latest.front().row, field.name);
    firing.row.emplace_back(field.name, value == nullptr   ? placeholder_value(field.type, now)
                                        : value->is_null() ? columnar::Value{field.type, {}}
                                                           : *value);
  }
  return firing;
}

Task<Result<StatementResult>> AlertTester::run(const sql::TestAlert* test, Request* request) {
  const Names readable = co_await privileges_.allowed(&request->caller, auth::Permission::kRead, std::vector(1, test->name));
  // Without the latest firing, the test uses placeholder values.
  co_await deployment_->load(std::vector(readable.begin(), readable.end()), kShortLoadTimeMax, request->stop.token());
  const DataflowDefinition* const stored = store_.objects().dataflow(test->name);
  if (!test->unsaved && (stored == nullptr || !stored->is_alert()))
    co_return fail(SqlState::kObjectNotInPrerequisiteState, fmt::format("alert \"{}\" is invalid or was dropped", test->name));
  alert::Definition definition = test->unsaved ? alert_of(*test->unsaved) : std::get<alert::Definition>(stored->definition);
  definition.console_url = context_.options.sender.console_url;
  WEIR_CO_CHECK(alert::check_console_url(definition, definition.console_url));
  if (test->unsaved) WEIR_CO_CHECK(alert::check_notifications(definition));
  if (definition.notifications.empty() || (test->is_resolved && !definition.policy.sends_resolved)) {
    co_return fail(
        SqlState::kObjectNotInPrerequisiteState,
        fmt::format("alert \"{}\" has no {} clause", test->name, definition.notifications.empty() ? "NOTIFY" : "SEND RESOLVED"));
  }
  alert::Firing firing = sample_firing(*test, definition, !readable.empty());
  // The same for every row, so that TEST ALERT ... RESOLVED closes the incident of the preceding test.
  const alert::Report report{.dedup_key = fmt::format("{:016x}", alert::firing_id(test->name, 0, "", 0))};
  std::vector<alert::Draft> drafts = alert::messages_of(definition, firing, report);
  if (drafts.size() > kTestMessagesMax)
    co_return fail(SqlState::kProgramLimitExceeded, fmt::format("a test can send at most {} messages", kTestMessagesMax));
  std::vector<alert::SendOutcome> outcomes(drafts.size());
  runtime::TaskGroup sending(context_.env.executor);
  for (size_t i = 0; i < drafts.size(); ++i) {
    if (!drafts[i].failure) sending.spawn(&send_test_message, &sender_, drafts[i].message, &outcomes[i], request->stop.token());
  }
  if (!co_await sending.join(Deadline::never(), context_.stop.token())) {
    request->stop.request_stop();
    (void)co_await sending.join();
  }
  if (request->stop.stop_requested())
    co_return fail(ErrorCode::kCancelled, "the test was canceled; some messages may have been sent");
  ViewRows rows = record_test_outcomes(std::move(drafts), outcomes, !context_.options.sender.smtp_url.empty(), firing);
  if (tests_.size() == kRememberedMax) tests_.erase(tests_.begin());
  tests_.push_back({request->caller.principal.text(), std::move(firing)});
  context_.notifier.notify();
  co_return StatementResult{.tag = "TEST ALERT", .text = "", .rows = std::move(rows)};
}

std::vector<const alert::Firing*> AlertTester::visible_to(const auth::Caller& caller) const {
  std::vector<const alert::Firing*> found;
  for (const Remembered& test : tests_) {
    if (!privileges_.is_restricted(caller) || test.user == caller.principal.text()) found.push_back(&test.firing);
  }
  return found;
}

}  // namespace weir::engine
