#include "weir/server/connection.h"

#include "weir/protocol/frame.h"
#include "weir/runtime/peer_account.h"
#include "weir/tls/certificate.h"
#include "weir/tls/principal_mapper.h"

namespace weir::server {
namespace {
// How often a connection that waits for room looks whether it still must.
constexpr Duration kRoomCheck = 100ms;
// What arrives below a low-water mark is no activity that we hear of. Where connections are closed sooner than this, every piece of a
// large request is heard; else one that takes longer for half a MiB has lost the patience of its client long before.
constexpr Duration kIdleForLargeReads = 1min;
// While a user has more bytes of unanswered requests, its connections read large requests in turn.
constexpr size_t kUserBytesBeforeTurns = size_t{32} << 20;
constexpr Duration kReadTurnMax = 250ms;
constexpr size_t kFastReadBytes = size_t{512} << 10;

// Returns a permit of UserPace::large_reads() at the end of its scope, or earlier if the read waits for the client.
class ReadTurn final : private runtime::Timer {
 public:
  ReadTurn(runtime::Executor& executor, runtime::Semaphore& turns) : held_(std::in_place, turns) {
    executor.arm(*this, executor.now() + kReadTurnMax);
  }
  bool is_held() const { return held_.has_value(); }

 private:
  void on_fire() override { held_.reset(); }

  std::optional<runtime::HeldPermit> held_;
};

bool is_produce(const Request& request) { return request.info.api_key == static_cast<int16_t>(protocol::ApiKey::kProduce); }
}  // namespace

Connection::Connection(Services& services, const ListenerOptions& listener, std::unique_ptr<runtime::Stream> stream,
                       RefusalLog& refusals, LoginLimits& logins)
    : services_(services),
      stream_(services.options.shards, std::move(stream)),
      session_{.listener = &listener, .peer = &stream_.peer()},
      names_(listener.names),
      refusals_(refusals),
      reader_(services.options.socket_request_max_bytes),
      outbox_(services.environment.executor, services.bytes.answers),
      tasks_(services.environment.executor),
      unanswered_(services.bytes.requests),
      connected_(services.environment.executor.now()),
      last_active_(connected_) {
  session_.is_this_node = listener.is_of_owner;
  session_.is_other_account = services.options.guards_node_state &&
                              runtime::peer_account(stream_.local(), stream_.peer()) == runtime::PeerAccount::kOther;
  // Who comes to a controller is a node, or lets itself be taken in.
  const bool is_for_nodes = listener.serves_controller && listener.invitations != nullptr;
  if (!listener.mechanisms.empty() || is_for_nodes) {
    session_.login = std::make_unique<Login>(listener, services.credentials, logins, stream_.peer().host);
  }
}

void Connection::close() {
  closing_ = true;
  stop_.request_stop();
  stream_.close();
  room_.notify_all();
  outbox_.wake();
}

void Connection::drain() {
  draining_ = true;
  if (outbox_.is_empty()) close();
}

void Connection::look_again(const auth::Credentials& credentials) {
  if (session_.login == nullptr || !session_.login->is_authenticated() || session_.login->is_still_valid(credentials)) return;
  const MonoTime now = services_.environment.executor.now();
  refusals_.say(now, fmt::format("closing {}: the credentials of {} were changed or deleted", peer().text(), session_.principal));
  must_go_ = now + kFarewellMax;
  services_.environment.executor.arm(*this, must_go_);
  drain();
}

void Connection::shrink_if_idle() {
  if (services_.environment.executor.now() - last_active_ < kKeepBuffers) return;
  if (!closing_ && !std::exchange(is_shrunk_, true)) tasks_.spawn(&Connection::release_idle_block, this);
  outbox_.shrink();
}

Task<void> Connection::release_idle_block(Connection* self) {
  const auto release = [self](runtime::Stream&) -> Task<void> {
    if (self->awaits_request_ && self->reader_.holds_idle_block()) self->reader_.release();
    co_return;
  };
  co_await self->stream_.run(release);
}

Task<void> Connection::serve() {
  runtime::Executor& executor = services_.environment.executor;
  tasks_.spawn(&Connection::write_answers, this);
  executor.arm(*this, patient_until());
  const Result<void> ended = co_await take_requests();
  if (!ended && ended.error().code() != ErrorCode::kConnectionClosed) say_closing(ended.error());
  close();
  (void)co_await tasks_.join();
  if (session_.broker != kNoBroker) services_.metadata.lost_connection(session_.broker);
}

// Errors: those of read_more and take_frames.
Task<Result<void>> Connection::take_requests() {
  while (!closing_) {
    if (draining_) {
      (void)co_await room_.wait(services_.environment.executor);
    } else if (must_wait_for_room()) {
      WEIR_CO_CHECK(co_await room_to_read());
    } else if (is_resting()) {
      co_await rest();
    } else {
      const bool needs_turn =
          reader_.partial_frame_bytes() > kSmallFrameBytes && unanswered_.user_bytes() > kUserBytesBeforeTurns;
      Task<Result<void>> reading = needs_turn ? read_in_turn() : read_more();
      WEIR_CO_CHECK(co_await std::move(reading));
      WEIR_CO_CHECK(co_await take_frames());
    }
  }
  co_return Result<void>();
}

// Its client was told for how long; what it sends all the same stays in the socket.
Task<void> Connection::rest() {
  while (is_resting() && !closing_ && !draining_) {
    (void)co_await room_.wait(services_.environment.executor, Deadline::at(rests_until_), stop_.token());
  }
}

// Errors: those of read_more.
Task<Result<void>> Connection::read_in_turn() {
  const std::shared_ptr<UserPace> pace = pace_of(services_, session_);
  if (pace == nullptr) co_return co_await read_more();
  runtime::Executor& executor = services_.environment.executor;
  const Result<void> readable = co_await stream_.readable();
  if (!readable) co_return fail(ErrorCode::kConnectionClosed);
  const Result<void> waited = co_await pace->large_reads().acquire(executor, 1, Deadline::never(), stop_.token());
  if (!waited) co_return fail(ErrorCode::kConnectionClosed);
  ReadTurn turn(executor, pace->large_reads());
  // A fast client keeps the turn, because requests that all grow together would use up the memory before any is complete.
  for (bool is_fast = true; is_fast && turn.is_held() && !must_wait_for_room();) {
    co_await runtime::yield(executor);  // otherwise the reads would follow each other within one iteration of the loop
    const size_t missing = reader_.missing_bytes();
    WEIR_CO_CHECK(co_await read_more(true));
    const size_t left = reader_.missing_bytes();
    is_fast = left > 0 && missing - left >= kFastReadBytes;
  }
  co_return Result<void>();
}

// Errors: kConnectionClosed, if the connection was reset or closed here.
Task<Result<void>> Connection::read_more(bool has_turn) {
  if (!is_outside() && stream_.should_move()) co_await stream_.move();
  const bool is_on_control = stream_.shard() == runtime::kControlShard;
  if (!is_on_control && decoder_ == nullptr) {
    decoder_ = std::make_unique<RequestDecoder>();
    session_.precheck = &decoder_->precheck();
  }
  if (decoder_ != nullptr) decoder_->prepare();
  RequestDecoder* const decoder = is_on_control ? nullptr : decoder_.get();
  const auto read = [this, decoder, has_turn](runtime::Stream& stream) { return receive(stream, decoder, has_turn); };
  const Result<size_t> count = co_await stream_.run(read);
  if (!count) co_return fail(ErrorCode::kConnectionClosed);
  if (*count == 0) {
    drain();  // as in Kafka, a client that has only stopped sending still receives its responses
    co_return Result<void>();
  }
  stream_.count(*count);
  last_active_ = heard_ = services_.environment.executor.now();
  is_shrunk_ = false;
  WEIR_CO_CHECK(name_by_certificate());
  if (!unanswered_.has_user() && !is_outside()) unanswered_.set_user(session_.principal);
  unanswered_.take(*count);
  co_return check_size(reader_.partial_frame_bytes());
}

// Runs on the stream's shard.
Task<Result<size_t>> Connection::receive(runtime::Stream& stream, RequestDecoder* decoder, bool has_turn) {
  if (reader_.holds_idle_block()) {
    awaits_request_ = true;
    const Result<void> readable = co_await stream.readable();
    awaits_request_ = false;
    if (!readable) co_return fail(ErrorCode::kConnectionClosed);
  }
  const MutableBytes space = reader_.space();
  const bool may_wait = !has_turn && services_.options.connections_max_idle >= kIdleForLargeReads;
  const size_t worth_waking = may_wait ? reader_.missing_bytes() : 1;
  WEIR_CO_TRY(const size_t count, co_await stream.read_some(space, worth_waking));
  reader_.filled(count);
  if (decoder == nullptr) co_return count;
  const TimestampMs now = services_.environment.clock.wall_ms();
  reader_.peek_frames([&](const SharedBytes& frame) { decoder->decode(frame, now); });
  co_return count;
}

// Errors: kMalformedFrame.
Result<void> Connection::check_size(size_t frame_bytes) const {
  if (!is_outside() || frame_bytes <= session_.login->frame_bytes_max()) return {};
  return fail(ErrorCode::kMalformedFrame, fmt::format("a frame of {} bytes is too large before authentication", frame_bytes));
}

// Once; where clients log in, that counts instead, except for nodes. Errors: kSaslAuthenticationFailed: the certificate stands for
// nobody.
Result<void> Connection::name_by_certificate() {
  const tls::PrincipalMapper* const names = std::exchange(names_, nullptr);
  if (names != nullptr && session_.listener->invitations != nullptr && tls::is_node_certificate(stream_.peer_certificate())) {
    WEIR_TRY(std::string subject, tls::subject_of(stream_.peer_certificate()));
    session_.login.reset();
    session_.is_this_node = true;
    log_in(session_, {.type = "User", .name = std::move(subject)});
    return {};
  }
  if (names == nullptr || session_.login != nullptr || stream_.peer_certificate().empty()) return {};
  WEIR_TRY(const std::string subject, tls::subject_of(stream_.peer_certificate()));
  std::optional<std::string> user = names->apply(subject);
  if (!user) return fail(ErrorCode::kSaslAuthenticationFailed, fmt::format("no rule in ssl.principal.mapping.rules matches \"{}\"", subject));
  log_in(session_, {.type = "User", .name = std::move(*user)});
  return {};
}

// Every frame that is there whole. Errors: of a frame that cannot be understood, those of FrameReader::next and read_request;
// of a login in bare frames, those of take_login_message.
Task<Result<void>> Connection::take_frames() {
  while (!closing_ && !draining_) {
    WEIR_CO_TRY(std::optional<SharedBytes> frame, reader_.next());
    if (!frame) break;
    overdraft_until_ = kFarFuture;
    WEIR_CO_CHECK(check_size(frame->size()));
    if (session_.login != nullptr && session_.login->expects_raw_token()) {
      WEIR_CO_CHECK(co_await take_login_message(*frame));
    } else {
      Result<Request> request = read_frame(std::move(*frame));
      if (!request) co_return fail(request.error());
      if (is_produce(*request) && may_take_more() && !is_resting()) start_produce(std::move(*request));
      else co_await dispatch(std::move(*request));
      if (!is_outside()) unauthenticated_.remove();
    }
    if (has_last_answer_) co_await hear_out();
  }
  co_return Result<void>();
}

// Errors: those of read_request.
Result<Request> Connection::read_frame(SharedBytes frame) {
  std::shared_ptr<DecodedRequest> decoded = decoder_ == nullptr ? nullptr : decoder_->take(frame);
  Result<Request> request = read_request(std::move(frame), session_, heard_, std::move(decoded));
  if (request) request->info.stop = stop_.token();
  return request;
}

// Until the last answer is sent. What the client sends meanwhile, or has sent, is read and dropped: left unread it would make the
// system end the connection at once, and the answer would be lost on its way.
Task<void> Connection::hear_out() {
  while (!closing_) {
    const Result<size_t> count = co_await stream_.read_some(reader_.space());
    if (!count || *count == 0) break;
  }
  while (!closing_) (void)co_await room_.wait(services_.environment.executor);
}

// As old clients do it: the message alone in a frame, and so the answer. Errors: those of Login::authenticate; nothing is answered.
Task<Result<void>> Connection::take_login_message(const SharedBytes& frame) {
  Outbox::Place& place = outbox_.take_place(protocol::kFrameSizeBytes + frame.size());
  Result<Login::Reply> reply = co_await session_.login->authenticate(Bytes(frame.view().begin(), frame.view().end()), services_.environment,
                                                             failed_authentication_delay(services_), stop_.token());
  if (!reply) co_return fail(reply.error());
  if (reply->principal) log_in(session_, *reply->principal);
  if (!is_outside()) unauthenticated_.remove();
  SharedBytes framed = SharedBytes::allocate(protocol::kFrameSizeBytes + reply->message.size());
  store_be(framed.mutable_view().data(), static_cast<int32_t>(reply->message.size()));
  std::ranges::copy(reply->message, framed.mutable_view().begin() + protocol::kFrameSizeBytes);
  Answer answer;
  answer.bytes_in_memory = framed.size();
  answer.parts.push_back({.bytes = std::move(framed)});
  finish(place, std::move(answer));
  co_return Result<void>();
}

bool Connection::must_wait_for_room() const {
  if (!unanswered_.is_full_for_user()) return false;
  return outbox_.places() > 0 || (reader_.partial_frame_bytes() > kSmallFrameBytes && !unanswered_.has_overdraft());
}

// Errors: kUnavailable, when the budget stays used up while this connection holds a part of a large request.
Task<Result<void>> Connection::room_to_read() {
  runtime::Executor& executor = services_.environment.executor;
  MonoTime give_up = executor.now() + kRoomWaitMax;
  while (!closing_ && !draining_ && must_wait_for_room()) {
    if (outbox_.places() > 0) {
      give_up = executor.now() + kRoomWaitMax;  // what is in process will give room back
    } else if (unanswered_.begin_overdraft()) {
      overdraft_until_ = executor.now() + kRoomWaitMax;
      executor.arm(*this, patient_until());
      break;
    } else if (executor.now() >= give_up) {
      // At once, so that those who wait as well may go on.
      unanswered_.give_back_all();
      co_return fail(ErrorCode::kUnavailable, fmt::format("timed out waiting for memory for a request of {} bytes; requests in progress hold {} bytes",
                                                          reader_.partial_frame_bytes(), services_.bytes.requests.used()));
    }
    (void)co_await services_.bytes.requests.freed().wait(executor, Deadline::at(executor.now() + kRoomCheck), stop_.token());
  }
  co_return Result<void>();
}

Task<void> Connection::dispatch(Request request) {
  if (is_resting()) {
    co_await rest();
    if (draining_) co_return;
  }
  const bool overlaps = is_produce(request);
  // A Produce waits only for a free place; anything else also for every request before it.
  while (!closing_ && (!may_take_more() || (!overlaps && produces_in_flight_ > 0))) {
    (void)co_await room_.wait(services_.environment.executor);
  }
  if (closing_) co_return;
  if (overlaps) co_return start_produce(std::move(request));
  Outbox::Place* const place = &outbox_.take_place(protocol::kFrameSizeBytes + request.bytes);
  Result<Answer> answer = co_await answer_request(services_, request);
  finish(*place, std::move(answer));
}

void Connection::start_produce(Request&& request) {
  Outbox::Place* const place = &outbox_.take_place(protocol::kFrameSizeBytes + request.bytes);
  ++produces_in_flight_;
  tasks_.spawn(&Connection::process, this, std::move(request), place);
}

Task<void> Connection::process(Connection* self, Request request, Outbox::Place* place) {
  Result<Answer> answer = co_await answer_request(self->services_, request);
  WEIR_ASSERT(self->produces_in_flight_ > 0);
  --self->produces_in_flight_;
  self->finish(*place, std::move(answer));
  self->room_.notify_all();
}

void Connection::say_closing(const Error& why) {
  refusals_.say(services_.environment.executor.now(), fmt::format("closing {}: {}", peer().text(), why.describe()));
}

void Connection::finish(Outbox::Place& place, Result<Answer> answer) {
  unanswered_.give_back(place.request_bytes);
  unanswered_.end_overdraft();
  last_active_ = services_.environment.executor.now();
  is_shrunk_ = false;
  if (session_.login != nullptr && session_.login->has_outlived_token(last_active_))
    answer = fail(ErrorCode::kSaslAuthenticationFailed, "the token expired during a request");
  has_last_answer_ |= !answer || answer->close_connection;
  if (answer && answer->close_connection && session_.login != nullptr && !session_.login->failure().empty())
    refusals_.say(last_active_, fmt::format("closing {}: {}", peer().text(), session_.login->failure()));
  if (!answer && !closing_) say_closing(answer.error());
  if (answer && answer->rest > 0ms) rests_until_ = std::max(rests_until_, last_active_ + answer->rest);
  outbox_.put(place, std::move(answer));
}

Task<void> Connection::write_answers(Connection* self) {
  while (!self->closing_) {
    const Outbox::Sent sent = co_await self->outbox_.send_ready(self->stream_, self->last_active_);
    if (self->outbox_.encoding_error()) self->say_closing(*self->outbox_.encoding_error());
    if (sent == Outbox::Sent::kClose || (self->draining_ && self->outbox_.is_empty())) self->close();
    self->room_.notify_all();
  }
}

MonoTime Connection::patient_until() const {
  const MonoTime idle = std::min({must_go_, overdraft_until_, last_active_ + services_.options.connections_max_idle});
  return is_outside() ? std::min(idle, connected_ + Login::kTimeout) : idle;
}

// A request in process does not count as activity, as in Kafka: its client may be gone, and its wait may be as long as it asked.
void Connection::on_fire() {
  runtime::Executor& executor = services_.environment.executor;
  if (overdraft_until_ <= executor.now()) {
    overdraft_until_ = kFarFuture;
    if (unanswered_.is_full_for_user()) {
      say_closing({ErrorCode::kUnavailable, fmt::format("timed out receiving a large request; requests in progress hold {} bytes",
                                                        services_.bytes.requests.used())});
      return close();
    }
    unanswered_.end_overdraft();
  }
  if (patient_until() > executor.now()) {
    executor.arm(*this, std::max(patient_until(), executor.now() + 1s));
    return;
  }
  services_.environment.log.debug("closing {}: {}", peer().text(), is_outside() ? "authentication timed out" : "idle");
  close();
}

}  // namespace weir::server
