#include "weir/node/join/incarnation_file.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "weir/metadata/controller/features.h"

namespace weir::node {

namespace {

constexpr std::string_view kIncarnationFile = "weir-incarnation";
constexpr uint64_t kIncarnationFileBytesMax = 64 << 20;  // more than two million topics

// The loss of unflushed records is no sign of a faulty disk.
bool has_lost_flushed_records(const Incarnation& previous, const storage::LogManager& logs) {
  return std::ranges::any_of(logs.directories(), [&](const storage::DirectoryInfo& directory) {
    return std::ranges::any_of(directory.lost_topics, [&](Uuid topic) { return topic.is_zero() || previous.has_flushed(topic); });
  });
}

}  // namespace

IncarnationFile::IncarnationFile(NodeContext& context, const storage::LogManager& logs)
    : context_(context), logs_(logs), path_(fmt::format("{}/{}", context.options.logs.dirs.front(), kIncarnationFile)) {}

Task<void> IncarnationFile::open() {
  const Result<Bytes> content = co_await runtime::read_file(context_.environment.disk, path_, kIncarnationFileBytesMax);
  if (!content && content.error().code() == ErrorCode::kNotFound) co_return;
  if (content) previous_ = parse_incarnation(as_text(*content));
  if (!previous_) context_.environment.log.warning("ignoring {}: {}", path_, content ? "malformed" : content.error().describe());
  co_await record_damage();
}

Task<void> IncarnationFile::record_damage() {
  if (!previous_ || !has_lost_flushed_records(*previous_, logs_)) co_return;
  const Incarnation unflushed{.epoch = previous_->epoch};
  if (std::exchange(*previous_, unflushed) != unflushed) co_await write(unflushed);
}

Result<void> IncarnationFile::check_not_removed(const metadata::MetadataImage& image) const {
  // A broker epoch is the offset of the registration, so an older image cannot tell.
  if (!previous_ || image.offset.value() < previous_->epoch.value()) return {};
  const BrokerId self = context_.options.server.node_id;
  const metadata::Broker* broker = image.broker(self);
  const auto is_registered = [&](const storage::DirectoryInfo& one) { return std::ranges::count(broker->log_dirs, one.id) > 0; };
  if (broker != nullptr && (broker->log_dirs.empty() || std::ranges::any_of(logs_.directories(), is_registered))) return {};
  return fail(ErrorCode::kBrokerIdNotRegistered,
              fmt::format("node {} was removed from the cluster{}; disable its service\n"
                          "to add this machine again, empty its data directory and start it with --join{}",
                          self, broker == nullptr ? "" : ", and its ID now belongs to another data directory",
                          broker == nullptr ? ", or delete " + path_ : ""));
}

void IncarnationFile::add_intact_topics(const metadata::MetadataImage& image,
                                        protocol::BrokerRegistrationRequest& request) const {
  if (!previous_ || has_lost_flushed_records(*previous_, logs_)) return;
  request.weir_intact_epoch = previous_->epoch.value();
  for (const auto& [id, topic] : image.topics_by_id) {
    size_t assigned = 0;
    size_t loaded = 0;
    for (const auto& [index, partition] : topic->partitions) {
      if (std::ranges::count(partition->replicas, request.broker_id) == 0) continue;
      ++assigned;
      if (logs_.find(topic->name, index) != nullptr) ++loaded;
    }
    if (assigned > 0 && loaded == assigned && previous_->has_flushed(id)) request.weir_intact_topics.push_back(id);
  }
}

void IncarnationFile::begin(BrokerEpoch epoch, raft::Quorum& quorum) {
  WEIR_ASSERT(current_.epoch == kNoBrokerEpoch && epoch != kNoBrokerEpoch, current_.epoch, epoch);
  current_.epoch = epoch;
  if (may_be_removed() && context_.options.quorum.wants_vote) vote_in_ = &quorum;
}

Task<void> IncarnationFile::on_metadata(const metadata::MetadataDelta& delta, metadata::ImageRef image) {
  if (vote_in_ != nullptr && metadata::is_led_by_weir(*image) == true) std::exchange(vote_in_, nullptr)->seek_vote();
  const NodeOptions& options = context_.options;
  const bool is_changed = track_flush_policies(current_, delta, options.static_config, options.server.node_id);
  if (has_written_ ? !is_changed : !previous_ && image->brokers.size() < 2) co_return;
  has_written_ = true;
  co_await write(current_);
}

Task<void> IncarnationFile::write(Incarnation incarnation) {
  runtime::Disk& disk = context_.environment.disk;
  Result<void> done = co_await runtime::write_file_atomically(disk, path_, to_bytes(format_incarnation(incarnation)));
  if (done) co_return;
  context_.environment.log.warning("cannot write {}: {}; after a crash, this node's replicas will not be eligible leaders", path_,
                                   done.error().describe());
  done = co_await disk.remove(path_);
  if (done) done = co_await disk.sync_directory(runtime::parent_directory(path_));
  if (!done) context_.fail(done.error().within(fmt::format("cannot delete the outdated {}", path_)));
}

}  // namespace weir::node
