// Nested objects, and the agreement of the fast paths with the general parsers.
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/core.h>

#include "weir/base/prng.h"
#include "weir/columnar/json/json_reader.h"
#include "weir/columnar/json/json_text.h"
#include "weir/columnar/json/plain_jsonb.h"

namespace weir::columnar {
namespace {

// type int, bid ROW(price bigint, url text, place ROW(at timestamp)), tags jsonb
class NestedReader {
 public:
  explicit NestedReader(std::optional<std::vector<size_t>> projection)
      : reader_(schema_, layout_.size(), EpochUnit::kNone, std::move(projection), layout_) {}

  // The row followed by its invalid fields, or the error.
  std::string read(std::string_view record) {
    BatchBuilder builder(schema_);
    std::vector<FieldError> errors;
    if (const auto read = reader_.read(record, builder, &errors); !read) {
      EXPECT_EQ(builder.finish().rows, 0u);
      return read.error().message();
    }
    builder.end_row();
    std::string text;
    for (const ColumnPtr& column : builder.finish().columns) text += (column->is_null(0) ? "-" : text_of(column->value(0))) + "|";
    for (const FieldError& error : errors) text += fmt::format(" {}: {}", error.column, error.reason);
    return text;
  }

 private:
  using Kind = JsonColumn::Kind;
  SchemaPtr schema_ = std::make_shared<const Schema>(Schema{{{"type", {TypeKind::kInteger}},
                                                             {"bid", {TypeKind::kJsonb}},
                                                             {"tags", {TypeKind::kJsonb}},
                                                             {"bid.price", {TypeKind::kBigint}},
                                                             {"bid.url", {TypeKind::kText}},
                                                             {"bid.place", {TypeKind::kJsonb}},
                                                             {"bid.place.at", {TypeKind::kTimestamp}},
                                                             {"bid.present", {TypeKind::kBoolean}}}});
  std::vector<JsonColumn> layout_ = {{Kind::kValue, "type", {}}, {Kind::kObject, "bid", {}}, {Kind::kValue, "tags", {}},
                                     {Kind::kValue, "price", 1}, {Kind::kValue, "url", 1},   {Kind::kObject, "place", 1},
                                     {Kind::kValue, "at", 5},    {Kind::kPresence, "", 1}};
  JsonReader reader_;
};

std::vector<size_t> nested_scalars() { return {0, 3, 4, 6, 7}; }

constexpr std::string_view kNestedSamples[] = {
    R"({"type":2,"bid":{"price":1234567890123,"url":"https://example.com/a/b?c=d","place":{"at":"2026-01-01 00:00:01.250"}}})",
    R"({"type": 0, "bid": null, "tags": [1, {"b": "]", "a": -2.50}, true], "other": {"x": "\"\\"}} )",
    R"({"TYPE":-7,"bid":{"skipped":1e+5,"Price":0,"url":"caf\u00e9 é \n","place":null},"tags":"x"})",
};

// Changes, inserts or removes up to two bytes.
std::string mutated_json(std::string_view sample, Prng& random) {
  constexpr std::string_view kBytes("\"\\{}[],: \n\t\0\x01\x7f\x80\xc3\xa9-+.eE0019aZnu", 30);
  std::string text(sample);
  for (uint64_t changes = random.below(3); changes > 0; --changes) {
    const size_t at = random.below(text.size());
    const uint64_t action = random.below(3);
    text.replace(at, action == 0 ? 0 : 1, action == 2 ? 0 : 1, kBytes[random.below(kBytes.size())]);
  }
  return text;
}

// Property: a nested field is read from its own object only, by the rules of top-level fields. Fails if an absent object leaves
// a column short, or if a repeated object keeps fields of its first occurrence.
TEST(NestedJson, fields_come_from_their_object) {
  NestedReader reader(nested_scalars());
  for (int pass = 0; pass < 2; ++pass) {  // the second pass uses templates
    EXPECT_EQ(reader.read(kNestedSamples[0]), "2|-|-|1234567890123|https://example.com/a/b?c=d|-|2026-01-01 00:00:01.25|t|");
    EXPECT_EQ(reader.read(kNestedSamples[1]), "0|-|-|-|-|-|-|-|");
    EXPECT_EQ(reader.read(kNestedSamples[2]), "-7|-|-|0|café é \n|-|-|t|");
    EXPECT_EQ(reader.read(R"({"price":1,"bid.price":2,"bid":{"type":3,"at":"2026-01-01"}})"), "-|-|-|-|-|-|-|t|");
    EXPECT_EQ(reader.read(R"({"bid":{"price":1,"place":{"at":"2026-01-01"}},"bid":{"url":"u","Place":{"at":"2027-01-01"}}})"),
              "-|-|-|-|u|-|2027-01-01 00:00:00|t|");
    EXPECT_EQ(reader.read(R"({"bid":{"price":1},"BID":{"price":2}})"), "-|-|-|1|-|-|-|t|");
  }
  EXPECT_EQ(NestedReader(std::vector<size_t>{1, 5}).read(R"({"bid":{"url":"u","place":{"x":1},"b":2}})"),
            R"(-|{"b": 2, "url": "u", "place": {"x": 1}}|-|-|-|{"x": 1}|-|-|)");
}

// Property: a value of the wrong type invalidates only the columns within it, and a syntax error in an object rejects the record
// whichever columns are read. Fails if the result of one view depends on the columns that another one reads.
TEST(NestedJson, errors_do_not_depend_on_the_projection) {
  EXPECT_EQ(NestedReader(std::vector<size_t>{0, 3}).read(R"({"type":1,"bid":{"price":"high","url":[}}})"),
            R"(1|-|-|-|-|-|-|-| 3: field bid.price: cannot parse "high" as bigint)");
  EXPECT_EQ(NestedReader(std::vector<size_t>{0, 6}).read(R"({"type":1,"bid":5})"),
            "1|-|-|-|-|-|-|-| 6: field bid: expected an object, not 5");
  EXPECT_EQ(NestedReader(std::vector<size_t>{0}).read(R"({"type":1,"bid":5})"), "1|-|-|-|-|-|-|-|");
  for (const std::vector<size_t>& projection : {std::vector<size_t>{0}, nested_scalars()})
    EXPECT_EQ(NestedReader(projection).read(R"({"bid":{"price" 1}})"), "record is not valid JSON: expected a colon at byte 16");
}

// Property: a reader that has learned templates gives the same rows and errors as a new one, which has only the general parser.
// Fails if a template accepts a malformed record or converts a value differently.
TEST(NestedJson, templates_agree_with_the_general_parser) {
  Prng random(29);
  for (const auto& projection : {std::optional(nested_scalars()), std::optional<std::vector<size_t>>()}) {
    for (int round = 0; round < 100; ++round) {
      const std::string_view sample = kNestedSamples[random.below(std::size(kNestedSamples))];
      NestedReader trained(projection);  // replaced before its misses make it pause
      trained.read(sample);
      for (int i = 0; i < 50; ++i) {
        const std::string record = mutated_json(sample, random);
        ASSERT_EQ(trained.read(record), NestedReader(projection).read(record)) << record;
      }
    }
  }
}

// Property: the one-pass writer gives the canonical text of the general one, or declines. An escape forces the general one.
TEST(PlainJsonb, agrees_with_the_general_parser) {
  Prng random(30);
  int written = 0;
  for (int i = 0; i < 5000; ++i) {
    const std::string json = mutated_json(
        i % 2 == 0 ? kNestedSamples[0] : R"( {"bb":[0.10,-0.01,-10,[],{}],"é":null,"b":{"b":false,"a":"x"},"ba":0,"":1} )",
        random);
    std::string plain;
    if (!detail::write_plain_jsonb(json, plain)) continue;
    ++written;
    ASSERT_EQ(fmt::format("[\"A\", {}]", plain), jsonb_text(fmt::format("[\"\\u0041\",{}]", json))) << json;
  }
  EXPECT_GT(written, 2000);
  EXPECT_EQ(jsonb_text(R"({"a":1,"a":-0.0})"), R"({"a": 0.0})");
}

}  // namespace
}  // namespace weir::columnar
