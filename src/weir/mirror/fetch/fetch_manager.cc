#include "weir/mirror/fetch/fetch_manager.h"

#include "weir/base/metric_text.h"
#include "weir/metadata/mirrors.h"
#include "weir/mirror/fetch/mirror_fetcher.h"

namespace weir::mirror {

FetchManager::FetchManager(FetchServices services) : services_(services), tasks_(services_.env.executor) {}
FetchManager::~FetchManager() = default;

void FetchManager::on_metadata(const metadata::ImageRef& image) {
  if (is_stopped_) return;
  auto previous = std::exchange(fetchers_, {});
  for (MirrorDefinition& definition : metadata::all_mirrors(*image)) {
    std::shared_ptr<MirrorFetcher>& fetcher = fetchers_[definition.id];
    if (auto known = previous.extract(definition.id)) {
      fetcher = std::move(known.mapped());
    } else {
      fetcher = std::make_shared<MirrorFetcher>(services_);
      tasks_.spawn(&MirrorFetcher::follow_source, fetcher);
      tasks_.spawn(&MirrorFetcher::maintain, fetcher);
    }
    fetcher->update(image, std::move(definition));
  }
  for (const auto& [id, fetcher] : previous) fetcher->request_stop();
}

Task<void> FetchManager::stop() {
  is_stopped_ = true;
  for (const auto& [id, fetcher] : std::exchange(fetchers_, {})) fetcher->request_stop();
  (void)co_await tasks_.join();
}

std::vector<LeaderStatus> FetchManager::status() const {
  std::vector<LeaderStatus> all;
  for (const auto& [id, fetcher] : fetchers_) {
    for (const auto& [key, copy] : fetcher->copies()) all.push_back({copy->id().topic_id, copy->epoch(), copy->status()});
  }
  return all;
}

void FetchManager::add_metrics(const Fetchers& fetchers, std::string& text) {
  struct Sums {
    int64_t partitions = 0;
    int64_t failing = 0;
    int64_t lag = 0;
    int64_t lost = 0;
    int64_t bytes = 0;
    int64_t errors = 0;
  };
  std::map<std::string, Sums> mirrors;
  std::map<std::string, Sums> topics;
  for (const auto& [id, fetcher] : fetchers) {
    const std::string label = fmt::format("mirror=\"{}\"", escaped_label(fetcher->context().definition.name));
    Sums& mirror = mirrors[label];
    mirror.bytes = static_cast<int64_t>(fetcher->context().copied_bytes);
    mirror.errors = static_cast<int64_t>(fetcher->context().errors);
    for (const auto& [key, copy] : fetcher->copies()) {
      const admin::MirrorPartitionStatus status = copy->status();
      ++mirror.partitions;
      mirror.failing += status.error.empty() ? 0 : 1;
      Sums& topic = topics[fmt::format("{},topic=\"{}\"", label, key.topic)];
      topic.lag += status.lag().value_or(0);
      topic.lost += copy->lost_offsets();
    }
  }
  const auto add = [&](std::string_view name, const std::map<std::string, Sums>& rows, int64_t Sums::* field,
                       std::string_view help) {
    MetricRows family(text, name, name.ends_with("_total") ? "counter" : "gauge", help);
    for (const auto& [labels, sums] : rows) family.add(labels, sums.*field);
  };
  add("weir_mirror_partitions", mirrors, &Sums::partitions, "Mirrored partitions that this broker leads.");
  add("weir_mirror_failing_partitions", mirrors, &Sums::failing, "Mirrored partitions with an error.");
  add("weir_mirror_bytes_total", mirrors, &Sums::bytes, "Bytes copied from the source.");
  add("weir_mirror_errors_total", mirrors, &Sums::errors, "Failed attempts to copy a partition.");
  add("weir_mirror_lag", topics, &Sums::lag, "Offsets up to the last known end of the source that are not committed here.");
  add("weir_mirror_lost_offsets", topics, &Sums::lost, "Offsets that the source deleted before they were copied.");
}

}  // namespace weir::mirror
