#include <gtest/gtest.h>

#include "weir/codec/unicode.h"
#include "weir/columnar/expression/expression_fixture_test.h"

// The expected values are PostgreSQL 15's. tests/sql/queries compares many more with a real server.
namespace weir::columnar::testing {
namespace {

using enum TypeKind;

std::string of_texts(std::string_view name, std::initializer_list<const char*> texts) {
  std::vector<ExpressionPtr> arguments;
  for (const char* text : texts) arguments.push_back(quoted(text));
  return result(call(name, std::move(arguments)));
}

// Property: positions count characters, not bytes. Fails if a multibyte character is split or counted twice.
TEST(TextFunctions, count_characters) {
  EXPECT_EQ(of_texts("length", {"żółw 🐢"}), "6");
  EXPECT_EQ(result(call("substr", {quoted("żółw"), integer(2), integer(2)})), "ół");
  EXPECT_EQ(result(call("substr", {quoted("żółw"), integer(-1), integer(4)})), "żó");
  EXPECT_EQ(result(call("left", {quoted("żółw"), integer(-1)})), "żół");
  EXPECT_EQ(result(call("right", {quoted("żółw"), integer(2)})), "łw");
  EXPECT_EQ(of_texts("strpos", {"żółw", "łw"}), "3");
  EXPECT_EQ(of_texts("reverse", {"żółw"}), "włóż");
  EXPECT_EQ(result(call("lpad", {quoted("łw"), integer(5), quoted("żó")})), "żóżłw");
  EXPECT_EQ(result(call("rpad", {quoted("łw"), integer(1), quoted("żó")})), "ł");
  EXPECT_EQ(of_texts("upper", {"żółw ß"}), "ŻÓŁW ß");
  EXPECT_EQ(of_texts("initcap", {"łÓDŹ o'HARE"}), "Łódź O'Hare");
}

// Property: a word ends at any punctuation mark or symbol, as in PostgreSQL, while planner version 1 keeps its results and its
// plan text. Fails if a stored view computes a different key, or if the two definitions share a text and therefore state.
TEST(TextFunctions, initcap_word_boundaries_depend_on_the_planner_version) {
  const char* const text = "a，b™c❤️d ⓐb 中a";
  EXPECT_EQ(of_texts("initcap", {text}), "A，B™C❤️D Ⓐb 中a");
  EXPECT_EQ(result(*make_initcap_v1({quoted(text)})), "A，b™c❤️D Ⓐb 中a");
  const ExpressionPtr column = make_column(0, {kText}, "t");
  EXPECT_EQ(call("initcap", {column})->text(), "initcap_v2(t)");
  const ExpressionPtr stored = make_initcap_v1({column}).value()->substitute({column});
  EXPECT_EQ(stored->text(), "initcap(t)");
  EXPECT_EQ(results(stored, batch_of({column_of({kText}, {"a，b"})}))[0], "A，b");
  EXPECT_FALSE(make_initcap_v1({integer(1)}).has_value());
}

// Property: upper() and lower() map every code point as earlier releases did. Fails if a new utf8proc changes a mapping: stored
// views could no longer retract their rows, so the old mapping must then be kept for the existing planner versions.
TEST(TextFunctions, case_mappings_are_stable) {
  uint64_t checksum = 0;
  for (uint32_t code = 0x80; code <= 0x10FFFF; ++code) {
    checksum = (checksum * 31 + codec::to_lowercase(code)) * 31 + codec::to_uppercase(code);
  }
  EXPECT_EQ(checksum, 11835166350072895445U);
}

// Property: splitting, trimming and replacing match PostgreSQL. Fails on empty strings and on counts beyond the end.
TEST(TextFunctions, split_trim_and_replace) {
  EXPECT_EQ(result(call("split_part", {quoted("a,b,c"), quoted(","), integer(-2)})), "b");
  EXPECT_EQ(result(call("split_part", {quoted("a,b,c"), quoted(","), integer(4)})), "");
  EXPECT_EQ(result(call("split_part", {quoted("a"), quoted(","), integer(0)})), "!field position must not be zero");
  EXPECT_EQ(of_texts("trim", {"  a b "}), "a b");
  EXPECT_EQ(of_texts("ltrim", {"xyxa", "yx"}), "a");
  EXPECT_EQ(of_texts("rtrim", {"xx", "x"}), "");
  EXPECT_EQ(of_texts("replace", {"aaa", "aa", "b"}), "ba");
  EXPECT_EQ(of_texts("replace", {"aaa", "", "b"}), "aaa");
  EXPECT_EQ(of_texts("concat_ws", {"-", "a", "b"}), "a-b");
  EXPECT_EQ(of_texts("md5", {"The quick brown fox jumps over the lazy dog"}), "9e107d9d372bb6826bd81d3542a419d6");
  EXPECT_EQ(of_texts("md5", {"12345678901234567890123456789012345678901234567890123456"}), "49f193adce178490e34d1b3a4ec0064c");
  EXPECT_EQ(result(call("repeat", {quoted("abc"), integer(2000000000)})), "!requested length too large");
}

// Property: LIKE matches the shortest text for each %, and an escaped character has no special meaning.
TEST(Like, matches_as_postgresql) {
  const auto like = [](const char* text, const char* pattern) { return of_texts("~~", {text, pattern}); };
  EXPECT_EQ(like("/product/17", "/product/%"), "t");
  EXPECT_EQ(like("/product/17", "%duct%"), "t");
  EXPECT_EQ(like("/product/17", "%product"), "f");
  EXPECT_EQ(like("abcabd", "a%bd"), "t");
  EXPECT_EQ(like("żółw", "_ó__"), "t");
  EXPECT_EQ(like("", "%"), "t");
  EXPECT_EQ(like("", "_"), "f");
  EXPECT_EQ(like("50%", "50\\%"), "t");
  EXPECT_EQ(like("505", "50\\%"), "f");
  EXPECT_EQ(like("a", "a\\"), "!LIKE pattern must not end with escape character");
  EXPECT_EQ(of_texts("~~*", {"ŻÓŁW", "%łw"}), "t");
  EXPECT_EQ(of_texts("like_escape", {"5#%\\", "#"}), "5\\%\\\\");
}

// Property: results have PostgreSQL's type, value and scale. Fails if a numeric is computed through float8.
TEST(MathFunctions, match_postgresql_precision) {
  const auto of_decimal = [](std::string_view name, std::string_view digits) { return result(call(name, {decimal(digits)})); };
  EXPECT_EQ(of_decimal("round", "2.5"), "3");
  EXPECT_EQ(of_decimal("ceil", "-2.5"), "-2");
  EXPECT_EQ(of_decimal("floor", "-2.5"), "-3");
  EXPECT_EQ(of_decimal("trunc", "-2.5"), "-2");
  EXPECT_EQ(result(call("round", {decimal("129.995"), integer(2)})), "130.00");
  EXPECT_EQ(result(call("trunc", {decimal("129.995"), integer(-1)})), "120");
  EXPECT_EQ(result(call("round", {typed(kFloat8, "2.5")})), "2");
  EXPECT_EQ(of_decimal("sqrt", "2"), "1.414213562373095");
  EXPECT_EQ(of_decimal("ln", "1.0000001"), "0.00000009999999500000033");
  EXPECT_EQ(result(call("power", {decimal("7"), integer(30)})), "22539340290692258087863249.000000000000");
  EXPECT_EQ(result(call("power", {decimal("1.05"), integer(12)})), "1.7958563260221292");
  EXPECT_EQ(name_of(call("sqrt", {integer(2)})->type()), "double precision");
  EXPECT_EQ(result(call("sqrt", {integer(-1)})), "!cannot take square root of a negative number");
  EXPECT_EQ(result(call("abs", {integer(-2147483648)})), "!integer out of range");
}

}  // namespace
}  // namespace weir::columnar::testing
