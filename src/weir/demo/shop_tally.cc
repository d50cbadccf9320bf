#include "weir/demo/shop_tally.h"

#include <optional>

#include <fmt/format.h>

#include "weir/base/split.h"
#include "weir/base/text.h"

namespace weir::demo {

namespace {

// The text behind "name": up to what ends it.
std::optional<std::string_view> field_of(std::string_view json, std::string_view name) {
  const std::string mark = fmt::format("\"{}\":", name);
  const size_t at = json.find(mark);
  if (at == std::string_view::npos) return std::nullopt;
  std::string_view rest = json.substr(at + mark.size());
  if (!rest.starts_with('"')) return rest.substr(0, rest.find_first_of(",}"));
  rest.remove_prefix(1);
  return rest.substr(0, rest.find('"'));
}

template <typename Number>
bool read_field(std::string_view json, std::string_view name, Number& number) {
  const std::optional<Number> value = parse_integer<Number>(field_of(json, name).value_or(""));
  if (value) number = *value;
  return value.has_value();
}

// "12.05" in cents.
bool read_cents(std::string_view text, uint32_t& cents) {
  const std::optional<uint32_t> whole = parse_integer<uint32_t>(take_part(text, '.'));
  const std::optional<uint32_t> part = parse_integer<uint32_t>(text);
  if (!whole || !part || text.size() != 2) return false;
  cents = *whole * 100 + *part;
  return true;
}

std::unexpected<Error> not_an_event(std::string_view json, std::string_view what) {
  return fail(ErrorCode::kCorruptMessage, fmt::format("invalid shop event without {}: {}", what, json.substr(0, 100)));
}

void add_tally(UserTally& sum, const UserTally& other) {
  sum.events += other.events;
  sum.views += other.views;
  sum.carts += other.carts;
  sum.purchases += other.purchases;
  sum.in_cart += other.in_cart;
  sum.revenue_cents += other.revenue_cents;
}

}  // namespace

void ShopTally::apply(const ShopEvent& event) {
  UserTally& user = users_[event.user];
  ++user.events;
  switch (event.action) {
    case ShopAction::kView: ++user.views; break;
    case ShopAction::kClick: break;
    case ShopAction::kCart:
      ++user.carts;
      user.in_cart = event.quantity;
      break;
    case ShopAction::kPurchase:
      ++user.purchases;
      user.in_cart = 0;
      user.revenue_cents += uint64_t{event.quantity} * event.price_cents;
      break;
  }
}

void ShopTally::merge(const ShopTally& other) {
  for (const auto& [id, theirs] : other.users_) add_tally(users_[id], theirs);
}

UserTally ShopTally::total() const {
  UserTally total;
  for (const auto& [id, user] : users_) add_tally(total, user);
  return total;
}

std::string ShopTally::text() const {
  std::string text;
  for (const auto& [id, user] : users_) {
    text += fmt::format("{} {} {} {} {} {} {}\n", id, user.events, user.views, user.carts, user.purchases, user.in_cart,
                   user.revenue_cents);
  }
  return text;
}

Result<ShopTally> ShopTally::parse(std::string_view text) {
  ShopTally tally;
  while (!text.empty()) {
    std::string_view line = take_part(text, '\n');
    const std::string_view whole = line;
    uint64_t numbers[7] = {};
    size_t count = 0;
    for (; count < std::size(numbers) && !line.empty(); ++count) {
      const std::optional<uint64_t> number = parse_integer<uint64_t>(take_part(line, ' '));
      if (!number) break;
      numbers[count] = *number;
    }
    if (count != std::size(numbers) || !line.empty() || numbers[0] > UINT32_MAX) {
      return fail(ErrorCode::kCorruptMessage, fmt::format("invalid line in the saved totals: {}", whole.substr(0, 100)));
    }
    tally.users_[static_cast<uint32_t>(numbers[0])] = {numbers[1], numbers[2], numbers[3], numbers[4], numbers[5], numbers[6]};
  }
  return tally;
}

Result<ShopEvent> parse_event(std::string_view json) {
  ShopEvent event;
  const auto action = field_of(json, "event");
  if (!action) return not_an_event(json, "event");
  bool known = false;
  for (const ShopAction one : {ShopAction::kView, ShopAction::kClick, ShopAction::kCart, ShopAction::kPurchase}) {
    if (name_of(one) != *action) continue;
    event.action = one;
    known = true;
  }
  if (!known) return not_an_event(json, "known event");
  if (!read_field(json, "seq", event.seq)) return not_an_event(json, "seq");
  if (!read_field(json, "user", event.user)) return not_an_event(json, "user");
  if (!read_field(json, "session", event.session)) return not_an_event(json, "session");
  if (!read_field(json, "product", event.product)) return not_an_event(json, "product");
  if (!read_cents(field_of(json, "price").value_or(""), event.price_cents)) return not_an_event(json, "price");
  const bool counts = event.action == ShopAction::kCart || event.action == ShopAction::kPurchase;
  if (counts && !read_field(json, "quantity", event.quantity)) return not_an_event(json, "quantity");
  return event;
}

}  // namespace weir::demo
