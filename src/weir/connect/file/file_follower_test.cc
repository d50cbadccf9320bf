// Tests FileFollower on the files of a temporary directory.
#include "weir/connect/file/file_follower.h"

#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace weir::connect {
namespace {

class FileFollowerTest : public testing::Test {
 protected:
  void SetUp() override {
    std::string pattern = testing::TempDir() + "weir-follower-XXXXXX";
    ASSERT_NE(::mkdtemp(pattern.data()), nullptr);
    dir_ = std::filesystem::canonical(pattern).string() + "/";
    follower_.emplace(FilePosition{.path = "app.log"});
  }
  void TearDown() override { std::filesystem::remove_all(dir_); }

  // Each change is one second later than the previous one.
  void append(const std::string& name, const std::string& text) {
    std::ofstream(dir_ + name, std::ios::app) << text;
    std::filesystem::last_write_time(dir_ + name, began_ + std::chrono::seconds(++changes_));
  }
  void rename(const std::string& from, const std::string& to) { std::filesystem::rename(dir_ + from, dir_ + to); }
  void truncate() { std::filesystem::resize_file(dir_ + "app.log", 0); }
  void copy_and_truncate(const std::string& to) {
    std::filesystem::copy_file(dir_ + "app.log", dir_ + to);
    append(to, "");
    truncate();
  }
  void restart() { follower_.emplace(*parse_file_position(text_of(follower_->position()))); }

  // Reads, long after the last change, until the position no longer moves.
  std::string drain(size_t bytes_max = 5) {
    constexpr int64_t kFutureNs = INT64_MAX / 2;
    std::string text;
    for (std::string before; before != text_of(follower_->position());) {
      before = text_of(follower_->position());
      const Result<FileLines> lines = follower_->read(dir_ + "app.log", bytes_max, kFutureNs);
      if (!lines) return lines.error().describe();
      text += lines->text;
    }
    return text;
  }

  std::string dir_;
  std::optional<FileFollower> follower_;
  std::filesystem::file_time_type began_ = std::filesystem::file_time_type::clock::now();
  int changes_ = 0;
};

// Property: after several rotations of both kinds, the rest of each file is read in order. Fails if a rotated file is skipped or
// repeated, or if one from before the start is read.
TEST_F(FileFollowerTest, follows_rotations_during_downtime) {
  append("app.log.9", "old\n");
  append("app.log", "a\nb");
  ASSERT_TRUE(follower_->start(dir_ + "app.log", false));
  EXPECT_EQ(drain(), "a\n");
  restart();
  append("app.log", "b\nc");
  rename("app.log", "app.log.3");
  append("app.log", "d\n");
  copy_and_truncate("app.log.2");
  append("app.log", "e\n");
  rename("app.log", "app.log.1");
  append("app.log", "f\n");
  append("app-2.log", "another process\n");
  EXPECT_EQ(drain(), "bb\nc\nd\ne\nf\n");
  EXPECT_EQ(follower_->position().loss, "");
}

// Property: a truncation is noticed even if the file has grown beyond the cursor again, or was empty at the last read. Fails if
// only sizes are compared.
TEST_F(FileFollowerTest, continues_in_the_copy_after_a_truncation) {
  append("app.log", "");
  EXPECT_EQ(drain(), "");
  append("app.log", "a\n");
  copy_and_truncate("app.log.2");
  append("app.log", "b\n");
  EXPECT_EQ(drain(), "a\nb\n");
  append("app.log", "c\n");
  copy_and_truncate("app.log.1");
  append("app.log", "a longer line\n");
  EXPECT_EQ(drain(), "c\na longer line\n");
  EXPECT_EQ(follower_->position().loss, "");
}

// Property: a renamed file is read until its writer moves to the new one. Fails if an empty new file ends the old one.
TEST_F(FileFollowerTest, waits_for_the_writer_to_reopen) {
  append("app.log", "a\n");
  EXPECT_EQ(drain(), "a\n");
  rename("app.log", "app.log.1");
  append("app.log", "");
  EXPECT_EQ(drain(), "");
  append("app.log.1", "b\n");
  append("app.log", "c\n");
  EXPECT_EQ(drain(), "b\nc\n");
}

// Property: lines that are or may be lost are reported, and reading continues. Fails if the follower stalls or says nothing.
TEST_F(FileFollowerTest, reports_losses) {
  append("app.log", "a\n");
  EXPECT_EQ(drain(), "a\n");
  truncate();
  append("app.log", std::string(3, '\0') + "b\n");
  EXPECT_EQ(drain(), "b\n");
  EXPECT_THAT(follower_->position().loss, testing::HasSubstr("no copy was found"));
  append("app.log", std::string(FileFollower::kLineBytesMax + 100, 'x') + "\nc\n");
  EXPECT_EQ(drain(1 << 20), "c\n");
  restart();
  EXPECT_THAT(follower_->position().loss, testing::HasSubstr("the line at byte 5"));
}

// Property: a truncation is noticed if the new file starts with the bytes that were read, also after a restart. Fails if the
// lines of the copy are skipped.
TEST_F(FileFollowerTest, finds_the_copy_behind_an_equal_header) {
  for (const std::string copy : {"app.log.2", "app.log.1"}) {
    append("app.log", "h\n");
    EXPECT_EQ(drain(), "h\n");
    if (copy == "app.log.1") restart();
    append("app.log", "x\n");
    copy_and_truncate(copy);
    append("app.log", "h\ny\n");
    EXPECT_EQ(drain(), "x\nh\ny\n");
    copy_and_truncate(copy + "0");
  }
  EXPECT_EQ(follower_->position().loss, "");
}

// Property: where equal bytes hide whether the file was rotated, the source says so. Fails if it is silent or repeats lines.
TEST_F(FileFollowerTest, reports_a_rotation_that_it_cannot_exclude) {
  append("app.log", "h\n");
  EXPECT_EQ(drain(), "h\n");
  restart();
  append("new", "h\na\n");
  rename("new", "app.log");
  EXPECT_EQ(drain(), "a\n");
  EXPECT_THAT(follower_->position().loss, testing::HasSubstr("was replaced"));
  copy_and_truncate("app.log.1");
  append("app.log", "h\na\nb\n");
  EXPECT_EQ(drain(), "b\n");
  EXPECT_THAT(follower_->position().loss, testing::HasSubstr("starts with all of its copy"));
}

// Property: a late write to the source's file hides no later file, and one to a finished file is reported. Fails if a file is
// skipped or repeated.
TEST_F(FileFollowerTest, survives_late_writes) {
  append("app.log", "a\n");
  EXPECT_EQ(drain(), "a\n");
  rename("app.log", "app.log.20");
  std::string expected = "late\n";
  for (int number = 12; number > 0; --number) {
    append("app.log." + std::to_string(number), std::to_string(number) + "\n");
    expected += std::to_string(number) + "\n";
  }
  append("app.log.20", "late\n");
  append("app.log", "c\n");
  restart();
  EXPECT_EQ(drain(), expected + "c\n");
  EXPECT_EQ(follower_->position().loss, "");
  append("app.log.1", "too late\n");
  append("app.log", "d\n");
  EXPECT_EQ(drain(), "d\n");
  EXPECT_THAT(follower_->position().loss, testing::HasSubstr("app.log.1\" was written to after"));
}

// Property: a compressed file is reported unless its lines were read or precede the source. Fails on silence or a false warning.
TEST_F(FileFollowerTest, reports_unread_compressed_files) {
  append("app.log.9.gz", "old");
  append("app.log", "a\n");
  ASSERT_TRUE(follower_->start(dir_ + "app.log", false));
  EXPECT_EQ(drain(), "a\n");
  append("app.log.4.gz", "of a");
  std::filesystem::remove(dir_ + "app.log");
  append("app.log", "b\n");
  EXPECT_EQ(drain(), "b\n");
  EXPECT_EQ(follower_->position().loss, "");
  restart();
  rename("app.log", "app.log.3");
  append("app.log.2.gz", "of c");
  append("app.log.1", "d\n");
  append("app.log", "e\n");
  EXPECT_EQ(drain(), "d\ne\n");
  EXPECT_THAT(follower_->position().loss, testing::HasSubstr("app.log.2.gz\" is compressed"));
}

// Property: a last line without a newline is lag, and later a warning that names CR line ends. Fails if it is hidden.
TEST_F(FileFollowerTest, reports_an_unterminated_line) {
  const auto read_at = [&](int64_t now_ns) { return follower_->read(dir_ + "app.log", 100, now_ns).value(); };
  append("app.log", "a\nbc");
  EXPECT_EQ(read_at(0).lag_bytes, 2U);
  EXPECT_EQ(read_at(1).warning, "");
  EXPECT_THAT(read_at(FileFollower::kUnterminatedNs).warning, testing::EndsWith("no newline follows them"));
  append("app.log", "\nd\re\r");
  EXPECT_THAT(read_at(0).warning, testing::HasSubstr("CR alone"));
  rename("app.log", "app.log.1");
  append("app.log", "f\n");
  EXPECT_EQ(drain(), "d\re\r\nf\n");
  EXPECT_THAT(follower_->position().loss, testing::HasSubstr("CR alone"));
  EXPECT_EQ(read_at(0).lag_bytes, 0U);
}

// Property: only numbered and dated versions of a file count as rotated. Fails if another log would be mixed in.
TEST(RotatedName, needs_a_number_or_a_date) {
  for (const char* name : {"app.log.1", "app.log-20260329", "app.log.2026-03-29", "app.12.log", "app-2026-03-29T10.log"})
    EXPECT_TRUE(is_rotated_name(name, "app.log")) << name;
  for (const char* name : {"app.log", "app.log.1.gz", "app-2.log", "app.log2", "app.error.log", "apple.1.log", "app.log."})
    EXPECT_FALSE(is_rotated_name(name, "app.log")) << name;
}

}  // namespace
}  // namespace weir::connect
