// Properties that hold for values of every type, tested with seeded random values that favor edge cases.
#include <cmath>

#include <gtest/gtest.h>

#include "weir/base/prng.h"
#include "weir/columnar/expression/expression_fixture_test.h"
#include "weir/columnar/functions/comparison.h"
#include "weir/columnar/json/json_text.h"
#include "weir/columnar/row.h"
#include "weir/columnar/time/calendar.h"

namespace weir::columnar::testing {
namespace {

using enum TypeKind;

constexpr TypeKind kAllKinds[] = {kBoolean, kSmallint, kInteger,   kBigint,      kNumeric,  kFloat8,
                                  kText,    kDate,     kTimestamp, kTimestamptz, kInterval, kJsonb};

// All bit widths are equally likely, and the bounds are frequent.
int64_t any_integer(Prng& random, int64_t least, int64_t most) {
  if (random.chance(10)) return random.chance(50) ? least : most;
  const auto value = static_cast<int64_t>(random.next()) >> random.below(64);
  return value < least || value > most ? static_cast<int64_t>(random.below(3)) : value;
}

std::string any_text(Prng& random) {
  constexpr std::string_view kBytes("\0\1\2ab\x7F\xC3\xA9 \"\\.0", 13);
  std::string text;
  for (uint64_t size = random.below(6); size != 0; --size) text += kBytes[random.below(kBytes.size())];
  return text;
}

std::string any_json(Prng& random, int depth = 0) {
  std::string text;
  switch (random.below(depth > 2 ? 3 : 5)) {
    case 0: {
      const auto units = any_integer(random, -1000, 1000);
      return text_of(Numeric::of(units, static_cast<int>(random.below(4))));
    }
    case 1: return random.chance(50) ? "null" : "true";
    case 2: append_json_string(text, random.chance(50) ? "a" : "b.0"); return text;
    case 3: text = any_json(random, depth + 1); return "[" + text + "," + any_json(random, depth + 1) + "]";
    default: text = any_json(random, depth + 1); return "{\"b\":" + text + ",\"a\":" + any_json(random, depth + 1) + "}";
  }
}

decltype(Value::datum) any_value(TypeKind kind, Prng& random) {
  constexpr double kFloats[] = {0.0, -0.0, 1.5, -1.5, 1e300, -1e-300, HUGE_VAL, -HUGE_VAL, NAN};
  switch (kind) {
    case kBoolean: return random.chance(50);
    case kSmallint: return any_integer(random, INT16_MIN, INT16_MAX);
    case kInteger: return any_integer(random, INT32_MIN, INT32_MAX);
    case kBigint: return any_integer(random, INT64_MIN, INT64_MAX);
    case kNumeric: {
      const auto factor = static_cast<__int128>(any_integer(random, INT64_MIN, INT64_MAX));
      const __int128 units = factor * (random.chance(20) ? INT64_MAX / 2 : 10);
      return Numeric::of(units, static_cast<int>(random.below(kNumericScaleMax + 1)));
    }
    case kFloat8: return random.chance(50) ? kFloats[random.below(std::size(kFloats))] : (random.unit() - 0.5) * 1e6;
    case kText: return any_text(random);
    case kDate: return any_integer(random, detail::kDaysMin, detail::kDateDaysMax);
    case kTimestamp:
    case kTimestamptz: return any_integer(random, detail::kTimestampMin, detail::kTimestampMax - 1);
    case kInterval:
      return Interval{static_cast<int32_t>(any_integer(random, INT32_MIN, INT32_MAX)),
                      static_cast<int32_t>(any_integer(random, INT32_MIN, INT32_MAX)), any_integer(random, INT64_MIN, INT64_MAX)};
    default: return *jsonb_text(any_json(random));
  }
}

ColumnPtr any_column(TypeKind kind, uint32_t rows, uint64_t seed) {
  Prng random(seed);
  ColumnBuilder builder({kind});
  for (uint32_t row = 0; row < rows; ++row) {
    if (random.chance(5))
      builder.add_null();
    else
      builder.add_value({{kind}, any_value(kind, random)});
  }
  return builder.finish();
}

std::string key_of(const Column& column, uint32_t row) {
  std::string key;
  append_key(key, column, row);
  return key;
}

int sign_of(int order) { return order < 0 ? -1 : order > 0 ? 1 : 0; }

// Property: keys compare bytewise as their values do in SQL, NULL last, and no key is a prefix of another, so multi-column keys
// are unambiguous. Fails on signs, on fractions, and on equal values with different spellings.
TEST(Values, keys_preserve_order) {
  constexpr uint32_t kRows = 120;
  for (const TypeKind kind : kAllKinds) {
    const ColumnPtr column = any_column(kind, kRows, 42);
    const Operand values(column.get(), false);
    for (uint32_t a = 0; a < kRows; ++a) {
      const std::string key = key_of(*column, a);
      std::string from_value;
      append_key(from_value, column->value(a));
      ASSERT_EQ(key, from_value) << name_of({kind});
      for (uint32_t b = 0; b < a; ++b) {
        const std::string other = key_of(*column, b);
        const bool is_null = column->is_null(a) || column->is_null(b);
        const int order = is_null ? int{column->is_null(a)} - int{column->is_null(b)} : compare_at(kind, values, a, values, b);
        const auto shown = [&] {
          return name_of({kind}) + ": " + text_of(column->value(a)) + " and " + text_of(column->value(b));
        };
        if (kind == kJsonb && !is_null)
          ASSERT_EQ(key == other, order == 0) << shown();  // equality only
        else
          ASSERT_EQ(sign_of(key.compare(other)), sign_of(order)) << shown();
        ASSERT_TRUE(key == other || !key.starts_with(other)) << shown();
        ASSERT_TRUE(key == other || !other.starts_with(key)) << shown();
      }
    }
  }
}

// Property: every value survives a cast to text and back. Fails if the text loses information or cannot be parsed.
TEST(Values, text_round_trips) {
  constexpr uint32_t kRows = 1000;
  for (const TypeKind kind : kAllKinds) {
    const Batch batch = batch_of({any_column(kind, kRows, 7)});
    const auto text = make_cast(make_column(0, {kind}, "x"), {kText});
    ASSERT_TRUE(text.has_value()) << name_of({kind});
    const auto back = make_cast(*text, {kind});
    ASSERT_TRUE(back.has_value()) << name_of({kind});
    RowErrors errors;
    const ColumnPtr same = (*back)->evaluate(batch, nullptr, errors);
    ASSERT_TRUE(errors.empty()) << name_of({kind}) << ": " << text_of(batch.columns[0]->value(errors[0].row)) << ": "
                                << errors[0].reason;
    for (uint32_t row = 0; row < kRows; ++row) {
      ASSERT_EQ(text_of(same->value(row)), text_of(batch.columns[0]->value(row))) << name_of({kind});
      ASSERT_EQ(key_of(*same, row), key_of(*batch.columns[0], row)) << name_of({kind}) << ": " << text_of(same->value(row));
    }
  }
}

// Property: a row of every type survives a round trip bit for bit. Fails if a width or a NULL is misread.
TEST(Values, rows_round_trip) {
  constexpr uint32_t kRows = 200;
  std::vector<ColumnPtr> columns;
  Schema schema;
  for (const TypeKind kind : kAllKinds) {
    columns.push_back(any_column(kind, kRows, 99));
    schema.fields.push_back({name_of({kind}), {kind}});
  }
  Batch batch = batch_of(std::move(columns));
  batch.schema = std::make_shared<const Schema>(std::move(schema));
  BatchBuilder builder(batch.schema);
  for (uint32_t row = 0; row < kRows; ++row) {
    std::string bytes;
    append_row(bytes, batch, row);
    ASSERT_TRUE(read_row(bytes, builder).has_value());
  }
  const Batch same = builder.finish();
  for (uint32_t row = 0; row < kRows; ++row) {
    std::string before, after;
    append_row(before, batch, row);
    append_row(after, same, row);
    ASSERT_EQ(before, after);
  }
}

}  // namespace
}  // namespace weir::columnar::testing
