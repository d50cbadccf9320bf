#include "weir/engine/local/cluster_catalog.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/client/admin.h"
#include "weir/client/consumer.h"
#include "weir/client/producer.h"
#include "weir/engine/table/table_topic.h"

namespace weir::engine {
namespace {

constexpr PartitionIndex kClaimsPartition{0};
constexpr Duration kClaimsPoll = 500ms;

std::unexpected<Error> claims_unavailable(const Error& error) {
  if (error.code() == ErrorCode::kCancelled) return fail(error);
  return fail(ErrorCode::kUnavailable,
              fmt::format("cannot coordinate object names with the other nodes, because topic {} is unavailable: {}",
                          kClaimsTopic, error.describe()));
}

// Applies the records of the topic up to offset `end`.
Task<Result<void>> take_claims(client::Consumer* consumer, runtime::Executor* executor, Offset end, client::Patience patience,
                               Claims* into) {
  const std::string topic(kClaimsTopic);
  while (consumer->position(topic, kClaimsPartition).value_or(Offset(0)) < end) {
    const MonoTime now = executor->now();
    if (now >= patience.deadline.when) {
      const std::optional<Error>& transient_error = consumer->trouble();
      co_return fail(ErrorCode::kDeadlineExceeded, transient_error ? transient_error->describe() : "");
    }
    const Deadline soon = Deadline::at(std::min(patience.deadline.when, now + kClaimsPoll));
    WEIR_CO_TRY(const std::optional<client::ConsumedBatch> batch, co_await consumer->poll({soon, patience.stop}));
    if (!batch && consumer->end_heard(topic, kClaimsPartition)) break;  // its last records were compacted away
    if (!batch) continue;
    for (const record::Record& record : batch->records) {
      const auto value = record.value ? std::optional(as_text(*record.value)) : std::nullopt;
      if (record.key) into->apply(record.offset, as_text(*record.key), value);
    }
  }
  co_return Result<void>();
}

}  // namespace

ClusterCatalog::ClusterCatalog(runtime::Environment& environment, client::Cluster& cluster,
                               std::optional<ClusterMembership> membership)
    : environment_(environment), cluster_(cluster), membership_(std::move(membership)) {}

void ClusterCatalog::set_nodes(std::set<BrokerId> nodes) {
  if (!membership_ || membership_->nodes == nodes) return;
  membership_->nodes = std::move(nodes);
  has_read_ = false;
  is_published_ = false;
}

std::map<std::string, std::string, std::less<>> ClusterCatalog::redirects() const {
  return has_other_nodes() ? claims_.redirects(membership_->node, membership_->nodes)
                           : std::map<std::string, std::string, std::less<>>();
}

Task<Result<void>> ClusterCatalog::refresh(client::Patience patience) {
  if (!has_other_nodes()) co_return Result<void>();
  const Result<void> done = co_await read(patience);
  if (!done) co_return claims_unavailable(done.error());
  co_return done;
}

// Reads the whole topic each time. It is small, and no state has to survive a recreation of the topic.
Task<Result<void>> ClusterCatalog::read(client::Patience patience) {
  const std::string topic(kClaimsTopic);
  WEIR_CO_TRY(const std::vector<client::TopicPtr> existing, co_await cluster_.refresh({topic}, patience));
  Claims found;
  if (!existing.empty()) {
    client::Admin admin(cluster_);
    WEIR_CO_TRY(const std::vector<client::PartitionOffset> ends,
                co_await admin.list_offsets(topic, {kClaimsPartition}, client::kLatest, patience));
    client::Consumer consumer(cluster_, {.reset = client::Start::Kind::kBeginning});
    consumer.assign(topic, kClaimsPartition, {.kind = client::Start::Kind::kBeginning});
    const Offset end = ends.empty() ? Offset(0) : ends.front().offset;
    const Result<void> taken = co_await take_claims(&consumer, &environment_.executor, end, patience, &found);
    co_await consumer.close();
    WEIR_CO_CHECK(taken);
  }
  claims_ = std::move(found);
  has_read_ = true;
  co_return Result<void>();
}

Task<Result<void>> ClusterCatalog::write(std::vector<Change> changes, client::Patience patience) {
  if (changes.empty()) co_return Result<void>();
  const std::string topic(kClaimsTopic);
  WEIR_CO_CHECK(co_await ensure_topic(&cluster_, {.name = topic, .has_key = true, .partitions = 1}, patience));
  client::Producer producer(cluster_, {.linger = 0ms});
  std::vector<client::Delivery> deliveries;
  Result<void> outcome;
  for (const Change& change : changes) {
    const std::string key = Claims::key_of(membership_->node, change.name);
    const client::OutRecord record{.topic = topic,
                                   .partition = kClaimsPartition,
                                   .key = as_bytes(key),
                                   .value = change.value ? std::optional(as_bytes(*change.value)) : std::nullopt,
                                   .headers = {}};
    Result<client::Delivery> sent = co_await producer.send(record, patience);
    if (sent) deliveries.push_back(std::move(*sent));
    if (!sent) outcome = fail(sent.error());
    if (!sent) break;
  }
  for (client::Delivery& delivery : deliveries) {
    const Result<client::Stored> stored = co_await delivery.wait(environment_.executor, patience);
    if (!stored && outcome) outcome = fail(stored.error());
  }
  co_await producer.close();
  WEIR_CO_CHECK(outcome);
  // After a leader change, the records may take a moment to become visible.
  for (int attempt = 0;; ++attempt) {
    WEIR_CO_CHECK(co_await read(patience));
    const auto is_known = [&](const Change& change) {
      const Claim* const claim = claims_.find(membership_->node, change.name);
      return change.value ? claim != nullptr && Claims::value_of(claim->object) == *change.value : claim == nullptr;
    };
    if (std::ranges::all_of(changes, is_known)) co_return Result<void>();
    WEIR_CO_CHECK(co_await cluster_.back_off(attempt, Error(ErrorCode::kUnavailable, "the catalog change has not propagated yet"),
                                             patience));
  }
}

Result<void> ClusterCatalog::check_unclaimed(const std::vector<ClaimedObject>& objects) const {
  for (const ClaimedObject& object : objects) {
    const Claim* const conflict = claims_.conflict(object.name, object.kind, membership_->node, membership_->nodes);
    if (conflict == nullptr) continue;
    const std::string& address = conflict->object.address;
    return fail(SqlState::kDuplicateTable,
                fmt::format("{} \"{}\" already exists on node {}{}{}; choose another name, or drop it on that node",
                            conflict->object.kind, object.name, conflict->node.value(), address.empty() ? "" : " at ", address));
  }
  return {};
}

std::vector<ClusterCatalog::Change> ClusterCatalog::missing_claims(const std::vector<ClaimedObject>& objects) const {
  std::vector<Change> changes;
  for (const ClaimedObject& object : objects) {
    const Claim* const claim = claims_.find(membership_->node, object.name);
    if (claim == nullptr || claim->object != object) changes.push_back({object.name, Claims::value_of(object)});
  }
  return changes;
}

Task<Result<void>> ClusterCatalog::claim(std::vector<ClaimedObject> objects, client::Patience patience) {
  if (!has_other_nodes() || objects.empty()) co_return Result<void>();
  WEIR_CO_CHECK(co_await refresh(patience));
  WEIR_CO_CHECK(check_unclaimed(objects));
  is_published_ = false;  // until the objects have been created
  const Result<void> written = co_await write(missing_claims(objects), patience);
  if (!written) co_return claims_unavailable(written.error());
  co_return check_unclaimed(objects);  // another node may have claimed a name first
}

Task<Result<void>> ClusterCatalog::publish(std::vector<ClaimedObject> present, client::Patience patience) {
  if (is_published()) co_return Result<void>();
  const bool is_first = !has_read_;
  if (is_first) WEIR_CO_CHECK(co_await refresh(patience));  // otherwise our claims are known: only we write them
  std::vector<Change> changes = missing_claims(present);
  for (const ClaimedObject& old : claims_.all_of(membership_->node)) {
    if (std::ranges::find(present, old.name, &ClaimedObject::name) == present.end()) changes.push_back({old.name, std::nullopt});
  }
  const Result<void> written = co_await write(std::move(changes), patience);
  if (!written) co_return claims_unavailable(written.error());
  is_published_ = true;
  for (const ClaimedObject& object : present) {
    const Claim* const conflict = claims_.conflict(object.name, object.kind, membership_->node, membership_->nodes);
    if (conflict == nullptr || !is_first) continue;
    environment_.log.warning("{} \"{}\" exists on both this node and node {}; both keep running until one is dropped",
                             object.kind, object.name, conflict->node.value());
  }
  co_return Result<void>();
}

}  // namespace weir::engine
