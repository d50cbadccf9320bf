#include "weir/shell/completion.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace weir::shell {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

const std::vector<Relation> kRelations = {
    {.schema = "", .name = "events", .kind = "source", .columns = {{"event", "text"}, {"user_id", "bigint"}, {"Tags", "jsonb"}}},
    {.schema = "", .name = "per_user", .kind = "view", .columns = {{"user_id", "bigint"}, {"looks", "bigint"}}},
    {.schema = "topics", .name = "shop.events", .kind = "table", .columns = {{"price", "numeric"}}},
    {.schema = "topics", .name = "my-topic", .kind = "table", .columns = {}},
};

std::vector<std::string> words(std::string_view before, std::string_view after = "") {
  const std::string functions[] = {"max(", "max_by(", "now()"};
  return completions_at(before, after, kRelations, functions).words;
}

// Property: only relations are offered where a relation is expected, and those in a schema only after the schema is typed.
TEST(Completion, relations) {
  EXPECT_THAT(words("SELECT * FROM "), ElementsAre("events", "per_user", "topics."));
  EXPECT_THAT(words("SELECT * FROM ev"), ElementsAre("events"));
  EXPECT_THAT(words("SELECT * FROM topics."), ElementsAre("topics.\"my-topic\"", "topics.shop.events"));
  EXPECT_THAT(words("SELECT * FROM topics.\"my-t"), ElementsAre("topics.\"my-topic\""));
  EXPECT_THAT(words("DROP MATERIALIZED VIEW pe"), ElementsAre("per_user"));
  EXPECT_THAT(words("SELECT * FROM CUMULATE(e"), ElementsAre("events"));
  EXPECT_THAT(words("DESCRIBE e"), ElementsAre("events"));
  EXPECT_THAT(words("\\d pe"), ElementsAre("per_user"));
}

// Property: the columns offered belong to relations named in the statement, before or after the cursor.
TEST(Completion, columns) {
  EXPECT_THAT(words("SELECT us", " FROM events"), ElementsAre("user_id"));
  EXPECT_THAT(words("SELECT loo", " FROM events"), IsEmpty());
  EXPECT_THAT(words("SELECT *\nFROM per_user WHERE loo"), ElementsAre("looks"));
  EXPECT_THAT(words("SELECT events.ta", " FROM events"), ElementsAre("events.\"Tags\""));
  EXPECT_THAT(words("SELECT pri", " FROM topics.shop.events"), ElementsAre("price"));
}

// Property: the server's functions are offered in an expression, but not as relations.
TEST(Completion, functions) {
  EXPECT_THAT(words("SELECT MAX"), ElementsAre("max(", "max_by("));
  EXPECT_THAT(words("SELECT * FROM max"), IsEmpty());
}

// Property: keywords follow the case of the typed prefix.
TEST(Completion, keywords) {
  EXPECT_THAT(words("sel"), ElementsAre("select"));
  EXPECT_THAT(words("SEL"), ElementsAre("SELECT"));
  EXPECT_THAT(words("SHOW "), testing::Contains("MATERIALIZED VIEWS"));
  EXPECT_THAT(words("SELECT * FROM events ORDER BY user_id DESC LI"), testing::Contains("LIMIT"));
  EXPECT_THAT(words("\\ti"), ElementsAre("\\timing"));
}

// Property: nothing is offered inside a string or comment.
TEST(Completion, not_in_strings_or_comments) {
  EXPECT_THAT(words("SELECT 'ev"), IsEmpty());
  EXPECT_THAT(words("/* FROM ev"), IsEmpty());
}

// Property: a completion replaces the typed word, including its quotes.
TEST(Completion, replaces_the_word) {
  EXPECT_EQ(completions_at("SELECT * FROM topics.\"my-t", "", kRelations, {}).prefix_length, 12u);
  EXPECT_EQ(completions_at("SELECT * FROM ", "", kRelations, {}).prefix_length, 0u);
}

}  // namespace
}  // namespace weir::shell
