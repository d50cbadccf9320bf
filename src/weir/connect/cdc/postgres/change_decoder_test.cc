// Tests the pure parts of the PostgreSQL source with constructed pgoutput messages.
#include "weir/connect/cdc/postgres/change_decoder.h"

#include <set>
#include <tuple>

#include <gtest/gtest.h>

#include "weir/codec/json.h"
#include "weir/connect/cdc/stale_keys.h"
#include "weir/postgres/wire.h"

namespace weir::connect::cdc {
namespace {

using Texts = std::vector<std::string>;

// Feeds messages about the table t (id integer PRIMARY KEY, note text) to a decoder.
struct DecoderDriver {
  static constexpr uint32_t kOid = 77;

  explicit DecoderDriver(Position position = {{.tables = std::vector<TableProgress>(1)}, {}, {}}) : decoder(std::move(position)) {
    CapturedTable table{.name = {"public", "t"}, .oid = kOid, .source_fields = source_fields("s", "db", "public", "t")};
    table.format.add({"id", 23}, value_type_of(23, -1, false, 2));
    table.format.add({"note", 25}, {});
    table.format.key = {0};
    decoder.set_tables({table});
    Writer out = start('R');
    out.u32(kOid);
    out.bytes(as_bytes(std::string_view("public\0t\0d\0\2", 12)));
    for (const RowFormat::Field& field : table.format.fields) {
      out.i8(field.column.name == "id" ? 1 : 0);
      postgres::write_cstring(out, field.column.name);
      out.u32(field.column.type);
      out.i32(-1);
    }
    feed(out);
  }
  static Writer start(char kind) {
    Writer out;
    out.i8(static_cast<int8_t>(kind));
    return out;
  }
  // Each truncated form of the message must be rejected.
  void feed(const Writer& out) {
    PgoutputMessage scratch;
    for (size_t size = 0; size < out.size(); ++size) EXPECT_FALSE(parse_pgoutput(out.view().first(size), scratch));
    EXPECT_TRUE(decoder.on_message(1, out.view()));
  }
  // The commit record of transaction N takes the WAL from 100 N to 100 N + 10.
  void begin(uint32_t xid, int64_t time_us = 0) {
    Writer out = start('B');
    out.i64(int64_t{xid} * 100);
    out.i64(time_us);
    out.u32(xid);
    feed(out);
  }
  void commit(uint32_t xid) {
    Writer out = start('C');
    out.i8(0);
    for (const int64_t field : {int64_t{xid} * 100, int64_t{xid} * 100 + 10, int64_t{0}}) out.i64(field);
    feed(out);
  }
  // A tuple is its tag and its values; "n" is NULL and "u" an unchanged TOAST value.
  void change(char kind, const std::vector<Texts>& tuples) {
    Writer out = start(kind);
    out.u32(kOid);
    for (const Texts& tuple : tuples) {
      out.bytes(as_bytes(tuple[0]));
      out.u16(2);
      for (const std::string& value : {tuple[1], tuple[2]}) {
        if (value != "n" && value != "u") {
          out.i8('t');
          out.u32(static_cast<uint32_t>(value.size()));
        }
        out.bytes(as_bytes(value));
      }
    }
    feed(out);
  }
  void marker() {
    Writer out = start('M');
    out.bytes(as_bytes(std::string_view("\1\0\0\0\0\0\0\0\0weir\0\0\0\0\1m", 19)));
    feed(out);
  }
  // "u {"id":1} note" for each record, and "-" for a tombstone.
  Texts take() {
    const SourceBatch batch = decoder.take_batch();
    Texts records;
    size_t at = 0;
    for (const SourceBatch::Record& record : batch.records) {
      const std::string key = batch.bytes.substr(at, record.key_size);
      at += record.key_size;
      records.emplace_back("-");
      if (record.value_size == SourceBatch::kNull) continue;
      const codec::JsonValue value = codec::parse_json(batch.bytes.substr(at, record.value_size)).value();
      at += record.value_size;
      const codec::JsonValue* note = value.field("after")->field("note");
      records.back() = value.field("op")->text + " " + key + (note != nullptr ? " " + note->text : "");
    }
    return records;
  }

  ChangeDecoder decoder;
};

// Property: after a restart at any change, the rest of the transaction follows exactly once, and a keepalive inside a transaction
// does not advance the position. Fails if changes are counted wrongly, or the position loses a field.
TEST(PostgresChanges, continue_inside_a_transaction) {
  const Texts all = {R"(c {"id":0} a)", R"(c {"id":1} a)", R"(c {"id":2} a)"};
  for (int written = 0; written <= 3; ++written) {
    DecoderDriver first;
    first.decoder.on_keepalive(50);
    first.begin(5);
    for (int id = 0; id < written; ++id) first.change('I', {{"N", std::to_string(id), "a"}});
    first.decoder.on_keepalive(600);
    EXPECT_EQ(first.decoder.position().lsn, 50u);
    Texts records = first.take();

    DecoderDriver second(parse_position(position_text(first.decoder.position())).value());
    EXPECT_EQ(second.decoder.is_at_boundary(), written == 0);
    second.begin(5);
    for (int id = 0; id < 3; ++id) second.change('I', {{"N", std::to_string(id), "a"}});
    EXPECT_FALSE(second.decoder.is_at_boundary());
    second.commit(5);
    EXPECT_TRUE(second.decoder.is_at_boundary());
    for (const std::string& record : second.take()) records.push_back(record);
    EXPECT_EQ(records, all);
    EXPECT_EQ(second.decoder.position().lsn, 510u);
    EXPECT_EQ(second.decoder.position().partial_changes, 0u);
  }
}

// Property: a changed key deletes the old one, an unchanged TOAST value comes from the old row or from the table, and the order
// is kept. Fails if such a value becomes NULL, or a completed row is written after a later change.
TEST(PostgresChanges, complete_rows_in_order) {
  DecoderDriver driver;
  driver.begin(5);
  driver.change('U', {{"O", "1", "large"}, {"N", "1", "u"}});
  driver.change('U', {{"K", "1", "n"}, {"N", "2", "u"}});
  driver.change('U', {{"N", "3", "u"}});
  driver.change('D', {{"K", "3", "n"}});
  std::vector<IncompleteRow>& incomplete = driver.decoder.incomplete_rows();
  ASSERT_EQ(incomplete.size(), 2u);
  incomplete[0].values[1] = "read";
  incomplete[0].exists = true;
  EXPECT_EQ(driver.take(), (Texts{R"(u {"id":1} large)", R"(d {"id":1})", "-", R"(c {"id":2} read)",
                                  R"(u {"id":3} __debezium_unavailable_value)", R"(d {"id":3})", "-"}));
}

// Property: a chunk does not overwrite a change that it could not see, even one received before the chunk was read. Fails if only
// the changes between reading the chunk and its marker are considered.
TEST(PostgresSnapshot, omits_rows_of_invisible_transactions) {
  DecoderDriver driver;
  SnapshotMerge& merge = driver.decoder.merge();
  driver.decoder.begin_snapshot(0);
  merge.set_horizon(4);
  merge.observe(*Visibility::parse("3:5:3"));
  EXPECT_FALSE(merge.may_read_chunk());
  merge.observe(*Visibility::parse("5:5:"));
  ASSERT_TRUE(merge.may_read_chunk());
  for (const uint32_t xid : {5u, 6u}) {
    driver.begin(xid);
    driver.change('U', {{"N", std::to_string(xid), "new"}});
    driver.commit(xid);
  }
  driver.take();
  merge.set_chunk({.marker = "m",
                   .visibility = *Visibility::parse("5:7:5"),
                   .rows = {{R"({"id":5})", R"({"note":"old"})"}, {R"({"id":6})", R"({"note":"new"})"}},
                   .last_key = {"6"}});
  driver.marker();
  EXPECT_EQ(driver.take(), Texts{R"(r {"id":6} new)"});
  EXPECT_EQ(driver.decoder.position().tables[0].cursor, Texts{"6"});
  driver.marker();
  EXPECT_EQ(driver.take(), Texts{});
}

// Property: 32-bit transaction IDs are compared correctly across their wraparound.
TEST(PostgresSnapshot, handles_wraparound) {
  const Visibility visibility = *Visibility::parse("4294967294:4294967301:4294967294,4294967299");
  EXPECT_TRUE(visibility.sees(4294967295u));
  EXPECT_TRUE(visibility.sees(4));
  for (const uint32_t xid : {4294967294u, 3u, 5u, 6u}) EXPECT_FALSE(visibility.sees(xid)) << xid;
}

// Property: exactly the live keys of other generations are found, also when they do not fit in memory at once.
TEST(PostgresSnapshot, finds_stale_keys_within_a_memory_limit) {
  constexpr int kKeys = 300;
  std::multiset<std::string> expected;
  for (int i = 0; i < kKeys; i += 3) expected.insert(std::to_string(i));
  StaleKeys stale(2, 2000);
  std::multiset<std::string> found;
  int scans = 0;
  for (; stale.begin_scan(); ++scans) {
    for (int i = 0; i < kKeys; ++i) stale.on_record(std::to_string(i), R"(,"generation":2,"generation":1})");
    for (int i = 1; i < kKeys; i += 3) stale.on_record(std::to_string(i), R"(,"generation":2})");
    for (int i = 2; i < kKeys; i += 3) stale.on_record(std::to_string(i), std::nullopt);
    while (const auto key = stale.take()) found.insert(*key);
  }
  EXPECT_GT(scans, 1);
  EXPECT_EQ(found, expected);
}

// Property: each value becomes valid JSON with the same meaning. Fails if a special value is dropped or written as a number.
TEST(PostgresValues, convert_to_json) {
  const std::tuple<uint32_t, bool, const char*, const char*> cases[] = {
      {790, false, "-$1,234.50", "-1234.50"},
      {790, false, "($0.05)", "-0.05"},
      {1700, false, "NaN", R"("NaN")"},
      {701, false, "-Infinity", R"("-Infinity")"},
      {1184, false, "2026-03-29 01:30:00.5+00", R"("2026-03-29T01:30:00.5Z")"},
      {1114, false, "0044-03-15 12:00:00 BC", R"("0044-03-15 12:00:00 BC")"},
      {17, true, R"({"\\x00ff",NULL})", R"(["AP8=",null])"},
      {16, true, "{{t},{f}}", R"("{{t},{f}}")"},
      {25, false, "a\"\n", R"("a\"\n")"},
  };
  for (const auto& [oid, is_array, text, expected] : cases) {
    std::string json;
    append_json_value(json, value_type_of(oid, -1, is_array, 2), text);
    EXPECT_EQ(json, expected);
  }
}

// Property: versions stay in commit order across restarts, unless the clock was far ahead. Fails if a replaced version could win,
// or the deletes of a cleanup lose their time.
TEST(PostgresChanges, are_dated_in_order) {
  constexpr int64_t kYear2000Seconds = 946'684'800;
  DecoderDriver driver;
  for (const auto& [clock, expected] : {std::pair<int64_t, int64_t>{500, 500}, {499, 500}, {501, 501}, {100, 100}}) {
    driver.begin(5, clock * 1'000'000);
    driver.commit(5);
    DecoderDriver restarted(parse_position(position_text(driver.decoder.position())).value());
    restarted.decoder.delete_stale_row(0, R"({"id":1})");
    EXPECT_EQ(restarted.decoder.take_batch().records.back().valid_from_us, (kYear2000Seconds + expected) * 1'000'000);
  }
}

}  // namespace
}  // namespace weir::connect::cdc
