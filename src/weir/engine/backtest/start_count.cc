#include "weir/engine/backtest/start_count.h"

#include <algorithm>

#include <fmt/format.h>

namespace weir::engine {

void StartCount::on_outcome(alert::Firing, const std::vector<alert::Delivery>& deliveries) {
  messages += static_cast<uint64_t>(std::ranges::count(deliveries, false, &alert::Delivery::is_complete));
}

void StartCount::add_stored(const alert::FiringStore& store) {
  waiting = store.waiting_count();
  for (const alert::FiringKey& key : store.pending_keys()) {
    if (const auto record = store.find_open(key, false)) on_outcome({}, record->deliveries);
  }
}

std::string start_text(const std::string& alert, const Result<StartCount>& count, bool is_dry_run) {
  const std::string subject = fmt::format("alert \"{}\" {}", alert, is_dry_run ? "would send" : "sends");
  const std::string_view remedy = is_dry_run ? ". To notify only new rows, use WITH (notify_existing = false)" : "";
  if (!count) return fmt::format("could not count the messages that {} at once: {}{}", subject, count.error().message(), remedy);
  std::string text = fmt::format("{} {} message{} at once", subject, count->messages, count->messages == 1 ? "" : "s");
  if (count->waiting > 0) {
    text += fmt::format("; {} existing {} waiting and may be notified later", count->waiting,
                        count->waiting == 1 ? "row is" : "rows are");
  }
  if (!count->is_empty()) text += remedy;
  return text;
}

}  // namespace weir::engine
