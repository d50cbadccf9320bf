#include "weir/node/sql/codec.h"

#include <gtest/gtest.h>

#include "weir/node/sql/messages.h"
#include "weir/node/sql/session_relay.h"

namespace weir::node {
namespace {

ReadViews::Response sample_views() {
  using columnar::TypeKind;
  engine::ViewRows rows;
  rows.schema.fields = {{"price", {.kind = TypeKind::kNumeric, .precision = 10, .scale = 2}},
                        {"note", {.kind = TypeKind::kText}}};
  rows.key = {1};
  rows.rows = {
      {{rows.schema.fields[0].type, columnar::Numeric::of(-1999, 2)}, {rows.schema.fields[1].type, std::string("a\0b", 3)}},
      {{rows.schema.fields[0].type, {}}, {rows.schema.fields[1].type, std::string()}}};
  rows.frontier.epoch = UINT64_MAX;
  rows.warnings = {"incomplete"};
  const Error error = Error(ErrorCode::kNotFound, "no such view")
                          .with(SqlState::kUndefinedTable)
                          .with(SqlDetail{.summary = "summary", .hint = "hint", .position = 7});
  return {rows, fail(error)};
}

// Property: values and errors arrive as they were sent, with SQLSTATE and detail. Fails if a field is dropped or narrowed.
TEST(SqlLinkCodec, values_and_errors_arrive_unchanged) {
  const auto views = decode_message<ReadViews::Response>(encode_message(sample_views()));
  ASSERT_TRUE(views && views->size() == 2 && views->front() && !views->back());
  const engine::ViewRows& rows = *views->front();
  EXPECT_EQ(rows.schema, sample_views().front()->schema);
  EXPECT_EQ(rows.key, std::vector<size_t>{1});
  EXPECT_EQ(columnar::text_of(rows.rows.at(0).at(0)), "-19.99");
  EXPECT_EQ(columnar::text_of(rows.rows.at(0).at(1)), std::string("a\0b", 3));
  EXPECT_TRUE(rows.rows.at(1).at(0).is_null());
  EXPECT_FALSE(rows.rows.at(1).at(1).is_null());
  EXPECT_EQ(rows.frontier.epoch, UINT64_MAX);
  EXPECT_EQ(rows.frontier.watermark, streams::kNoTime);
  EXPECT_EQ(rows.warnings, engine::Warnings{"incomplete"});
  const Error& error = views->back().error();
  EXPECT_EQ(error.describe(), Error(ErrorCode::kNotFound, "no such view").describe());
  EXPECT_EQ(error.sql_state(), SqlState::kUndefinedTable);
  ASSERT_NE(error.sql_detail(), nullptr);
  EXPECT_EQ(error.sql_detail()->hint, "hint");
  EXPECT_EQ(error.sql_detail()->position, 7U);
}

// Property: a damaged message from the SQL process cannot crash the broker, and a truncated one is always an error. Fails if a
// count or a variant index is trusted.
TEST(SqlLinkCodec, corrupt_messages_are_handled_safely) {
  const Bytes whole = encode_message(sample_views());
  for (size_t at = 0; at < whole.size(); ++at) {
    EXPECT_FALSE(decode_message<ReadViews::Response>(ByteView(whole).first(at))) << at;
    for (const int value : {0x00, 0x01, 0x7E, 0xFF}) {
      Bytes damaged = whole;
      damaged[at] = static_cast<std::byte>(value);
      (void)decode_message<ReadViews::Response>(damaged);
    }
  }
  EXPECT_FALSE(decode_message<BrokerRequest>(encode_message(std::variant_size_v<BrokerRequest>)));
}

// Property: the relay knows where PostgreSQL messages end, however reads split them. Fails if an error would be inserted into
// the middle of a message.
TEST(SessionRelay, finds_message_boundaries) {
  const std::string bytes(
      "D\0\0\0\7abc"
      "n\0\0\0\4"
      "Z\0\0\0\5I",
      19);
  for (size_t split = 0; split <= bytes.size(); ++split) {
    MessageBoundaries messages;
    messages.feed(as_bytes(bytes).first(split));
    EXPECT_EQ(messages.is_at_boundary(), split == 0 || split == 8 || split == 13 || split == 19) << split;
    messages.feed(as_bytes(bytes).subspan(split));
    EXPECT_TRUE(messages.is_at_boundary());
    EXPECT_EQ(messages.last_type(), 'Z');
  }
}

}  // namespace
}  // namespace weir::node
