// /api/live from a browser's point of view.
#include "weir/console/console_fixture_test.h"

namespace weir::console {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

// A browser with one stream. It applies events as the console's script does.
struct TestBrowser {
  std::unique_ptr<runtime::Stream> stream;
  std::string head;
  std::string left;  // an incomplete event
  std::string last_id;
  std::vector<MonoTime> events;
  std::map<std::string, std::map<std::string, std::string>> panels;  // rows by panel id and key
  std::vector<std::string> resets;
  std::string stopped;
  bool is_over = false;

  void take(std::string_view event, MonoTime now) {
    const size_t data = event.find("data: ");
    if (data == std::string_view::npos) return;
    const auto json = codec::parse_json(event.substr(data + 6));
    ASSERT_TRUE(json) << event;
    events.push_back(now);
    last_id = event.substr(4, event.find('\n') - 4);
    stopped = json->field("stopped")->text;
    for (const auto& [id, panel] : json->field("panels")->fields) {
      auto& rows = panels[id];
      if (panel.field("reset") != nullptr) {
        rows.clear();
        resets.push_back(id);
      }
      for (const auto& key : panel.field("deleted")->items) rows.erase(key.text);
      for (const auto& row : panel.field("rows")->items) rows[row.items[0].text] = codec::json_text_of(row.items[1]);
    }
  }
};

Task<void> browse(runtime::Environment env, TestBrowser* browser, std::string target, std::string last_id) {
  auto stream = co_await env.network.connect({"server", 8080}, Deadline::never());
  browser->stream = std::move(*stream);
  const std::string request = "GET " + target + " HTTP/1.1\r\nHost: server:8080\r\n" +
                              (last_id.empty() ? "" : "Last-Event-ID: " + last_id + "\r\n") + "\r\n";
  const ByteView part = as_bytes(request);
  (void)co_await browser->stream->write_all({&part, 1});
  Bytes buffer(100'000);
  for (;;) {
    const Result<size_t> count = co_await browser->stream->read_some(buffer);
    if (!count || *count == 0) break;
    browser->left += as_text(ByteView(buffer).first(*count));
    if (browser->head.empty()) {
      const size_t end = browser->left.find("\r\n\r\n");
      if (end == std::string::npos) continue;
      browser->head = browser->left.substr(0, end);
      browser->left.erase(0, end + 4);
    }
    for (size_t end = browser->left.find("\n\n"); end != std::string::npos; end = browser->left.find("\n\n")) {
      const size_t begin = browser->left.find("id: ");
      if (begin < end) browser->take(std::string_view(browser->left).substr(begin, end - begin), env.executor.now());
      browser->left.erase(0, end + 2);
    }
  }
  browser->is_over = true;
}

struct LiveTest : ConsoleTest {
  void open(TestBrowser& browser, const std::string& target, const std::string& last_id = "") {
    browser.head.clear();
    browser.left.clear();
    browser.is_over = false;
    client_node.spawn(&browse, client_node.environment(), &browser, target, last_id);
  }
  void close(TestBrowser& browser) {
    browser.stream->close();
    world.run_for(100ms);
    EXPECT_TRUE(browser.is_over);
  }
  void set(int64_t user, int64_t views) {
    engine.set("users", user, views);
    engine.publish();
  }
};

constexpr const char* kUsers = "/api/live?panel=u%3Dusers%3Border%3D-views%3Blimit%3D8";

// Property: a browser gets the rows immediately, then insertions and deletions soon after the engine applies them. Fails if a
// change waits for the next second.
TEST_F(LiveTest, streams_row_changes) {
  set(412, 148);
  TestBrowser browser;
  open(browser, kUsers);
  world.run_for(200ms);
  EXPECT_THAT(browser.head, HasSubstr("Content-Type: text/event-stream"));
  EXPECT_EQ(browser.panels["u"], (std::map<std::string, std::string>{{"412", "{\"user_id\":412,\"views\":148}"}}));
  EXPECT_EQ(engine.last_query.limit, 8u);
  set(7, 1);
  world.run_for(120ms);
  EXPECT_EQ(browser.panels["u"].size(), 2u);
  set(412, 0);
  world.run_for(120ms);
  EXPECT_EQ(browser.panels["u"], (std::map<std::string, std::string>{{"7", "{\"user_id\":7,\"views\":1}"}}));
  EXPECT_EQ(browser.resets.size(), 1u);
  close(browser);
}

// Property: however fast the engine changes, a browser gets at most 20 events per second and ends with the latest state.
TEST_F(LiveTest, many_changes_are_merged) {
  set(1, 1);
  TestBrowser browser;
  open(browser, kUsers);
  world.run_for(500ms);
  const size_t before = browser.events.size();
  for (int i = 2; i <= 1000; ++i) {
    set(1, i);
    world.run_for(2ms);
  }
  world.run_for(100ms);
  EXPECT_EQ(browser.panels["u"]["1"], "{\"user_id\":1,\"views\":1000}");
  EXPECT_LE(browser.events.size() - before, 42u);
  EXPECT_GE(browser.events.size() - before, 20u);
  close(browser);
}

// Property: if permissions can be revoked, panels are reread even when the engine reports no change. Fails if rows stay in an
// open page after a permission was revoked.
TEST_F(LiveTest, rechecks_permissions) {
  set(412, 148);
  TestBrowser browser;
  open(browser, kUsers);
  world.run_for(200ms);
  access_control.is_enabled = true;
  set(7, 1);
  world.run_for(200ms);
  EXPECT_EQ(browser.panels["u"].size(), 2u);
  engine.set("users", 412, 0);  // without publishing the change
  world.run_for(2 * Live::kPermissionRecheckInterval);
  EXPECT_EQ(browser.panels["u"].size(), 1u);
  close(browser);
}

// Property: nothing is read without subscribers, and identical panels are read once for all. Fails if closed windows still cause
// reads.
TEST_F(LiveTest, reads_only_subscribed_panels) {
  for (int i = 1; i < 20; ++i) {
    set(1, i);
    world.run_for(100ms);
  }
  EXPECT_EQ(engine.reads + engine.object_requests, 0);
  TestBrowser browsers[5];
  for (TestBrowser& browser : browsers) open(browser, kUsers);
  world.run_for(1s);
  const int before = engine.reads;
  for (int i = 0; i < 10; ++i) {
    set(1, 100 + i);
    world.run_for(100ms);
  }
  EXPECT_LE(engine.reads - before, 10);
  for (TestBrowser& browser : browsers) {
    EXPECT_EQ(browser.panels["u"]["1"], "{\"user_id\":1,\"views\":109}");
    close(browser);
  }
  world.run_for(2s);
  const int after = engine.reads + engine.object_requests;
  set(1, 500);
  world.run_for(10s);
  EXPECT_EQ(engine.reads + engine.object_requests, after);
}

// Property: a reconnecting browser gets the changes that it missed, or a reset if they are no longer known. Fails if a deleted
// row stays on its page.
TEST_F(LiveTest, resumes_after_a_reconnect) {
  set(1, 1);
  set(2, 2);
  TestBrowser browser;
  open(browser, kUsers);
  world.run_for(300ms);
  close(browser);
  set(1, 0);
  set(3, 3);
  browser.resets.clear();
  open(browser, kUsers, browser.last_id);
  world.run_for(300ms);
  EXPECT_EQ(browser.panels["u"],
            (std::map<std::string, std::string>{{"2", "{\"user_id\":2,\"views\":2}"}, {"3", "{\"user_id\":3,\"views\":3}"}}));
  EXPECT_TRUE(browser.resets.empty());
  close(browser);
  world.run_for(5min);
  open(browser, kUsers, browser.last_id);
  world.run_for(300ms);
  EXPECT_EQ(browser.resets.size(), 1u);
  EXPECT_EQ(browser.panels["u"].size(), 2u);
  close(browser);
  open(browser, kUsers, "abc.5");  // an id from another run
  world.run_for(300ms);
  EXPECT_EQ(browser.resets.size(), 2u);
  close(browser);
}

// Property: a browser that stops reading costs only its connection, delays no other browser, and is disconnected.
TEST_F(LiveTest, disconnects_a_stalled_browser) {
  for (int64_t user = 0; user < 900; ++user) engine.set("users", user, 1);
  engine.publish();
  TestBrowser quick;
  open(quick, "/api/live?panel=u%3Dusers");
  auto stream = world.run(client_node, client_environment.network.connect({"server", 8080}, Deadline::never()));
  const std::string request = "GET /api/live?panel=u%3Dusers HTTP/1.1\r\nHost: a\r\n\r\n";
  const ByteView part = as_bytes(request);
  EXPECT_TRUE(world.run(client_node, (*stream)->write_all({&part, 1})));
  for (int64_t i = 2; i <= 20; ++i) {
    for (int64_t user = 0; user < 900; ++user) engine.set("users", user, i);
    engine.publish();
    world.run_for(1s);
  }
  EXPECT_EQ(quick.panels["u"].size(), 900u);
  EXPECT_EQ(quick.panels["u"]["899"], "{\"user_id\":899,\"views\":20}");
  EXPECT_GE(quick.events.size(), 20u);
  world.run_for(http::Server::kIdleTimeout);
  // The connection is closed after the unread data.
  bool is_closed = false;
  client_node.spawn(
      [](runtime::Stream* stream, bool* is_closed) -> Task<void> {
        Bytes buffer(1 << 20);
        Result<size_t> count = 1;
        while (count && *count > 0) count = co_await stream->read_some(buffer);
        *is_closed = true;
      },
      stream->get(), &is_closed);
  world.run_for(1s);
  EXPECT_TRUE(is_closed);
  close(quick);
}

TEST_F(LiveTest, streams_throughput_and_filtered_firings) {
  alert::Firing firing{.id = 1, .alert = "slow"};
  firing.appeared = 5'000'000;
  engine.fired = {firing};
  TestBrowser browser;
  open(browser, "/api/live?panel=t%3D~throughput&panel=f%3D~firings%3Border%3D-triggered_at%3Bwhere%3Dtriggered_at:5000");
  world.run_for(3500ms);
  EXPECT_GE(browser.panels["t"].size(), 3u);
  EXPECT_THAT(browser.panels["f"]["0000000000000001"], HasSubstr("\"triggered_at\":5000"));
  close(browser);
}

// Property: the reason why a view stopped reaches its pages, lists and views can share a stream, and an invalid panel gets a
// helpful error.
TEST_F(LiveTest, streams_lists_and_reports_errors) {
  set(1, 1);
  TestBrowser browser;
  open(browser,
       "/api/live?panel=u%3Dusers&panel=a%3D~about&panel=f%3D~throughput%3Blimit%3D5&panel=o%3D~objects&panel=m%3Dmissing");
  world.run_for(3s);
  EXPECT_THAT(browser.panels["a"]["1"],
              StartsWith("{\"node\":1,\"version\":\"1.2\",\"cluster\":\"c\",\"kafka\":\"broker:9092\""));
  EXPECT_GE(browser.panels["f"].size(), 3u);
  EXPECT_EQ(
      browser.panels["o"]["users"],
      "{\"name\":\"users\",\"kind\":\"materialized view\",\"rows\":1,\"state\":\"up to date\",\"reason\":null,\"warning\":null,"
      "\"connector\":null,\"dead_letters\":null,\"job\":null,\"owner\":null,\"topic\":null}");
  EXPECT_EQ(browser.resets.size(), 4u) << "a view that does not exist is omitted";
  engine.set("missing", 1, 1);
  engine.publish();
  world.run_for(200ms);
  EXPECT_EQ(browser.panels["m"].size(), 1u);
  engine.failure = "offset out of range";
  engine.publish();
  world.run_for(1500ms);
  EXPECT_EQ(browser.stopped, "offset out of range");
  close(browser);
  EXPECT_THAT(get("/api/live").body, HasSubstr("expected 1 to 64 panels"));
  EXPECT_THAT(get("/api/live?panel=users").body, HasSubstr("expected ID=SOURCE"));
  EXPECT_THAT(get("/api/live?panel=u%3Dusers%3Bsort%3Dx").body, HasSubstr(";order=[-]COLUMN"));
  EXPECT_EQ(get("/api/live?panel=u%3D~nothing").status, 404);
}

}  // namespace
}  // namespace weir::console
