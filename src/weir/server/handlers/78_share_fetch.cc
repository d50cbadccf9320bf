// ShareFetch 1-2: applies a share group member's acknowledgements, then acquires records for it.
// - Session epoch 0 opens a session and -1 closes it. Session errors: SHARE_SESSION_NOT_FOUND, INVALID_SHARE_SESSION_EPOCH.
// - Waits up to max_wait_ms for an available record. min_bytes does not extend the wait, because the acquisition locks are
//   already running.
// - max_records is rounded up to whole batches, or met exactly with share_acquire_mode 1 (version 2).
// - batch_size splits the acquired ranges at batch boundaries. It has no effect with share_acquire_mode 1.
// - A broker that does not lead a partition returns NOT_LEADER_OR_FOLLOWER and the leader; a deleted topic is UNKNOWN_TOPIC_ID.
// - is_renew_ack (version 2) renews locks and fetches nothing; all fetch limits must then be 0.
// - The response lists the partitions with records, errors or acknowledgements, and those new to the session.
// - It also lists those that wait for tiered storage, with the tagged field weir_is_downloading.
#include <deque>
#include <set>

#include "weir/protocol/share_fetch.h"
#include "weir/server/error_message.h"
#include "weir/server/handlers/handlers.h"
#include "weir/server/share_request.h"

namespace weir::server {
namespace {

using protocol::ShareFetchRequest;
using protocol::ShareFetchResponse;
namespace share = coordinator::share;

constexpr int8_t kExactRecords = 1;
constexpr Duration kStateReadTimeout = 10s;

// The state of one session partition during this request. A wakeup that this request did not use is passed to the next waiter.
struct FetchedShare {
  explicit FetchedShare(const ShareTopicPartition& at) : at(at) {}
  FetchedShare(const FetchedShare&) = delete;
  FetchedShare& operator=(const FetchedShare&) = delete;
  ~FetchedShare() {
    wait_entry.unlink();
    if (wait_entry.was_woken && shared) shared->wake_next();
  }

  const ShareTopicPartition at;
  share::SharePartitionManager::Ref shared;
  share::SharePartitionDriver::WaitEntry wait_entry;
  Error error{ErrorCode::kNone};
  share::SharePartitionDriver::FetchResult taken;
  std::optional<Error> acknowledged;
};

class ShareFetchPass {
 public:
  ShareFetchPass(HandlerContext& context, const ShareFetchRequest& request, const share::Session& session)
      : context_(context), request_(request), session_(session) {
    for (const ShareTopicPartition& at : session.partitions) rows_.emplace_back(at);
  }

  // Returns when records were acquired, a partition failed, or the wait has timed out.
  Task<void> acquire_or_wait() {
    const Deadline deadline = context_.deadline_in(request_.max_wait_ms);
    for (bool is_last = request_.max_wait_ms <= 0, is_watching = false;;) {
      waiter_.progress.reset();
      if (is_watching) watch();  // before acquiring, so that no wakeup is missed
      co_await acquire_once();
      if (is_last || records_ > 0 || has_error_ || rows_.empty() || session_.is_closed()) co_return;
      if (!std::exchange(is_watching, true)) continue;
      const Result<void> woken = co_await waiter_.progress.wait(context_.executor(), deadline, context_.request().stop);
      is_last = !woken;
    }
  }

  std::deque<FetchedShare>& rows() { return rows_; }
  FetchedShare& row_of(const ShareTopicPartition& at) {
    const auto found = std::ranges::find(rows_, at, &FetchedShare::at);
    return found != rows_.end() ? *found : rows_.emplace_back(at);
  }

 private:
  void watch() {
    for (FetchedShare& row : rows_) {
      row.wait_entry.waiter = &waiter_;
      if (row.shared && !row.wait_entry.is_linked()) row.shared->wait(row.wait_entry);
    }
  }

  Task<void> acquire_once() {
    const Services& services = context_.services();
    const auto bytes_requested = static_cast<size_t>(std::max(0, std::min(request_.max_bytes, services.options.fetch_max_bytes)));
    const size_t bytes_max = std::min(bytes_requested, services.bytes.answers.room());
    for (FetchedShare& row : rows_) {
      if (session_.is_closed() || records_ >= request_.max_records || (bytes_ > 0 && bytes_ >= bytes_max)) co_return;
      row.wait_entry.was_woken = false;
      const Result<void> acquired = co_await take(row, bytes_max > bytes_ ? bytes_max - bytes_ : 0);
      if (acquired) continue;
      row.error = acquired.error();
      has_error_ = true;
    }
  }

  Task<Result<void>> take(FetchedShare& row, size_t room) {
    // Checked on every read, because a permission can be revoked during a session.
    if (!may_read_topic_id(context_, row.at.topic)) co_return fail(ErrorCode::kTopicAuthorizationFailed);
    WEIR_CO_TRY(row.shared, context_.services().shares.find({session_.key.group, row.at.topic, row.at.partition}));
    const rpc::Patience patience{Deadline::at(context_.now() + kStateReadTimeout), context_.request().stop};
    WEIR_CO_CHECK(co_await row.shared->wait_loaded(patience));
    const share::SharePartitionDriver::FetchParams limits{.holder = session_.holder,
                                                          .records_max = request_.max_records - records_,
                                                          .is_strict_limit = request_.share_acquire_mode == kExactRecords,
                                                          .batch_size = request_.batch_size,
                                                          .bytes_max = room,
                                                          .at_least_one_batch = bytes_ == 0};
    WEIR_CO_TRY(row.taken, co_await row.shared->fetch(limits));
    if (session_.is_closed()) {
      context_.services().shares.release_records(session_);
      row.taken = {};
    }
    bytes_ += row.taken.bytes;
    for (const share::Acquired& range : row.taken.acquired) records_ += static_cast<int32_t>(range.last - range.first + 1);
    co_return Result<void>();
  }

  HandlerContext& context_;
  const ShareFetchRequest& request_;
  const share::Session& session_;
  share::Waiter waiter_;
  std::deque<FetchedShare> rows_;
  int32_t records_ = 0;
  size_t bytes_ = 0;
  bool has_error_ = false;
};

void put_share_row(const HandlerContext& context, FetchedShare& row, ShareFetchResponse& response) {
  if (response.responses.empty() || response.responses.back().topic_id != row.at.topic) {
    response.responses.emplace_back().topic_id = row.at.topic;
  }
  auto& result = response.responses.back().partitions.emplace_back();
  result.partition_index = row.at.partition;
  set_error(result, row.error);
  if (row.acknowledged) {
    result.acknowledge_error_code = row.acknowledged->code();
    if (!row.acknowledged->message().empty()) result.acknowledge_error_message = row.acknowledged->message();
  }
  result.weir_is_downloading = row.taken.is_downloading;
  result.records = protocol::Records();
  for (SharedBytes& slice : row.taken.records) result.records.add(std::move(slice));
  for (const share::Acquired& range : row.taken.acquired) {
    result.acquired_records.push_back(
        {.first_offset = range.first, .last_offset = range.last, .delivery_count = range.deliveries});
  }
  add_share_leader_hint(context, row.at, result, response);
}

// Adds and removes the session's partitions as requested. Returns the new ones.
std::set<ShareTopicPartition> change_session(const ShareFetchRequest& request, share::Session& session) {
  std::set<ShareTopicPartition> added;
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions) {
      const ShareTopicPartition at{topic.topic_id, partition.partition_index};
      if (std::ranges::find(session.partitions, at) != session.partitions.end()) continue;
      session.partitions.push_back(at);
      added.insert(at);
    }
  }
  for (const auto& topic : request.forgotten_topics_data) {
    for (const PartitionIndex partition : topic.partitions) {
      session.remove({topic.topic_id, partition});
      added.erase({topic.topic_id, partition});
    }
  }
  return added;
}

Result<share::MemberKey> check_share_fetch(const ShareFetchRequest& request) {
  WEIR_TRY(share::MemberKey member, member_of(request.group_id, request.member_id));
  const bool fetches = request.max_bytes != 0 || request.min_bytes != 0 || request.max_records != 0 || request.max_wait_ms != 0;
  if (request.is_renew_ack && fetches)
    return fail(ErrorCode::kInvalidRequest, "MaxBytes, MinBytes, MaxRecords and MaxWaitMs must be 0 when IsRenewAck is set");
  if (request.share_session_epoch == share::kInitialSessionEpoch && !collect_acks(request.topics).empty()) {
    return fail(ErrorCode::kInvalidRequest, "a request that opens a share session must not contain acknowledgements");
  }
  return member;
}

}  // namespace

Task<ShareFetchResponse> share_fetch(HandlerContext& context, const ShareFetchRequest& request) {
  if (!share_groups_enabled(context))
    co_return error_response<ShareFetchResponse>(Error(ErrorCode::kUnsupportedVersion, std::string(kShareGroupsDisabled)));
  const Result<share::MemberKey> member = check_share_fetch(request);
  if (!member) co_return error_response<ShareFetchResponse>(member.error());
  share::SharePartitionManager& shares = context.services().shares;
  const Result<share::SessionRef> session = shares.begin(*member, request.share_session_epoch, context.request().stop);
  if (!session) co_return error_response<ShareFetchResponse>(session.error());

  const bool is_last = request.share_session_epoch == share::kFinalSessionEpoch;
  const std::set<ShareTopicPartition> added = is_last ? std::set<ShareTopicPartition>() : change_session(request, **session);
  const std::vector<PartitionAcks> acks = collect_acks(request.topics);
  const std::vector<Error> ends = co_await acknowledge_all(context, **session, acks, request.is_renew_ack);
  ShareFetchPass pass(context, request, **session);
  if (is_last)
    shares.close(*session);
  else if (!request.is_renew_ack)
    co_await pass.acquire_or_wait();
  (*session)->rotate();

  for (size_t i = 0; i < acks.size(); ++i) pass.row_of(acks[i].partition).acknowledged = ends[i];
  ShareFetchResponse response;
  response.acquisition_lock_timeout_ms = lock_ms_of(context, member->group);
  for (FetchedShare& row : pass.rows()) {
    const bool is_reported =
        row.error.code() != ErrorCode::kNone || !row.taken.acquired.empty() || row.acknowledged || added.contains(row.at);
    if (is_reported || row.taken.is_downloading) put_share_row(context, row, response);
  }
  co_return response;
}

}  // namespace weir::server
