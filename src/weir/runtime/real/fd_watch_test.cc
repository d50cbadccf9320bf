// FdWatch: readiness after input has arrived without a waiter.
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>

#include <gtest/gtest.h>

#include "weir/runtime/real/loop.h"
#include "weir/runtime/task_group.h"
#include "weir/runtime/wait_queue.h"

namespace weir::runtime {
namespace {

// Writes one byte in each of `turns` turns of the loop.
Task<void> write_in_separate_turns(RealLoop* loop, int fd, int turns) {
  for (int i = 0; i < turns; ++i) {
    (void)co_await sleep_until(*loop, loop->now() + 1ms);
    EXPECT_EQ(::write(fd, "x", 1), 1);
  }
}

Task<void> read_after_pauses(RealLoop* loop, FdWatch* watch, int input, int* bytes_read) {
  std::array<char, 64> buffer{};
  for (const int unawaited : {3, 8, 20}) {
    co_await write_in_separate_turns(loop, input, unawaited);
    TaskGroup writer(*loop);
    writer.spawn(&write_in_separate_turns, loop, input, 5);
    for (const int expected = *bytes_read + unawaited + 5; *bytes_read < expected;) {
      EXPECT_TRUE(co_await watch->ready(FdWatch::kRead));
      *bytes_read += static_cast<int>(std::max<ssize_t>(::read(watch->fd(), buffer.data(), buffer.size()), 0));
    }
    (void)co_await writer.join();
  }
  loop->stop();
}

// Property: a waiter is notified of input, however much arrived before it was armed.
// Fails if a descriptor that has stopped reporting input is not enabled again; the test then hangs.
TEST(FdWatch, reports_input_after_a_pause) {
  std::array<int, 2> ends{};
  ASSERT_EQ(::pipe2(ends.data(), O_NONBLOCK | O_CLOEXEC), 0);
  RealLoop loop;
  FdWatch watch(loop, ends[0]);
  int bytes_read = 0;
  TaskGroup group(loop);
  group.spawn(&read_after_pauses, &loop, &watch, ends[1], &bytes_read);
  loop.run();
  EXPECT_EQ(bytes_read, 46);
  ::close(ends[1]);
}

}  // namespace
}  // namespace weir::runtime
