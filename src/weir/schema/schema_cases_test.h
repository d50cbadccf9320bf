// Helpers for the tables of schema tests. In a case, ' stands for ".
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <initializer_list>
#include <string>
#include <vector>

#include "weir/schema/schema.h"

namespace weir::schema {

inline std::string with_quotes(std::string text) {
  std::ranges::replace(text, '\'', '"');
  return text;
}

inline std::string repeated(std::string_view text, size_t count) {
  std::string all;
  for (size_t i = 0; i < count; ++i) all += text;
  return all;
}

inline std::string from_hex(const std::string& hex) {
  std::string bytes;
  for (size_t i = 0; i < hex.size(); i += 2) bytes += static_cast<char>(std::stoi(hex.substr(i, 2), nullptr, 16));
  return bytes;
}

struct SchemaCase {
  std::string first;
  std::string second;
  std::string expected = {};
};

struct SchemaCases {
  SchemaType type;
  std::string header = {};  // precedes every schema
  std::vector<Reference> references = {};

  Result<std::shared_ptr<const Schema>> parse(const std::string& text) const {
    return parse_schema(type, with_quotes(header + text), references);
  }

  // Also checks that the stored text is stable.
  std::shared_ptr<const Schema> valid(const std::string& text) const {
    const auto schema = parse(text);
    EXPECT_TRUE(schema) << text << ": " << schema.error().message();
    EXPECT_EQ(parse_schema(type, schema.value()->text(), references).value()->text(), schema.value()->text());
    return schema.value();
  }

  // A schema, and a part of its error.
  void rejects(std::initializer_list<SchemaCase> cases) const {
    for (const SchemaCase& one : cases) {
      const auto schema = parse(one.first);
      EXPECT_THAT(schema ? "accepted" : schema.error().message(), testing::HasSubstr(with_quotes(one.second)))
          << one.first.substr(0, 200);
    }
  }

  // The reader, the writer, and a part of the first reason if they are incompatible.
  void compares(std::initializer_list<SchemaCase> cases) const {
    for (const SchemaCase& one : cases) {
      const std::vector<std::string> reasons = valid(one.first)->incompatibilities(*valid(one.second));
      EXPECT_THAT(reasons.empty() ? "is compatible" : with_quotes(reasons[0]),
                  testing::HasSubstr(one.expected.empty() ? "is compatible" : with_quotes(one.expected)))
          << one.first << " reading " << one.second;
      EXPECT_THAT(valid(one.first)->incompatibilities(*valid(one.first)), testing::IsEmpty()) << one.first;
    }
  }

  // A schema, a payload in hex, and its JSON; or ! and a part of the error.
  void decodes(std::initializer_list<SchemaCase> cases) const {
    for (const SchemaCase& one : cases) {
      const Result<std::string> json = valid(one.first)->to_json(from_hex(one.second));
      const std::string actual = json ? *json : json.error().message();
      if (one.expected.starts_with('!'))
        EXPECT_TRUE(!json && actual.contains(one.expected.substr(1))) << one.first << ": " << actual;
      else
        EXPECT_EQ(actual, with_quotes(one.expected)) << one.first;
    }
  }
};

}  // namespace weir::schema
