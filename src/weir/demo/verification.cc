#include "weir/demo/verification.h"

#include <concepts>
#include <utility>

#include <fmt/format.h>

#include "weir/codec/json.h"
#include "weir/codec/json_members.h"
#include "weir/columnar/numeric.h"
#include "weir/columnar/time/time_text.h"

namespace weir::demo {
namespace {

using codec::JsonValue;

void add_difference(Verification& verification, std::string message) {
  if (verification.differences.size() < Verification::kDifferencesMax) verification.differences.push_back(std::move(message));
}

void expect(Verification& verification, std::string_view what, std::string_view field, std::integral auto wanted,
            std::optional<int64_t> found) {
  if (found && std::cmp_equal(*found, wanted)) return;
  const std::string shown = found ? std::to_string(*found) : "missing";
  add_difference(verification, fmt::format("{}: {} is {}, expected {}", what, field, shown, wanted));
}

std::optional<int64_t> whole(const JsonValue& row, std::string_view name) { return member_or_null(row, name).whole; }

// 129.90 -> 12990.
std::optional<int64_t> cents(const JsonValue& row, std::string_view name) {
  const JsonValue* const field = row.field(name);
  if (field == nullptr || field->kind != JsonValue::Kind::kNumber) return std::nullopt;
  const std::optional<columnar::Numeric> value = columnar::parse_numeric(field->text);
  if (!value) return std::nullopt;
  const columnar::NumericResult hundredfold = columnar::multiply(*value, columnar::Numeric::of(100));
  const columnar::NumericResult rounded = hundredfold ? columnar::round_to(*hundredfold, 0) : hundredfold;
  return rounded ? std::optional(static_cast<int64_t>(rounded->units())) : std::nullopt;
}

runtime::Task<Result<JsonValue>> get_json(runtime::Environment& env, runtime::Endpoint http, std::string target,
                                          Deadline deadline) {
  WEIR_CO_TRY(const http::Response response,
              co_await http::fetch(env, http, {.method = "GET", .target = target, .fields = {}, .body = ""}, deadline));
  if (response.status != 200)
    co_return fail(ErrorCode::kUnavailable, fmt::format("{} returned status {}: {}", target, response.status, response.body));
  Result<JsonValue> parsed = codec::parse_json(response.body);
  if (!parsed) co_return fail(ErrorCode::kMalformedFrame, fmt::format("{}: {}", target, parsed.error().message()));
  co_return parsed;
}

runtime::Task<Result<JsonValue>> rows_of(runtime::Environment& env, runtime::Endpoint http, std::string_view view,
                                         Deadline deadline) {
  WEIR_CO_TRY(JsonValue response,
              co_await get_json(env, std::move(http), fmt::format("/views/{}?limit=1000000", view), deadline));
  for (codec::JsonField& field : response.fields) {
    if (field.name == "rows" && field.value.kind == JsonValue::Kind::kArray) co_return std::move(field.value);
  }
  co_return fail(ErrorCode::kMalformedFrame, fmt::format("the response for view \"{}\" has no rows", view));
}

void compare_users(const JsonValue& rows, const ExpectedResults& expected, Verification& verification) {
  size_t wanted = 0;
  for (const auto& [id, user] : expected.users()) wanted += user.views > 0 ? 1 : 0;
  expect(verification, "views_per_user", "the number of rows", wanted, std::ssize(rows.items));
  for (const JsonValue& row : rows.items) {
    const int64_t id = whole(row, "user_id").value_or(-1);
    const auto user = expected.users().find(id);
    const std::string what = fmt::format("views_per_user of {}", id);
    if (user == expected.users().end()) {
      add_difference(verification, what + ": unexpected shopper");
      continue;
    }
    expect(verification, what, "views", user->second.views, whole(row, "views"));
    expect(verification, what, "products", user->second.products.size(), whole(row, "products"));
  }
  verification.users = rows.items.size();
}

void compare_carts(const JsonValue& rows, const ExpectedResults& expected, Verification& verification) {
  size_t wanted = 0;
  for (const auto& [id, user] : expected.users()) wanted += user.has_cart ? 1 : 0;
  expect(verification, "carts", "the number of rows", wanted, std::ssize(rows.items));
  for (const JsonValue& row : rows.items) {
    const int64_t id = whole(row, "user_id").value_or(-1);
    const auto user = expected.users().find(id);
    const std::string what = fmt::format("carts of {}", id);
    if (user == expected.users().end()) {
      add_difference(verification, what + ": unexpected shopper");
      continue;
    }
    expect(verification, what, "items", user->second.items, whole(row, "items"));
    expect(verification, what, "worth in cents", user->second.value_cents, cents(row, "worth"));
  }
  verification.carts = rows.items.size();
}

void compare_hours(const JsonValue& rows, const ExpectedResults& expected, Verification& verification) {
  expect(verification, "conversion", "the number of rows", expected.hours().size(), std::ssize(rows.items));
  for (const JsonValue& row : rows.items) {
    const std::string& text = member_or_null(row, "window_start").text;
    const auto hour = expected.hours().find(columnar::parse_timestamptz(text).value_or(-1));
    const std::string what = fmt::format("conversion of {}", text);
    if (hour == expected.hours().end()) {
      add_difference(verification, what + ": unexpected hour");
      continue;
    }
    expect(verification, what, "lookers", hour->second.viewers.size(), whole(row, "lookers"));
    expect(verification, what, "buyers", hour->second.buyers.size(), whole(row, "buyers"));
    expect(verification, what, "views", hour->second.views, whole(row, "views"));
    expect(verification, what, "clicks", hour->second.clicks, whole(row, "clicks"));
    expect(verification, what, "carts", hour->second.carts, whole(row, "carts"));
    expect(verification, what, "purchases", hour->second.purchases, whole(row, "purchases"));
  }
  verification.hours = rows.items.size();
}

void compare_recommendations(const JsonValue& rows, const ExpectedResults& expected, Verification& verification) {
  size_t wanted = 0;
  for (uint32_t product = 0; product < catalogue().size(); ++product) wanted += expected.recommendations().best(product).size();
  expect(verification, "also_viewed", "the number of rows", wanted, std::ssize(rows.items));
  for (const JsonValue& row : rows.items) {
    const int64_t product_id = whole(row, "product_id").value_or(0);
    const int64_t place = whole(row, "place").value_or(0);
    const std::string what = fmt::format("also_viewed of product {}, place {}", product_id, place);
    const auto best = expected.recommendations().best(static_cast<uint32_t>(product_id - 1));
    if (place < 1 || static_cast<size_t>(place) > best.size()) {
      add_difference(verification, what + ": unexpected row");
      continue;
    }
    expect(verification, what, "other_id", best[static_cast<size_t>(place - 1)].product + 1, whole(row, "other_id"));
    expect(verification, what, "times", best[static_cast<size_t>(place - 1)].times, whole(row, "times"));
  }
  verification.recommendations = rows.items.size();
}

// An email recommends the product that was the best when it was due.
void compare_recommended(const JsonValue& firing, const JsonValue& row, uint32_t product, const ExpectedResults& expected,
                         Verification& verification) {
  const JsonValue* const recommended = row.field("recommended");
  const int64_t due_us = whole(firing, "due").value_or(0) * 1000;
  const std::optional<uint32_t> best = expected.recommendations().best_before(product, due_us);
  const std::string_view wanted = best ? catalogue()[*best].name : "rest of our range";
  if (recommended == nullptr || recommended->text != wanted)
    add_difference(verification, fmt::format("an email about product {} does not recommend the {}", product + 1, wanted));
}

void compare_mails(const JsonValue& response, const ExpectedResults& expected, int64_t until_us, Verification& verification) {
  std::set<ExpectedResults::Pair> left = expected.emails(until_us);
  const JsonValue* const firings = response.field("firings");
  if (firings == nullptr) {
    add_difference(verification, "the alert response has no firings");
    return;
  }
  for (const JsonValue& firing : firings->items) {
    const JsonValue* const state = firing.field("state");
    const JsonValue* const row = firing.field("row");
    if (state == nullptr || row == nullptr) continue;
    if (state->text != "sent" && state->text != "missed") {
      if (state->text != "cancelled")
        add_difference(verification,
                       fmt::format("the firing for shopper {} has state {}", whole(*row, "user_id").value_or(-1), state->text));
      continue;
    }
    ++(state->text == "sent" ? verification.emails : verification.missed);
    const ExpectedResults::Pair pair{whole(*row, "user_id").value_or(-1),
                                     static_cast<uint32_t>(whole(*row, "product_id").value_or(0) - 1)};
    compare_recommended(firing, *row, pair.second, expected, verification);
    if (left.erase(pair) == 0)
      add_difference(verification, fmt::format("shopper {} received an unexpected or duplicate email about product {}",
                                               pair.first, pair.second + 1));
  }
  for (const ExpectedResults::Pair& pair : left)
    add_difference(verification, fmt::format("shopper {} received no email about product {}", pair.first, pair.second + 1));
}

}  // namespace

runtime::Task<Result<Verification>> verify(runtime::Environment& env, runtime::Endpoint http, const ExpectedResults& expected,
                                           int64_t until_us, Deadline deadline) {
  Verification result;
  WEIR_CO_TRY(const JsonValue users, co_await rows_of(env, http, "views_per_user", deadline));
  compare_users(users, expected, result);
  WEIR_CO_TRY(const JsonValue carts, co_await rows_of(env, http, "carts", deadline));
  compare_carts(carts, expected, result);
  WEIR_CO_TRY(const JsonValue hours, co_await rows_of(env, http, "conversion", deadline));
  compare_hours(hours, expected, result);
  WEIR_CO_TRY(const JsonValue recommendations, co_await rows_of(env, http, "also_viewed", deadline));
  compare_recommendations(recommendations, expected, result);
  WEIR_CO_TRY(const JsonValue firings,
              co_await get_json(env, http, "/api/firings?alert=hesitant_shopper&limit=1000000", deadline));
  compare_mails(firings, expected, until_us, result);
  co_return result;
}

}  // namespace weir::demo
