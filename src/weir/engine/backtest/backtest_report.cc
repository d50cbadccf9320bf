#include "weir/engine/backtest/backtest_report.h"

#include <algorithm>
#include <initializer_list>
#include <utility>

#include <fmt/format.h>

#include "weir/alert/firing/redaction.h"
#include "weir/alert/tick.h"
#include "weir/codec/json_writer.h"
#include "weir/columnar/json/json_text.h"
#include "weir/engine/view_warnings.h"

namespace weir::engine {
namespace {

using alert::Firing;

std::string backtest_time_text(columnar::TimestampUs time) {
  return columnar::text_of({{columnar::TypeKind::kTimestamptz}, alert::floor_tick(time)});
}

std::string backtest_count_text(uint64_t count, std::string_view noun) {
  return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

// The columns of `row` as jsonb; only `columns` unless it is null.
std::string backtest_row_json(const alert::Row& row, const std::vector<size_t>* columns) {
  codec::JsonWriter json;
  json.begin_object();
  for (size_t i = 0; i < row.size(); ++i) {
    if (columns == nullptr || std::ranges::count(*columns, i) > 0) json.key(row[i].first).raw(columnar::json_of(row[i].second));
  }
  return columnar::jsonb_text(json.end_object().take()).value_or("");
}

// An empty text is NULL. Returns the size of the row.
size_t add_backtest_row(columnar::BatchBuilder& builder, columnar::TimestampUs time,
                        std::initializer_list<std::string_view> texts) {
  size_t bytes = sizeof time;
  size_t column = 0;
  builder.column(column).add(time);
  for (const std::string_view text : texts) {
    columnar::ColumnBuilder& cell = builder.column(++column);
    text.empty() ? cell.add_null() : cell.add_text(text);
    bytes += text.size() + sizeof(uint32_t);
  }
  builder.end_row();
  return bytes;
}

}  // namespace

BacktestReport::BacktestReport(const sql::Backtest& statement, std::vector<size_t> key, bool hides_secrets)
    : statement_(statement), key_(std::move(key)), hides_secrets_(hides_secrets), builder_(statement.columns) {}

void BacktestReport::on_outcome(Firing firing, const std::vector<alert::Delivery>& deliveries) {
  if (statement_.since && firing.updated_at < *statement_.since) return;
  if (firing.state == Firing::State::kCancelled) {
    ++cancelled_;
    return;
  }
  if (firing.kind == Firing::Kind::kFiring) ++firings_;
  if (firing.state == Firing::State::kSuppressed) ++suppressed_;
  if (hides_secrets_) alert::redact_secrets(firing);
  if (firing.messages.empty())
    add_row(firing, firing.state == Firing::State::kSent ? "recorded" : name_of(firing.state), nullptr);
  for (size_t i = 0; i < firing.messages.size(); ++i) {
    const alert::Message& message = firing.messages[i];
    const bool is_invalid = deliveries[i].is_complete;
    ++(is_invalid ? failed_ : message.is_email ? emails_ : webhooks_);
    add_row(firing, is_invalid ? "failed" : "sent", &message);
  }
}

void BacktestReport::add_row(const Firing& firing, std::string_view state, const alert::Message* message) {
  if (++rows_ > statement_.rows_max) return;
  const alert::Message none;
  const alert::Message& shown = message != nullptr ? *message : none;
  const bool has_row = firing.kind != Firing::Kind::kSummary;
  bytes_ += add_backtest_row(builder_, firing.updated_at,
                             {name_of(firing.kind), state, has_row ? backtest_row_json(firing.row, &key_) : "",
                              has_row ? backtest_row_json(firing.row, nullptr) : "", shown.to, shown.subject,
                              state == "failed" ? firing.last_error : shown.body});
  if (builder_.is_full()) batches_.push_back(builder_.finish());
}

void BacktestReport::on_deleted_records(const std::string& topic, columnar::TimestampUs first_retained) {
  columnar::TimestampUs& latest = first_retained_[topic];
  latest = std::max(latest, first_retained);
}

void BacktestReport::add_warnings(const BacktestExtent& extent) {
  const auto warn = [&](const std::string& text) { append_warning(warnings_, warning_line(text)); };
  for (const auto& [topic, time] : first_retained_) {
    if (statement_.since && *statement_.since >= time && *statement_.since >= extent.first_event) continue;
    warn(fmt::format("retention has removed {}, so firings of the period may be missing",
                     time == INT64_MAX ? fmt::format("all records of a partition of topic \"{}\"", topic)
                                       : fmt::format("records of topic \"{}\" from before {}", topic, backtest_time_text(time))));
  }
  if (!extent.has_records) {
    warn("the alert's topics have no records with an event time");
  } else if (statement_.since && *statement_.since > extent.last_event) {
    warn(fmt::format("the period has no records; the latest event time is {}", backtest_time_text(extent.last_event)));
  }
  for (const streams::DroppedRows* const dropped : {&extent.dropped.late, &extent.dropped.untimed, &extent.dropped.failed}) {
    if (dropped->count <= 0) continue;
    // The reason may quote the alert's query.
    const std::string_view reason = hides_secrets_ ? std::string_view() : dropped->reason;
    warn(fmt::format("skipped {}{}{}", backtest_count_text(static_cast<uint64_t>(dropped->count), "row"),
                     reason.empty() ? "" : ": ", reason));
  }
  if (rows_ > statement_.rows_max) {
    warn(fmt::format("the list has only the first {} of {} rows, but the totals are complete; raise LIMIT or shorten the period",
                     statement_.rows_max, rows_));
  }
}

std::vector<columnar::Batch> BacktestReport::finish(const BacktestExtent& extent) {
  add_warnings(extent);
  if (builder_.rows() > 0) batches_.push_back(builder_.finish());
  const columnar::TimestampUs since = statement_.since.value_or(std::min(extent.first_event, extent.end));
  const columnar::TimestampUs until = std::max(since, extent.end);

  std::string sent = emails_ > 0 ? backtest_count_text(emails_, "e-mail") : "";
  if (webhooks_ > 0) sent += (sent.empty() ? "" : " and ") + backtest_count_text(webhooks_, "webhook request");
  const std::string sentence =
      fmt::format("{} would have been sent between {} and {} ({}){}", sent.empty() ? "No messages" : sent,
                  backtest_time_text(since), backtest_time_text(until), backtest_count_text(firings_, "firing"),
                  extent.order_by.empty() ? "" : ", by the times in column " + extent.order_by);

  codec::JsonWriter json;
  const auto add_time = [&](std::string_view name, columnar::TimestampUs time, bool is_known) {
    json.key(name).raw(is_known ? columnar::json_of({{columnar::TypeKind::kTimestamptz}, time}) : "null");
  };
  json.begin_object();
  add_time("since", since, true);
  add_time("until", until, true);
  add_time("last_event", extent.last_event, extent.has_records);
  if (!extent.order_by.empty()) json.field("order_by", extent.order_by);
  json.field("records", extent.records).field("firings", firings_).field("emails", emails_).field("webhooks", webhooks_);
  json.field("failed", failed_).field("cancelled", cancelled_).field("suppressed", suppressed_).field("rows", rows_);
  const std::string totals = columnar::jsonb_text(json.end_object().take()).value_or("");
  add_backtest_row(builder_, until, {"total", "", "", totals, "", sentence, ""});
  batches_.insert(batches_.begin(), builder_.finish());
  return std::move(batches_);
}

}  // namespace weir::engine
