#include "weir/http/event_stream.h"

#include <utility>

namespace weir::http {

namespace {

// Proxies and browsers close connections that are silent for a minute.
constexpr Duration kHeartbeat = 15s;

class EventBody final : public BodySource {
 public:
  EventBody(runtime::Executor& executor, std::unique_ptr<EventFeed> feed) : executor_(executor), feed_(std::move(feed)) {}

  Task<std::string> next(runtime::StopToken gone) override {
    if (!std::exchange(is_begun_, true)) co_return "retry: 1000\n\n";
    // The heartbeats of one second share a turn of the event loop.
    const MonoTime due = executor_.now() + kHeartbeat;
    const Deadline soon = Deadline::at(MonoTime{due.ns - due.ns % Duration(1s).count()} + 1s);
    const Result<Event> event = co_await feed_->next(soon, gone);
    if (event) co_return text_of(*event);
    co_return event.error().code() == ErrorCode::kDeadlineExceeded ? ":\n\n" : "";
  }

 private:
  runtime::Executor& executor_;
  std::unique_ptr<EventFeed> feed_;
  bool is_begun_ = false;
};

}  // namespace

std::string text_of(const Event& event) {
  std::string text;
  if (!event.id.empty()) text += "id: " + event.id + "\n";
  if (!event.name.empty()) text += "event: " + event.name + "\n";
  // Each line of data needs its own field. The browser joins them again.
  std::string_view rest = event.data;
  for (size_t end = rest.find('\n'); end != std::string_view::npos; end = rest.find('\n')) {
    text.append("data: ").append(rest.substr(0, end)).append("\n");
    rest.remove_prefix(end + 1);
  }
  return text.append("data: ").append(rest).append("\n\n");
}

Response event_stream(runtime::Executor& executor, std::unique_ptr<EventFeed> feed) {
  // X-Accel-Buffering keeps nginx from buffering events.
  return {.content_type = "text/event-stream",
          .fields = {{"Cache-Control", "no-store"}, {"X-Accel-Buffering", "no"}},
          .body = {},
          .source = std::make_unique<EventBody>(executor, std::move(feed))};
}

}  // namespace weir::http
