// The agreement of jsonb templates and of the field index with the general paths.
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/core.h>

#include "weir/base/prng.h"
#include "weir/columnar/expression/expression_fixture_test.h"
#include "weir/columnar/json/json_reader.h"
#include "weir/columnar/jsonb_index.h"

namespace weir::columnar {
namespace {

// Each _ is a value.
constexpr std::string_view kJsonbForms[] = {
    R"({"price":_,"a":_,"A":_,"0":_})",
    R"({ "z" : { "y" : _ , "a" : {"b":_} } , "a" : {"a": _}, "é": _, "": {} })",
    R"({"a":{"b":_,"a":{"a":{"a":{"a":{"a":{"a":{"a":{"a":{"a":_}}}}}}}}}})",
    R"({"a name that is longer than two blocks of text":_,"a":_})",
    R"({"a":_,"price":_,"a":_})",
    R"({"\u0061":_,"b":_})",
    R"({"price":_},"j":{"a":_})",
    R"({"price":_},"J":{"a":_})",
    R"([_,_])",
    "{}",
    "_",
};

std::string random_json_value(Prng& random) {
  // clang-format off
  constexpr std::string_view kValues[] = {
      "0", "-0", "-7", "1.50", "-0.0", "1e3", "1E-2", "007", "1.", "-", "12x", "true", "tru", "null", "nullx", R"("")", R"("null")",
      R"("12")", R"("é}")", R"("a\"\\\n")", R"("\u00e9\/")", R"("\ud800")", R"("\u0000")", R"("\q")", "\"\xc3\"", "\"\x7f\"", "[]",
      "[1,\n\"]\"]", R"(["\t"])", R"({"b":1,"a":[2]})", R"({"a":1,"a":2})", "[1,]", "[}", "[\x7f]", "[é]"};
  // clang-format on
  const size_t count = random.below(36);
  switch (random.below(8)) {
    case 0: return std::string(count, '[') + "1" + std::string(count, ']');
    case 1: return fmt::format(R"("{}")", std::string(random.below(200) == 0 ? 65'400 + 4 * count : random.below(200), 'x'));
    case 2: return fmt::format(R"("é{}\n")", std::string(random.below(200), 'x'));
    case 3:
    case 4: return std::to_string(random.below(UINT64_MAX) >> random.below(64));
    default: return std::string(kValues[random.below(std::size(kValues))]);
  }
}

std::string random_jsonb_record(std::string_view form, Prng& random) {
  constexpr std::string_view kBytes("\"\\{}[],: \n\0\x80.e0", 15);
  std::string record = R"({"j":)";
  for (const char c : form) record += c == '_' ? random_json_value(random) : std::string(1, c);
  const std::string unread = random_json_value(random);
  record += fmt::format(R"(,"unread":[{}],"n":{}}})", unread, random.below(10) == 0 ? "true" : "1");
  if (random.below(8) == 0) record[random.below(record.size())] = kBytes[random.below(kBytes.size())];
  return record;
}

// Adds the row, and returns the errors.
std::string add_jsonb_row(JsonReader& reader, std::string_view record, BatchBuilder& into) {
  std::vector<FieldError> errors;
  if (const auto read = reader.read(record, into, &errors); !read) return read.error().message();
  into.end_row();
  std::string text;
  for (const FieldError& error : errors) text += error.reason;
  return text;
}

std::vector<ExpressionPtr> jsonb_path_expressions() {
  const ExpressionPtr column = make_column(0, {TypeKind::kJsonb}, "j");
  std::vector<ExpressionPtr> all = {column};
  for (const char* name : {"a", "A", "price", "z", "0", "é", "", "missing"}) {
    for (const char* path : {"->", "->>"}) all.push_back(testing::call(path, {column, testing::typed(TypeKind::kText, name)}));
    all.push_back(*make_cast(all.back(), {TypeKind::kBigint}));
  }
  for (const char* steps : {"{}", "{a}", "{0}", "{a,0}", "{z,a,b}"}) {
    for (const char* path : {"#>", "#>>"}) all.push_back(testing::call(path, {column, testing::typed(TypeKind::kText, steps)}));
  }
  return all;
}

void expect_same_paths(const Batch& indexed, Batch plain, Prng& random) {
  Column copy = *plain.columns[0];
  copy.jsonb_index.reset();
  plain.columns[0] = std::make_shared<const Column>(std::move(copy));
  std::vector<uint32_t> some;
  for (uint32_t row = 0; row < plain.rows; ++row) {
    if (random.below(4) == 0) some.push_back(row);
  }
  for (const ExpressionPtr& path : jsonb_path_expressions()) {
    ASSERT_EQ(testing::results(path, indexed), testing::results(path, plain)) << path->text();
    ASSERT_EQ(testing::results(path, pick(indexed, some)), testing::results(path, pick(plain, some))) << path->text();
    const std::vector<std::string> selected = testing::results(path, indexed, &some), all = testing::results(path, plain);
    for (const uint32_t row : some) ASSERT_EQ(selected[row], all[row]) << path->text();
  }
}

// Property: a reader with templates gives the same values and errors as a new reader for each record, and paths give the same
// results with the index as without. Fails if a value is copied without validation or normalization, or if the index keeps an
// entry of a discarded value.
TEST(JsonbWriter, agrees_with_the_general_parser) {
  const auto schema = std::make_shared<const Schema>(Schema{{{"j", {TypeKind::kJsonb}}, {"n", {TypeKind::kInteger}}}});
  Prng random(54);
  size_t indexed_rows = 0;
  for (int round = 0; round < 80; ++round) {
    JsonReader trained(schema, 2);  // replaced before its misses make it pause
    BatchBuilder fast(schema), general(schema);
    const size_t forms[] = {random.below(4), random.below(std::size(kJsonbForms))};
    for (int i = 0; i < 50; ++i) {
      const std::string record = random_jsonb_record(kJsonbForms[forms[random.below(2)]], random);
      JsonReader fresh(schema, 2);
      ASSERT_EQ(add_jsonb_row(trained, record, fast), add_jsonb_row(fresh, record, general)) << record;
    }
    const Batch batch = fast.finish();
    ASSERT_NO_FATAL_FAILURE(expect_same_paths(batch, general.finish(), random));
    const JsonbIndex* const index = batch.columns[0]->jsonb_index.get();
    for (uint32_t row = 0; index != nullptr && row < batch.rows; ++row) indexed_rows += index->contains(row) ? 1 : 0;
  }
  EXPECT_GT(indexed_rows, 500u);
}

// Property: rows beyond the index's limit on kinds of objects are scanned instead. Fails if they get another object's fields.
TEST(JsonbWriter, reads_more_kinds_of_objects_than_the_index_holds) {
  const auto schema = std::make_shared<const Schema>(Schema{{{"j", {TypeKind::kJsonb}}}});
  JsonReader reader(schema, 1);
  BatchBuilder builder(schema);
  for (size_t row = 0; row < 12 * (JsonbIndex::kNameListsMax + 4); ++row)
    ASSERT_EQ(add_jsonb_row(reader, fmt::format(R"({{"j":{{"price":{},"k{}":1}}}})", row, row / 12), builder), "");
  const Batch batch = builder.finish();
  EXPECT_TRUE(batch.columns[0]->jsonb_index->contains(12 * JsonbIndex::kNameListsMax - 1));
  EXPECT_FALSE(batch.columns[0]->jsonb_index->contains(batch.rows - 1));
  Prng random(55);
  expect_same_paths(batch, batch, random);
}

}  // namespace
}  // namespace weir::columnar
