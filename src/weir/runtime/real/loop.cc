// The only file that knows epoll.
#include "weir/runtime/real/loop.h"

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <mutex>
#include <span>
#include <vector>

namespace weir::runtime {
namespace {

constexpr Duration kStallLogPause = 1s;
constexpr int kEventsPerLookMax = 256;  // the rest comes with the next look
constexpr uint32_t kWatchedEvents = EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET;
// After this many input events without a waiter, a descriptor stops reporting input until one is armed. Otherwise every packet
// would wake the loop while a reader pauses to collect a batch.
constexpr int kUnawaitedInputsMax = 8;
// The same for output. A Unix socket reports free space each time that its peer reads, which doubles the wakeups of a request.
constexpr int kUnawaitedOutputsMax = 8;
// A batch of messages is posted early at this size, so that its receiver is not idle throughout a long turn.
constexpr size_t kBatchedMessagesMax = 64;

constinit thread_local RealLoop* running_loop = nullptr;

MonoTime read_clock() {
  timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return {time.tv_sec * 1'000'000'000 + time.tv_nsec};
}

}  // namespace

// One descriptor in the epoll set: registered once, for both directions, edge-triggered. Lives until the look at the kernel
// under way is over, for the kernel may just have named it.
struct FdWatch::Core {
  struct Slot {
    FdWaiter* waiter = nullptr;
    bool ready = false;  // an edge came while nobody waited
    bool over = false;   // the peer ended or the descriptor failed: a call will say so, and no further edge will come
  };
  Core(RealLoop& loop, int fd) : loop(loop), fd(fd) {}
  void tell(Direction direction, bool open) {
    Slot& slot = slots[direction];
    FdWaiter* waiter = slot.waiter;
    slot.ready = waiter == nullptr || slot.over;
    if (waiter == nullptr) return;
    waiter->disarm();
    waiter->on_ready(open);
  }

  RealLoop& loop;
  int fd;
  int unawaited_inputs = 0;
  int unawaited_outputs = 0;
  Slot slots[2];
  bool closed = false;
  bool deferred = false;  // armed for what came before: its waiter runs with the next look
};

struct RealLoop::Reactor {
  struct Posted {
    std::coroutine_handle<> handle;
    ShardMessage* message = nullptr;
  };
  struct Batch {
    Reactor* to;
    std::vector<Posted> messages;
  };
  ~Reactor() {
    ::close(epoll);
    bury();
  }
  void bury() {
    for (FdWatch::Core* core : dead) delete core;
    dead.clear();
  }
  // Any thread.
  void mail(std::span<const Posted> posted) {
    {
      const std::lock_guard lock(mutex);
      mailbox.insert(mailbox.end(), posted.begin(), posted.end());
      has_mail = true;
    }
    // A loop that is awake finds the message by itself, without a system call on either side.
    if (is_asleep.exchange(false)) ring();
  }
  // Any thread.
  void post(Posted posted) {
    if (running_loop != nullptr) {
      Reactor& sender = *running_loop->reactor_;
      if (batches_messages && sender.batches_messages) return sender.add_to_batch(*this, posted);
      sender.send_batches();  // they must not be overtaken
    }
    mail({&posted, 1});
  }
  void add_to_batch(Reactor& to, Posted posted) {
    auto batch = std::ranges::find(batches, &to, &Batch::to);
    if (batch == batches.end()) batch = batches.insert(batch, Batch{&to, {}});
    batch->messages.push_back(posted);
    if (batch->messages.size() == kBatchedMessagesMax) send_batches();
  }
  void send_batches() {
    for (Batch& batch : batches) {
      if (!batch.messages.empty()) batch.to->mail(batch.messages);
      batch.messages.clear();
    }
  }
  void ring() {
    const uint64_t one = 1;
    [[maybe_unused]] const ssize_t count = ::write(bell->fd(), &one, sizeof one);
  }
  void set_alarm(MonoTime when) {
    alarm = when;
    itimerspec spec{};
    spec.it_value = {when.ns / 1'000'000'000, when.ns % 1'000'000'000};
    if (when.ns <= 0) spec.it_value = {0, 1};  // zero would disarm
    WEIR_ASSERT(timerfd_settime(timer->fd(), TFD_TIMER_ABSTIME, &spec, nullptr) == 0, when.ns);
  }
  // Tells waiters what the kernel has for them; sleeps until there is something when `may_wait`.
  void look(bool may_wait) {
    may_wait = may_wait && deferred.empty();
    telling.swap(deferred);
    for (FdWatch::Core* core : telling) {
      core->deferred = false;
      for (const auto direction : {FdWatch::kRead, FdWatch::kWrite}) {
        if (!core->closed && core->slots[direction].ready && core->slots[direction].waiter != nullptr) core->tell(direction, true);
      }
    }
    telling.clear();
    epoll_event events[kEventsPerLookMax];
    // Each side sets its flag before it reads the other's, so at least one of them sees both.
    if (may_wait) is_asleep = true;
    const int count = ::epoll_wait(epoll, events, kEventsPerLookMax, may_wait && !has_mail ? -1 : 0);
    is_asleep.store(false, std::memory_order_relaxed);
    for (int i = 0; i < count; ++i) note(*static_cast<FdWatch::Core*>(events[i].data.ptr), events[i].events);
    bury();
  }
  void update_events(FdWatch::Core& core) const {
    uint32_t events = kWatchedEvents;
    if (core.unawaited_inputs >= kUnawaitedInputsMax) events &= ~EPOLLIN;
    if (core.unawaited_outputs >= kUnawaitedOutputsMax) events &= ~EPOLLOUT;
    epoll_event event{.events = events, .data = {.ptr = &core}};
    WEIR_ASSERT(::epoll_ctl(epoll, EPOLL_CTL_MOD, core.fd, &event) == 0, errno);
  }
  void note(FdWatch::Core& core, uint32_t what) const {
    if (!core.closed && (what & EPOLLIN) != 0 && core.slots[FdWatch::kRead].waiter == nullptr &&
        ++core.unawaited_inputs == kUnawaitedInputsMax)
      update_events(core);
    if (!core.closed && what == EPOLLOUT && core.slots[FdWatch::kWrite].waiter == nullptr &&
        ++core.unawaited_outputs == kUnawaitedOutputsMax)
      update_events(core);
    constexpr uint32_t kOver = EPOLLHUP | EPOLLERR;
    // A peer that only stopped sending still receives.
    if ((what & (kOver | EPOLLRDHUP)) != 0) core.slots[FdWatch::kRead].over = true;
    if ((what & kOver) != 0) core.slots[FdWatch::kWrite].over = true;
    if (!core.closed && (what & (EPOLLIN | EPOLLRDHUP | kOver)) != 0) core.tell(FdWatch::kRead, true);
    if (!core.closed && (what & (EPOLLOUT | kOver)) != 0) core.tell(FdWatch::kWrite, true);
  }
  // The timer and the bell are never read: each expiry and each ring is a new edge.
  struct Alarm final : FdWaiter {
    void on_ready(bool open) override {
      if (!open) return;
      reactor->alarm = kFarFuture;
      reactor->timer->arm(FdWatch::kRead, *this);
    }
    Reactor* reactor = nullptr;
  };
  struct Bell final : FdWaiter {
    void on_ready(bool open) override {
      if (!open) return;
      loop->reactor_->bell->arm(FdWatch::kRead, *this);
    }
    RealLoop* loop = nullptr;
  };

  int epoll = epoll_create1(EPOLL_CLOEXEC);
  std::mutex mutex;
  std::vector<Posted> mailbox;            // under mutex
  std::atomic<bool> has_mail = false;     // written under mutex
  std::atomic<bool> is_asleep = false;    // the next message must ring the bell
  std::atomic<bool> batches_messages = false;
  std::vector<Batch> batches;             // of this turn, to other loops
  std::vector<Posted> delivering;
  std::vector<FdWatch::Core*> deferred;
  std::vector<FdWatch::Core*> telling;
  std::vector<FdWatch::Core*> dead;       // of watches that were destroyed since the last look
  MonoTime alarm = kFarFuture;            // what the timerfd is set to
  std::unique_ptr<FdWatch> timer;
  std::unique_ptr<FdWatch> bell;
  Alarm on_alarm;
  Bell on_bell;
};

RealLoop::RealLoop(Logger log) : log_(log), now_(read_clock()), reactor_(std::make_unique<Reactor>()) {
  reactor_->on_alarm.reactor = reactor_.get();
  reactor_->on_bell.loop = this;
  WEIR_ASSERT(reactor_->epoll >= 0, errno);
  reactor_->timer = std::make_unique<FdWatch>(*this, timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC));
  reactor_->bell = std::make_unique<FdWatch>(*this, eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC));
  WEIR_ASSERT(reactor_->timer->is_open() && reactor_->bell->is_open());
  reactor_->timer->arm(FdWatch::kRead, reactor_->on_alarm);
  reactor_->bell->arm(FdWatch::kRead, reactor_->on_bell);
}

RealLoop::~RealLoop() {
  reactor_->on_alarm.disarm();
  reactor_->on_bell.disarm();
  reactor_->timer.reset();
  reactor_->bell.reset();
  for (const Reactor::Posted& posted : reactor_->mailbox) {
    if (posted.message != nullptr) posted.message->discard();
  }
}

RealLoop* RealLoop::current() { return running_loop; }

void RealLoop::run() {
  RealLoop* const outer = std::exchange(running_loop, this);
  now_ = read_clock();
  while (!stopping_.load(std::memory_order_acquire)) {
    turn();
    wait();
  }
  reactor_->send_batches();
  stopping_.store(false, std::memory_order_relaxed);
  running_loop = outer;
}

void RealLoop::stop() {
  stopping_.store(true, std::memory_order_release);
  reactor_->ring();
}

void RealLoop::post(std::coroutine_handle<> handle) { reactor_->post({.handle = handle}); }
void RealLoop::post(ShardMessage& message) { reactor_->post({.message = &message}); }
void RealLoop::set_batches_messages(bool batches) { reactor_->batches_messages = batches; }

void RealLoop::deliver_mail() {
  {
    const std::lock_guard lock(reactor_->mutex);
    reactor_->delivering.swap(reactor_->mailbox);
    reactor_->has_mail = false;
  }
  // The messages are in another core's cache.
  for (const Reactor::Posted& posted : reactor_->delivering) __builtin_prefetch(posted.message);
  for (const Reactor::Posted& posted : reactor_->delivering) {
    if (posted.message != nullptr) posted.message->deliver();
    else queue_.schedule(posted.handle);
  }
  reactor_->delivering.clear();
}

void RealLoop::turn() {
  ++counters_.turns;
  timers_.fire_due(now_);
  queue_.run(kStepsPerTurnMax);
  reactor_->send_batches();
}

void RealLoop::wait() {
  const MonoTime turn_end = read_clock();
  note_turn(turn_end - now_);
  const MonoTime earliest = timers_.earliest();
  const bool may_wait = queue_.empty() && earliest > turn_end && !stopping_.load(std::memory_order_acquire);
  if (may_wait) {
    // The alarm is only ever moved forward in time when it rings: a timer that was disarmed costs one early wake-up later
    // instead of a system call now.
    if (earliest < reactor_->alarm) reactor_->set_alarm(earliest);
    ++counters_.waits;
  }
  reactor_->look(may_wait);
  now_ = read_clock();
  if (reactor_->has_mail) deliver_mail();
}

void RealLoop::note_turn(Duration length) {
  counters_.longest_turn = std::max(counters_.longest_turn, length);
  if (length <= kStall) return;
  ++counters_.stalls;
  if (length <= kStallLogged || (stall_logged_.ns != 0 && now_ - stall_logged_ < kStallLogPause)) return;
  log_.warning("the event loop stalled for {} ms in one iteration ({} iterations over {} ms since the last report)",
               std::chrono::duration_cast<std::chrono::milliseconds>(length).count(), counters_.stalls - stalls_logged_,
               std::chrono::duration_cast<std::chrono::milliseconds>(kStall).count());
  stall_logged_ = now_;
  stalls_logged_ = counters_.stalls;
}

FdWatch::FdWatch(RealLoop& loop, int fd) : core_(new Core(loop, fd)), fd_(fd) {
  // Both directions at once: arming is usually no system call.
  epoll_event event{};
  event.events = kWatchedEvents;
  event.data.ptr = core_;
  if (::epoll_ctl(loop.reactor_->epoll, EPOLL_CTL_ADD, fd, &event) != 0) {
    ::close(fd);
    fd_ = -1;
    core_->closed = true;
  }
}

FdWatch::~FdWatch() {
  close();
  std::erase(core_->loop.reactor_->deferred, core_);
  core_->loop.reactor_->dead.push_back(core_);
}

RealLoop& FdWatch::loop() const { return core_->loop; }

void FdWatch::arm(Direction direction, FdWaiter& waiter) {
  Core::Slot& slot = core_->slots[direction];
  WEIR_ASSERT(is_open());
  WEIR_ASSERT(slot.waiter == nullptr && !waiter.is_armed());
  slot.waiter = &waiter;
  waiter.place_ = &slot.waiter;
  if (direction == kRead && std::exchange(core_->unawaited_inputs, 0) >= kUnawaitedInputsMax)
    core_->loop.reactor_->update_events(*core_);
  if (direction == kWrite && std::exchange(core_->unawaited_outputs, 0) >= kUnawaitedOutputsMax)
    core_->loop.reactor_->update_events(*core_);
  if (slot.ready && !core_->deferred) {
    core_->deferred = true;
    core_->loop.reactor_->deferred.push_back(core_);
  }
}

void FdWatch::close() {
  if (fd_ < 0) return;
  ::close(std::exchange(fd_, -1));
  core_->closed = true;
  core_->tell(kRead, false);
  core_->tell(kWrite, false);
}

int FdWatch::release() {
  WEIR_ASSERT(is_open());
  WEIR_ASSERT(core_->slots[kRead].waiter == nullptr && core_->slots[kWrite].waiter == nullptr);
  ::epoll_ctl(core_->loop.reactor_->epoll, EPOLL_CTL_DEL, fd_, nullptr);
  core_->closed = true;
  return std::exchange(fd_, -1);
}

}  // namespace weir::runtime
