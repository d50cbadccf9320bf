#include <unistd.h>

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/runtime/real/log_sink.h"

namespace weir::runtime {
namespace {

std::string entry_for_message(LogFormat format, std::string_view message) {
  int ends[2];
  EXPECT_EQ(::pipe(ends), 0);
  RealLogSink(format, ends[1]).write(LogLevel::kWarning, "sql", message);
  std::string entry(1000, '\0');
  const ssize_t count = ::read(ends[0], entry.data(), entry.size());
  ::close(ends[0]);
  ::close(ends[1]);
  entry.resize(count < 0 ? 0 : static_cast<size_t>(count));
  return entry;
}

// Property: a message that quotes a record can neither control the terminal nor forge a log entry.
TEST(RealLogSink, escapes_record_text) {
  constexpr std::string_view kMessage = "bad \x1b[2J\xc2\x9b\n2026-01-01 INFO";
  EXPECT_THAT(entry_for_message(LogFormat::kText, kMessage), testing::EndsWith("bad \\x1b[2J\\xc2\\x9b\n    2026-01-01 INFO\n"));
  EXPECT_THAT(entry_for_message(LogFormat::kJson, kMessage),
              testing::EndsWith("bad \\u001b[2J\\u009b\\u000a2026-01-01 INFO\"}\n"));
}

}  // namespace
}  // namespace weir::runtime
