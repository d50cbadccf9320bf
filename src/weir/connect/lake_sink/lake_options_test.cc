#include "weir/connect/lake_sink/lake_options.h"

#include <gtest/gtest.h>

#include "weir/connect/options.h"

namespace weir::connect {
namespace {

Result<LakeOptions> lake_options_of(std::vector<streams::ConnectorOption> written) {
  using enum columnar::TypeKind;
  Options options({{"connector", "lake"}, std::move(written)});
  return read_lake_options(options, {{{"id", {kBigint}}, {"at", {kTimestamptz}}, {"At", {kDate}}}});
}

// Property: a URL gives its bucket and its path, and is rejected if readers of Iceberg tables would understand it differently.
TEST(LakeOptions, read_the_url) {
  const std::pair<const char*, const char*> cases[] = {
      {"file:///data/t/", " /data/t"},   {"file:///a%20b", " /a b"},    {"s3://bucket/a/b", "bucket a/b/"},
      {"s3://bucket", "bucket "},        {"/data/t", "invalid"},        {"file://host/t", "invalid"},
      {"s3://bucket/a/../b", "invalid"}, {"s3://bucket/a*", "invalid"}, {"file:///a%23b", "invalid"},
  };
  for (const auto& [url, expected] : cases) {
    const Result<LakeOptions> options = lake_options_of({{"url", url}});
    EXPECT_EQ(options ? options->bucket + " " + options->path : "invalid", expected) << url;
  }
}

// Property: partition_by takes day() of a column with a date, whose name is folded as in SQL.
TEST(LakeOptions, read_the_partitioning) {
  const std::pair<const char*, std::optional<size_t>> cases[] = {
      {"day(at)", 1}, {"DAY( At )", 1}, {"day(\"At\")", 2}, {"day(id)", {}}, {"day(other)", {}}, {"month(at)", {}}, {"", {}}};
  for (const auto& [text, expected] : cases) {
    const Result<LakeOptions> options = lake_options_of({{"url", "file:///t"}, {"partition_by", text}});
    EXPECT_EQ(options.has_value(), expected.has_value()) << text;
    EXPECT_EQ(options.value_or(LakeOptions()).partition_column, expected) << text;
  }
}

}  // namespace
}  // namespace weir::connect
