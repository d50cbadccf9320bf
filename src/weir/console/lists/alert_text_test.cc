#include "weir/console/lists/alert_text.h"

#include <gtest/gtest.h>

namespace weir::console {
namespace {

// Property: the summary names the recipients and no secret. Fails if a word in a string or a comment is treated as a keyword.
TEST(AlertText, summarizes_notifications) {
  EXPECT_EQ(notification_summary("CREATE ALERT a AS SELECT email FROM t KEY (email) -- notify webhook(\n"
                                 "NOTIFY email(subject => 'it''s to => ''x''', to => 'shopper-{{user_id}}@shop.example')"),
            "email to shopper-{{user_id}}@shop.example");
  EXPECT_EQ(notification_summary("CREATE ALERT a AS SELECT 1 notify webhook(url => 'https://u:p@hooks.example/T0/secret?k=1'), "
                                 "EMAIL(to => 'a@b.example')"),
            "webhook to hooks.example, email to a@b.example");
  EXPECT_EQ(notification_summary("CREATE ALERT a AS SELECT 1 KEY (x)"), "");
  EXPECT_EQ(notification_summary("NOTIFY email("), "email");
}

}  // namespace
}  // namespace weir::console
