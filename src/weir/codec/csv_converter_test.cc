#include "weir/codec/csv_converter.h"

#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "weir/base/prng.h"
#include "weir/codec/csv_number.h"
#include "weir/codec/json.h"

namespace weir::codec {
namespace {

// The objects one after the other, followed by the error if there is one.
std::string convert_csv_in_pieces(std::string_view input, const CsvOptions& options, size_t piece_bytes, size_t inspected_bytes) {
  CsvConverter csv(options, inspected_bytes);
  std::string out;
  const auto failed = [&](const Error& error) { return out + "line " + std::to_string(csv.line()) + ": " + error.message(); };
  for (bool is_over = false; !is_over;) {
    const std::string_view piece = input.substr(0, piece_bytes);
    input.remove_prefix(piece.size());
    is_over = piece.empty();
    if (const Result<void> added = csv.add(piece); !added) return failed(added.error());
    for (;;) {
      const auto object = csv.next();
      if (!object) return failed(object.error());
      if (!*object) break;
      EXPECT_TRUE(parse_json(**object).has_value()) << **object;
      out += **object;
    }
  }
  return out;
}

// Also checks that the result does not depend on the size of the pieces.
std::string convert_csv(std::string_view input, std::string_view option = {}, std::string_view value = {}) {
  CsvOptions options;
  EXPECT_TRUE(option.empty() || options.set(option, value).has_value());
  std::string whole = convert_csv_in_pieces(input, options, input.size(), CsvConverter::kInspectedBytes);
  EXPECT_EQ(convert_csv_in_pieces(input, options, 1, CsvConverter::kInspectedBytes), whole) << input;
  return whole;
}

// Property: every way of saving a table gives the same objects. Fails if a title becomes the header, or 1.234,50 is not 1234.50.
TEST(CsvConverter, variants_give_the_same_objects) {
  for (const std::string_view input : {
           "id,name,price\n1,\"Hat, red\",1234.50\n2,Café,\n",
           "\uFEFFid,name,price\r\n1,\"Hat, red\",\"1,234.50\"\r\n2,Café,NA",
           "id;name;price\r1;Hat, red;1.234,50\r2;Café;\r",
           "sep=|\nid|name|price|\n1|Hat, red|1'234.50|\n2|Café||\n",
           "Sales, March\n\nid\tname\tprice\n\n1\tHat, red\t1 234,50\n\t\t\n2\tCafé\n",
           ";Sales;;;\n;Account;77;;\n;;;;\n;id;name;;price\n;1;Hat, red;;1234,50\n;2;Café;;\n",
           "# exported\nid, name, price\n1, \"Hat, red\", 1234.50\n# more\nid, name, price\n2, Café, \n",
           "\"id\",\"name\",\"price\"\n\"1\",\"Hat, red\",\"1234.50\"\n\"2\",\"Café\",\"\"\n",
       })
    EXPECT_EQ(convert_csv(input), R"({"id":1,"name":"Hat, red","price":1234.50}{"id":2,"name":"Café","price":null})") << input;
}

// Property: UTF-16 is decoded in both byte orders. Fails if a surrogate pair is split between two pieces.
TEST(CsvConverter, reads_utf16) {
  const std::u16string text = u"\uFEFFa\n" + std::u16string(200, u'x') + u"\U0001F600\n";
  for (const int first_shift : {0, 8}) {
    std::string bytes;
    for (const char16_t unit : text)
      bytes += {static_cast<char>(unit >> first_shift), static_cast<char>(unit >> (8 - first_shift))};
    EXPECT_EQ(convert_csv(bytes), "{\"a\":\"" + std::string(200, 'x') + "\U0001F600\"}");
  }
}

// Property: a column's type never changes the meaning of a value. Fails if an identifier becomes a number.
TEST(CsvConverter, types_preserve_values) {
  for (const char* text : {"007", "+4915112345", "1234567890123456", "12E3", "10.100.200.250", "612 345 678", "1,2,3", "5.", "-"})
    EXPECT_FALSE(csv_number(text, '.') || csv_number(text, ',')) << text;
  EXPECT_EQ(csv_number("-12,34,567.5e-3", '.'), "-1234567.5e-3");
  const std::pair<const char*, const char*> cases[] = {
      {"zip\n12345\n01234\n", R"({"zip":"12345"}{"zip":"01234"})"},
      {"a\n1,5\n2,125\n", R"({"a":1.5}{"a":2.125})"},
      {"a\n(7.25)\n7.25-\n", R"({"a":-7.25}{"a":-7.25})"},
      {"a;b\n1.234;0,5\n", R"({"a":1234,"b":0.5})"},
      {"a,b\n1.234,TRUE\n", R"({"a":1.234,"b":true})"},
      {"a;b\n1.5;NA\n1,5;x\n", R"({"a":"1.5","b":"NA"}{"a":"1,5","b":"x"})"},
      {",a,a,2026\n0,\"\",5\" disk,\"x\n\"\"y\"\"\"\n", R"({"column_1":0,"a":"","a_3":"5\" disk","2026":"x\n\"y\""})"},
      {"Staff\nname,age\nAnn,41\n", R"({"name":"Ann","age":41})"},
      {"Staff\n\nname,city\nAnn,Rome\n", R"({"name":"Ann","city":"Rome"})"},
      {"Staff,\nname,city\nAnn,Rome\n", R"({"name":"Ann","city":"Rome"})"},
      {"city\nParis\nWashington, DC\n", R"({"city":"Paris"}{"city":"Washington, DC"})"},
  };
  for (const auto& [input, expected] : cases) EXPECT_EQ(convert_csv(input), expected) << input;
}

// Property: a file has one decimal mark, and a reading that rests on other columns has a warning. Fails if 7.125 becomes 7125, if
// a list becomes a fraction, or if a separator is dropped in silence.
TEST(CsvConverter, columns_agree_on_the_decimal_mark) {
  const struct {
    const char *input, *objects, *note;
  } cases[] = {
      {"ph,g\n7.125,\"1,2\"\n6.875,\"3,4\"\n", R"({"ph":7.125,"g":"1,2"}{"ph":6.875,"g":"3,4"})", R"("g" is read as text)"},
      {"a,g\n1.5,\"1,2\"\n2.25,\"3,14\"\n", R"({"a":1.5,"g":"1,2"}{"a":2.25,"g":"3,14"})", R"("g" is read as text)"},
      {"a,g\n1.5,\"101,102\"\n", R"({"a":1.5,"g":101102})", R"(line 2: "101,102" in column "g" is read as 101102)"},
      {"a;lat\n1,5;48.137\n2,25;52.520\n", R"({"a":1.5,"lat":48137}{"a":2.25,"lat":52520})", "--text-columns lat"},
      {"a;b\n1,5;1.234\n2;1.234,5\n", R"({"a":1.5,"b":1234}{"a":2,"b":1234.5})", nullptr},
      {"a;b\n1,5;1,234\n", R"({"a":1.5,"b":1.234})", nullptr},
      {"a,b\n\"1,5\",2\n", R"({"a":1.5,"b":2})", nullptr},
  };
  for (const auto& one : cases) {
    EXPECT_EQ(convert_csv(one.input), one.objects);
    CsvConverter csv({});
    ASSERT_TRUE(csv.add(one.input) && csv.add({}));
    while (csv.next().value_or(std::nullopt)) continue;
    const std::vector<std::string> notes = csv.notes();
    ASSERT_EQ(notes.size(), one.note == nullptr ? 0U : 1U) << one.input;
    EXPECT_TRUE(notes.empty() || notes[0].contains(one.note)) << notes[0];
  }
  EXPECT_EQ(convert_csv("a;lat\n1,5;48.137\n", "text-columns", "lat"), R"({"a":1.5,"lat":"48.137"})");
  EXPECT_EQ(convert_csv("a,b\n1.234,\"1,5\"\n", "decimal", "comma"), R"({"a":1234,"b":1.5})");
  std::string input = "a,b,c\n";
  while (input.size() < 100'000) input += "1,2," + std::string(500, 'x') + "\n";
  EXPECT_TRUE(convert_csv_in_pieces(input + "7.125,\"1,2\",y\n", {}, 4096, 80'000).ends_with(R"({"a":7.125,"b":"1,2","c":"y"})"));
}

// Property: an ambiguous file yields no object, and the option that its error names settles it. Fails if the reader guesses.
TEST(CsvConverter, errors_name_the_line_and_the_option) {
  const struct {
    const char *input, *line, *option, *value, *settled;
  } cases[] = {
      {"a;b\nx;1\ny;1.234\n", "line 3: ", "decimal", "comma", R"({"a":"x","b":1}{"a":"y","b":1234})"},
      {"a,b\nx,\"1,234\"\n", "line 2: ", "decimal", "point", R"({"a":"x","b":1234})"},
      {"a;b,c\nx;y,z\n", "line 1: ", "delimiter", "comma", R"({"a;b":"x;y","c":"z"})"},
      {"msg\nhello, world\nfoo, bar\nbaz, q\n", "line 1: ", "delimiter", "none",
       R"({"msg":"hello, world"}{"msg":"foo, bar"}{"msg":"baz, q"})"},
      {"film\nAlien, 1979\nHeat, 1995\n", "line 1: ", "delimiter", "none", R"({"film":"Alien, 1979"}{"film":"Heat, 1995"})"},
      {"Staff\nname;city\nAnn;Rome\n", "line 1: ", "skip-lines", "1", R"({"name":"Ann","city":"Rome"})"},
      {"a;b\n1,5;3.14\n", "line 2: ", "decimal", "comma", R"({"a":1.5,"b":"3.14"})"},
      {"1,Hat\n", "line 1: ", "columns", "id,name", R"({"id":1,"name":"Hat"})"},
      {"\nsize,38\nS,4\n", "line 2: ", "skip-lines", "1", R"({"size":"S","38":4})"},
      {"a\n\x80\n\xC3\xA9\n", "line 2: ", "encoding", "windows-1252", R"({"a":"€"}{"a":"Ã©"})"},
  };
  for (const auto& one : cases) {
    const std::string error = convert_csv(one.input);
    EXPECT_TRUE(error.starts_with(one.line) && error.contains(std::string("--") + one.option)) << error;
    EXPECT_EQ(convert_csv(one.input, one.option, one.value), one.settled);
  }
  EXPECT_TRUE(convert_csv("a,b\n\"x\ny\",1\nz,2,3\n").starts_with("line 4: the row has 3 fields"));
  EXPECT_EQ(convert_csv("a,b\nx,1\ny,\"2\n"), "line 3: a quoted field has no closing quote");
  EXPECT_EQ(convert_csv("a\n1\n", "text-columns", "a"), R"({"a":"1"})");
}

// Property: after the inspected input, a value of another type stays text and an ambiguous one is an error. Fails on a guess.
TEST(CsvConverter, does_not_guess_after_the_inspected_input) {
  std::string input = "a;b\n";
  while (input.size() < 100'000) input += "1;" + std::string(500, 'x') + "\n";
  EXPECT_TRUE(convert_csv_in_pieces(input + "007;y\n", {}, 4096, 80'000).ends_with(R"({"a":"007","b":"y"})"));
  EXPECT_TRUE(convert_csv_in_pieces(input + "0,5;y\n1.234;y\n", {}, 4096, 80'000).ends_with(R"({"a":1234,"b":"y"})"));
  EXPECT_TRUE(convert_csv_in_pieces(input + "1.234;y\n", {}, 4096, 80'000).contains(R"(x"}line 201: "1.234" in column "a")"));
}

// Property: the work is proportional to the input. Fails if each row of two bytes is filled to thousands of fields.
TEST(CsvConverter, limits_the_missing_fields) {
  CsvOptions options;
  options.delimiter = ',';
  std::string input = "a" + std::string(9999, ',') + "\n";
  for (int row = 0; row < 200; ++row) input += "x\n";
  EXPECT_TRUE(convert_csv_in_pieces(input, options, input.size(), CsvConverter::kInspectedBytes)
                  .starts_with("line 107: the rows have far fewer fields than the 10000 columns"));
}

// Property: any input gives valid JSON or an error, whatever its pieces. Fails if a quote or CR at the end of a piece is misread.
TEST(CsvConverter, accepts_or_rejects_any_input) {
  constexpr std::string_view kParts[] = {",", ";", "\"", "\r", "\n", " ", "a", "1", ".", "234", "\xE9", "# ", "-"};
  Prng random(30);
  for (int round = 0; round < 300; ++round) {
    std::string input = std::string(260, 'h') + ",b,c\n";
    for (int i = 0; i < 12; ++i) input += kParts[random.below(std::size(kParts))];
    convert_csv(input, "delimiter", ",");
    convert_csv(std::string_view(input).substr(265));
  }
}

// Property: the output is proportional to the input. Fails if a long heading is repeated for any number of short rows.
TEST(CsvConverter, rejects_a_header_that_outweighs_the_rows) {
  std::string text = std::string(500'000, 'a') + ",b\n";
  for (int i = 0; i < 200; ++i) text += "1,2\n";
  EXPECT_TRUE(convert_csv_in_pieces(text, {}, text.size(), CsvConverter::kInspectedBytes).contains("column names"));
}

}  // namespace
}  // namespace weir::codec
