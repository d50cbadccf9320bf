#include "weir/command/saved_login.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>

#include <gtest/gtest.h>

namespace weir::command {
namespace {

// A configuration directory with a saved login for kafka1 and kafka2.
class SavedLogin : public testing::Test {
 protected:
  SavedLogin() {
    EXPECT_NE(::mkdtemp(home_), nullptr);
    ::setenv("XDG_CONFIG_HOME", home_, 1);
    file_ = login_file();
    EXPECT_EQ(::mkdir(file_.substr(0, file_.rfind('/')).c_str(), 0700), 0);
    FILE* const file = std::fopen(file_.c_str(), "w");
    std::fputs("bootstrap.servers=kafka1:9092,kafka2:19092\nsecurity.protocol=SSL\n", file);
    std::fclose(file);
  }
  ~SavedLogin() override {
    ::unlink(file_.c_str());
    ::rmdir(file_.substr(0, file_.rfind('/')).c_str());
    ::rmdir(home_);
    ::unsetenv("XDG_CONFIG_HOME");
  }

  char home_[32] = "/tmp/weir-login-XXXXXX";
  std::string file_;
};

// Property: a saved login applies only to its own cluster. Fails if a password would be sent to another server.
TEST_F(SavedLogin, applies_only_to_its_cluster) {
  EXPECT_EQ(saved_login(), file_);
  EXPECT_EQ(saved_login_for_brokers("kafka1,kafka2:19092"), file_);
  EXPECT_EQ(saved_login_for_brokers("kafka1:19092"), "");
  EXPECT_EQ(saved_login_for_brokers("kafka1"), file_);
  EXPECT_EQ(saved_login_for_brokers("kafka1,kafka3"), "");
  EXPECT_EQ(saved_login_for_brokers("localhost:9092"), "");
  EXPECT_EQ(saved_login_for_host("kafka2"), file_);
  EXPECT_EQ(saved_login_for_host("kafka3"), "");
  EXPECT_EQ(saved_login_for_host("localhost"), "");
}

// Property: a saved login is optional. Fails if commands look for the file although the user never logged in.
TEST_F(SavedLogin, is_optional) {
  ::unlink(file_.c_str());
  EXPECT_EQ(saved_login(), "");
  EXPECT_EQ(saved_login_for_host("kafka1"), "");
}

}  // namespace
}  // namespace weir::command
