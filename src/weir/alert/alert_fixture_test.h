// A test alert over a shop's events: it fires for users who looked three times and bought nothing, or returned what they bought.
#pragma once

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "weir/alert/alert_dataflow.h"
#include "weir/columnar/expression/expression.h"

namespace weir::alert {

struct ShopEvent {
  int64_t user;
  std::string kind;  // "look", "buy", "return"
  TimestampUs time;
  int32_t partition = 0;
  int64_t offset = 0;
};

inline constexpr size_t kShopColumns = 3;
inline constexpr int64_t kSecondUs = 1'000'000;

inline streams::SourceDefinition shop_source() {
  using columnar::TypeKind;
  return {.name = "events",
          .topic = "shop.events",
          .schema = streams::source_schema(
              {{"user_id", {TypeKind::kBigint}}, {"kind", {TypeKind::kText}}, {"at", {TypeKind::kTimestamptz}}}),
          .declared = kShopColumns,
          .time_column = 2};
}

inline columnar::Batch shop_batch(const std::vector<ShopEvent>& events) {
  columnar::BatchBuilder builder(shop_source().schema);
  for (const ShopEvent& event : events) {
    builder.column(0).add(event.user);
    builder.column(1).add_text(event.kind);
    builder.column(2).add(event.time);
    builder.column(kShopColumns).add_null();
    builder.column(kShopColumns + 1).add(event.partition);
    builder.column(kShopColumns + 2).add(event.offset);
    builder.column(kShopColumns + 3).add(event.time);
    builder.column(kShopColumns + 4).add_null();
    builder.end_row();
  }
  return builder.finish();
}

inline streams::PlanPtr node(streams::PlanNode plan) { return std::make_shared<const streams::PlanNode>(std::move(plan)); }

inline columnar::Aggregate count_of(const std::string& kind) {
  const columnar::Type text{columnar::TypeKind::kText};
  const auto is_kind =
      columnar::make_call("=", {columnar::make_column(1, text, "kind"), columnar::make_literal({text, kind})}).value();
  return columnar::make_aggregate("count", nullptr, false, is_kind).value();
}

inline streams::PlanPtr source_plan() {
  return node({.kind = streams::PlanNode::Kind::kSource, .schema = shop_source().schema, .name = "events"});
}

// SELECT user_id, looks ... GROUP BY user_id HAVING looks >= 3 AND buys = returns
inline streams::PlanPtr hesitant_plan() {
  using Kind = streams::PlanNode::Kind;
  const columnar::Type bigint{columnar::TypeKind::kBigint};
  const auto column = [&](size_t index, const char* name) { return columnar::make_column(index, bigint, name); };
  const auto schema = [](std::vector<columnar::Field> fields) {
    return std::make_shared<const columnar::Schema>(columnar::Schema{std::move(fields)});
  };
  const auto counts = node({.kind = Kind::kGroup,
                            .schema = schema({{"user_id", bigint}, {"looks", bigint}, {"buys", bigint}, {"returns", bigint}}),
                            .inputs = {source_plan()},
                            .columns = {column(0, "user_id")},
                            .aggregates = {count_of("look"), count_of("buy"), count_of("return")}});
  const auto three = columnar::make_literal({bigint, int64_t{3}});
  const auto looks_enough = columnar::make_call(">=", {column(1, "looks"), three}).value();
  const auto has_nothing = columnar::make_call("=", {column(2, "buys"), column(3, "returns")}).value();
  return node({.kind = Kind::kMap,
               .schema = schema({{"user_id", bigint}, {"looks", bigint}}),
               .inputs = {counts},
               .condition = columnar::make_call("and", {looks_enough, has_nothing}).value(),
               .columns = {column(0, "user_id"), column(1, "looks")}});
}

inline Definition hesitant_shopper() {
  return {.name = "hesitant_shopper",
          .plan = hesitant_plan(),
          .key = {0},
          .delay_us = 20 * kSecondUs,
          .cooldown_us = 60 * kSecondUs,
          .notifications = {{Notification::Kind::kEmail, {{"to", "{{user_id}}@shop.example"}, {"subject", "{{looks}} looks"}}}}};
}

// A view with the same columns as the hesitant plan: user_id and looks.
inline streams::PlanPtr view_plan() {
  return node({.kind = streams::PlanNode::Kind::kView, .schema = hesitant_plan()->schema, .name = "lookers"});
}

struct ViewChange {
  int64_t user;
  int64_t looks;
  int64_t weight = 1;
};

inline columnar::Batch view_batch(const std::vector<ViewChange>& changes) {
  columnar::BatchBuilder builder(view_plan()->schema);
  for (const ViewChange& change : changes) {
    builder.column(0).add(change.user);
    builder.column(1).add(change.looks);
    builder.end_row(change.weight);
  }
  return builder.finish();
}

// The same alert after a restart: only its tables are kept.
inline std::unique_ptr<AlertDataflow> restarted(AlertDataflow& part, const Definition& definition) {
  auto next = std::make_unique<AlertDataflow>(definition, std::vector{shop_source()});
  const std::vector<streams::Table*> from = part.tables();
  const std::vector<streams::Table*> into = next->tables();
  for (size_t i = 0; i < from.size(); ++i) {
    from[i]->scan_all([&](std::string_view key, std::string_view row) {
      into[i]->put(key, row);
      return true;
    });
  }
  next->on_restored();
  return next;
}

// Sends what is in the outbox; returns the recipients, sorted.
inline std::vector<std::string> deliver_all(AlertDataflow& part) {
  part.on_durable(UINT64_MAX);
  std::vector<std::string> recipients;
  while (const auto ref = part.outbox().next()) {
    recipients.push_back(part.outbox().message(*ref).to);
    part.outbox().record_attempt(*ref, {}, 0);
  }
  std::ranges::sort(recipients);
  return recipients;
}

inline constexpr TimestampUs kShopOpens = 1'774'700'000 * kSecondUs;
inline TimestampUs second(double seconds) { return kShopOpens + static_cast<TimestampUs>(seconds * kSecondUs); }

// Settles the epoch completely, as a job does.
inline void settle(AlertDataflow& part, TimestampUs watermark, TimestampUs now, uint64_t epoch = 1) {
  const streams::Frontier at{.epoch = epoch, .watermark = watermark, .now = now};
  while (part.finish_epoch(at) == streams::Step::kMoreOutput) {
  }
  part.publish(at);
}

}  // namespace weir::alert
