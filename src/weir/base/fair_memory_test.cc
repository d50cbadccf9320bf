#include "weir/base/fair_memory.h"

#include <gtest/gtest.h>

namespace weir {

// Fails if two users can exhaust the memory, a user above the share cannot shrink, or an assignment leaks bytes.
TEST(FairMemory, users_leave_room_for_others) {
  FairMemory memory(4000, 50);
  FairMemory::Reservation ann(&memory, "ann");
  FairMemory::Reservation bob(&memory, "bob");
  EXPECT_TRUE(ann.resize(2000));
  EXPECT_FALSE(ann.sibling().resize(1));
  EXPECT_FALSE(bob.resize(1001));
  EXPECT_TRUE(bob.resize(1000));
  EXPECT_TRUE(ann.resize(1999));
  ann = std::move(bob);
  FairMemory::Reservation anonymous(&memory, "");
  EXPECT_FALSE(anonymous.resize(3001));
  EXPECT_TRUE(anonymous.resize(3000));
}

}  // namespace weir
