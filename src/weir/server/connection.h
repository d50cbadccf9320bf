// One client connection: frames in, answers out, in the order of the requests.
//
// Produce requests that follow one another overlap, up to kProduceOverlapMax, so that a pipelining producer fills one write
// per partition and one flush round; every other request waits for those before it, and those behind it wait for it. Batches reach
// the logs in the order of their requests, also where one waits for its transaction's coordinator (Session::to_logs).
//
// Owner    BrokerServer (in its TaskGroup).
// Shard    the control shard. The socket, the frame reader and the request decoder are used on the stream's shard.
//          Where clients are asked who they are, one that has not said it within Login::kTimeout is closed; and one whose user or
//          password is no more ends, kFarewellMax later at the latest.
// Bounds   kProduceOverlapMax requests, kUnsentBytesMax bytes of answers; above either, no further frame is taken.
//          Services::bytes bounds all connections together: while requests use it up, a connection that has some in process, or
//          receives a large one, does not read; one whose large request finds no room for kRoomWaitMax is closed. One connection at
//          a time has the budget's overdraft, and is closed if its request takes longer than that to arrive.
#pragma once

#include <memory>

#include "weir/runtime/sharded_stream.h"
#include "weir/runtime/task_group.h"
#include "weir/server/context.h"
#include "weir/server/frame_reader.h"
#include "weir/server/unauthenticated_connections.h"
#include "weir/server/outbox.h"
#include "weir/server/pipeline.h"
#include "weir/server/refusal_log.h"
#include "weir/server/request_decoder.h"

namespace weir::server {

class Connection final : public ListHook, private runtime::Timer {
 public:
  static constexpr size_t kProduceOverlapMax = 16;
  static constexpr size_t kUnsentBytesMax = 8 * 1024 * 1024;
  static constexpr size_t kSmallFrameBytes = 64 * 1024;      // read even when the budget is used up
  static constexpr Duration kRoomWaitMax = 10s;
  static constexpr Duration kKeepBuffers = 5s;               // of a connection that nothing comes through
  static constexpr Duration kFarewellMax = 1s;               // for answers under way to somebody who may come no more

  Connection(Services& services, const ListenerOptions& listener, std::unique_ptr<runtime::Stream> stream, RefusalLog& refusals,
             LoginLimits& logins);

  // The peer is a part of this node: it has every permission and no quota. Before serve().
  void trust_as_this_node() { session_.is_this_node = true; }
  // Serves until the peer leaves, something is wrong, no byte moves for too long, or close() is called.
  Task<void> serve();
  // Ends both directions now.
  void close();
  // Takes no further request; ends once what was taken is answered.
  void drain();

  // Ends soon when what its client logged in with is not among `credentials` any more.
  void look_again(const auth::Credentials& credentials);
  // To be entered where newcomers are counted; null once its client is in, and where nobody is asked who he is.
  UnauthenticatedConnection* unauthenticated_entry() { return is_outside() ? &unauthenticated_ : nullptr; }

  // Gives back the buffers of a busy time once nothing came for kKeepBuffers; the owner calls it now and then.
  void shrink_if_idle();

  const runtime::Endpoint& peer() const { return stream_.peer(); }
  size_t shard() const { return stream_.shard(); }

 private:
  // The frame of an inlined coroutine becomes a part of its caller's, which an idle connection keeps. Hence the attribute noinline
  // on those that run only for some requests.
  Task<Result<void>> take_requests();
  Task<Result<void>> read_in_turn();
  Task<Result<void>> read_more(bool has_turn = false);
  Task<Result<size_t>> receive(runtime::Stream& stream, RequestDecoder* decoder, bool has_turn);
  static Task<void> release_idle_block(Connection* self);
  bool must_wait_for_room() const;
  [[gnu::noinline]] Task<Result<void>> room_to_read();
  Task<Result<void>> take_frames();
  Result<Request> read_frame(SharedBytes frame);
  [[gnu::noinline]] Task<Result<void>> take_login_message(const SharedBytes& frame);
  Result<void> check_size(size_t frame_bytes) const;
  [[gnu::noinline]] Task<void> hear_out();
  Result<void> name_by_certificate();
  bool is_outside() const { return session_.login != nullptr && !session_.login->is_authenticated(); }
  MonoTime patient_until() const;
  [[gnu::noinline]] Task<void> dispatch(Request request);
  void start_produce(Request&& request);
  static Task<void> process(Connection* self, Request request, Outbox::Place* place);
  static Task<void> write_answers(Connection* self);
  void finish(Outbox::Place& place, Result<Answer> answer);
  void say_closing(const Error& why);
  void on_fire() override;
  bool is_resting() const { return rests_until_ > services_.environment.executor.now(); }
  [[gnu::noinline]] Task<void> rest();
  bool may_take_more() const { return outbox_.places() < kProduceOverlapMax && outbox_.unsent_bytes() < kUnsentBytesMax; }

  Services& services_;
  runtime::ShardedStream stream_;
  Session session_;
  const tls::PrincipalMapper* names_;  // until the certificate was looked at
  RefusalLog& refusals_;
  FrameReader reader_;
  std::unique_ptr<RequestDecoder> decoder_;  // once it has left the control shard
  runtime::StopSource stop_;             // ends long polls when the connection ends
  Outbox outbox_;
  runtime::TaskGroup tasks_;
  size_t produces_in_flight_ = 0;        // being processed, all of them Produce
  BudgetShare unanswered_;               // bytes that were read, until their request is answered
  MonoTime connected_;
  MonoTime last_active_;
  MonoTime heard_;                       // when the bytes came that are looked at: a session may end while they wait here
  MonoTime rests_until_;                 // over a quota: no request is taken before
  bool awaits_request_ = false;          // no buffer is lent to the stream; used on the stream's shard only
  bool is_shrunk_ = false;               // since the last activity
  bool closing_ = false;
  bool draining_ = false;
  bool has_last_answer_ = false;         // the connection ends with an answer that is on its way
  MonoTime must_go_ = kFarFuture;
  MonoTime overdraft_until_ = kFarFuture;  // while it receives a request with the overdraft
  UnauthenticatedConnection unauthenticated_{*this};
  runtime::WaitQueue room_;              // a place was freed
};

}  // namespace weir::server
