#include "weir/streams/state/epoch_record.h"

#include <gtest/gtest.h>

#include <fstream>
#include <sstream>

#include <fmt/format.h>

#include "weir/base/paths_test.h"
#include "weir/streams/state/replay.h"

namespace weir::streams {
namespace {

constexpr TimestampUs kExampleTime = 1'700'000'000'000'000;

LogCatalog example_catalog() { return {0, {{"events", "shop"}}, {{"counts", "count", {"groups"}}}}; }

Bytes bytes_of_record(EpochWriter record) {
  const SlabBuffer frame = std::move(record).finish();
  Bytes bytes;
  for (const ByteView part : frame.parts()) bytes.insert(bytes.end(), part.begin(), part.end());
  return bytes;
}

Bytes example_log() {
  EpochHeader head{.epoch = 1, .now = kExampleTime, .watermark = kExampleTime, .positions = {}, .stopped = {}};
  head.positions.push_back({{0, Uuid{1, 2}, PartitionIndex(0), Offset(3), LeaderEpoch(0)}, kExampleTime});
  head.source_watermarks = {kExampleTime};
  EpochWriter record(head);
  record.begin_table(0);
  record.row("a", "3");
  record.row("b", std::nullopt);
  record.end_table();
  record.begin_image(0);
  Bytes log = encode(example_catalog());
  const Bytes epoch = bytes_of_record(std::move(record));
  log.insert(log.end(), epoch.begin(), epoch.end());
  return log;
}

// The bytes of the example in the format document: the hexadecimal pairs at the start of each line.
std::string documented_example() {
  std::ifstream page(source_path("docs/formats/epoch-log.md"));
  std::stringstream text;
  text << page.rdbuf();
  const std::string all = text.str();
  std::istringstream lines(all.substr(all.find("```", all.find("## Example")) + 4));
  std::string bytes;
  for (std::string line; std::getline(lines, line) && line != "```";) {
    const auto is_pair = [&](size_t at) {
      return at + 1 < line.size() && std::isxdigit(line[at]) && std::isxdigit(line[at + 1]);
    };
    size_t at = 0;
    while (is_pair(at) && (at + 2 == line.size() || line[at + 2] == ' ')) {
      bytes += line.substr(at, 2);
      at += 3;
      if (at == 24 && at < line.size() && line[at] == ' ' && is_pair(at + 1)) ++at;  // two spaces follow the size
    }
  }
  return bytes;
}

// Lists the content of frames as text.
struct Listing final : FrameVisitor {
  Result<void> catalog(LogCatalog catalog) override {
    text += fmt::format("catalogue {} {} {}; ", catalog.epoch, catalog.sources.size(), catalog.dataflows.at(0).tables.at(0));
    return {};
  }
  Result<void> epoch(EpochHeader head) override {
    text += fmt::format("epoch {} {} next {}; ", head.epoch, head.durable, head.positions.at(0).position.next);
    return {};
  }
  void row(size_t table, std::string_view key, std::optional<std::string_view> row) override {
    text += fmt::format("{} {}={}; ", table, key, row.value_or("gone"));
  }
  void image(size_t range) override { text += fmt::format("image {}; ", range); }
  std::string text;
};

// Property: the example in docs/formats/epoch-log.md matches the encoder byte for byte, and can be decoded. Its checksums were
// computed by an independent program. Fails if any field moves.
TEST(EpochRecord, documented_example) {
  const Bytes log = example_log();
  std::string written;
  for (const std::byte one : log) written += fmt::format("{:02x}", static_cast<unsigned>(one));
  EXPECT_EQ(written, documented_example());

  Listing listing;
  ByteView rest = log;
  while (const std::optional<ByteView> body = frame_body(rest)) {
    ASSERT_TRUE(read_frame(*body, listing));
    rest = rest.subspan(kFrameHeaderBytes + body->size());
  }
  EXPECT_TRUE(rest.empty());
  EXPECT_EQ(listing.text, "catalogue 0 1 groups; epoch 1 0 next 3; 0 a=3; 0 b=gone; image 0; ");
}

// Property: the single watermark of a log in format 1 holds for each of its sources, and the log continues in format 2, where
// watermarks follow their sources by name. Fails when an old log is rejected, or watermarks are matched by number.
TEST(EpochRecord, watermarks_of_both_formats_are_restored) {
  constexpr std::string_view kExampleInFormat1 =
      "00000000000000265f17e60c01010001066576656e74730473686f700106636f756e747305636f756e74010667726f757073"
      "000000000000003eb335900f02020200060a24181e400000060a24181e400001000000000000000001000000000000000200"
      "06008080f281838985060001026102330262000000010000";
  Bytes old;
  for (size_t at = 0; at < kExampleInFormat1.size(); at += 2)
    old.push_back(static_cast<std::byte>(std::stoi(std::string(kExampleInFormat1.substr(at, 2)), nullptr, 16)));
  LogCatalog wanted = example_catalog();
  wanted.sources = {{"mails", "mail"}, {"events", "shop"}};
  Table groups("groups", Table::Order::kHashed);
  const std::vector<Table*> tables = {&groups};
  Replay replay(wanted, tables);
  const auto apply = [&](ByteView rest) {
    while (const std::optional<ByteView> body = frame_body(rest)) {
      FrameCursor frame(*body);
      ASSERT_TRUE(replay.apply_some(frame, SIZE_MAX));
      rest = rest.subspan(kFrameHeaderBytes + body->size());
    }
    EXPECT_TRUE(rest.empty());
  };
  apply(old);
  EXPECT_EQ(groups.find("a"), "3");
  EXPECT_EQ(replay.recovered().source_watermarks, (std::vector<TimestampUs>{kNoTime, kExampleTime}));

  LogCatalog next = example_catalog();
  next.sources.push_back({"mails", "mail"});
  apply(encode(next));
  apply(bytes_of_record(EpochWriter({.epoch = 2, .watermark = 5, .positions = {}, .stopped = {}, .source_watermarks = {7, 9}})));
  EXPECT_EQ(replay.recovered().source_watermarks, (std::vector<TimestampUs>{9, 7}));
}

// Property: a body that is truncated at any byte is rejected, even if its checksum happens to match. Fails if a partial frame is
// accepted, or if a count in it is trusted.
TEST(EpochRecord, a_truncated_body_is_rejected) {
  const Bytes log = example_log();
  const size_t catalog = frame_body(log)->size();
  for (const ByteView body : {*frame_body(log), *frame_body(ByteView(log).subspan(kFrameHeaderBytes + catalog))}) {
    for (size_t size = 0; size < body.size(); ++size) {
      Listing listing;
      EXPECT_FALSE(read_frame(body.first(size), listing)) << size;
    }
  }
}

}  // namespace
}  // namespace weir::streams
