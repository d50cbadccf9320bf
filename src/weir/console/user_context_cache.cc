#include "weir/console/user_context_cache.h"

#include <algorithm>

namespace weir::console {

// Marks a context as in use.
class UserContextCache::Lease {
 public:
  Lease(std::shared_ptr<Entry> entry, runtime::Executor& executor) : entry_(std::move(entry)), executor_(executor) {
    ++entry_->active_requests;
  }
  Lease(const Lease&) = delete;
  Lease& operator=(const Lease&) = delete;
  ~Lease() {
    --entry_->active_requests;
    entry_->last_used = executor_.now();
  }
  UserContext& context() const { return entry_->context; }

 private:
  std::shared_ptr<Entry> entry_;
  runtime::Executor& executor_;
};

class UserContextCache::LeasedBody final : public http::BodySource {
 public:
  LeasedBody(std::shared_ptr<Lease> lease, std::unique_ptr<http::BodySource> source)
      : lease_(std::move(lease)), source_(std::move(source)) {}
  Task<std::string> next(runtime::StopToken gone) override { return source_->next(std::move(gone)); }

 private:
  std::shared_ptr<Lease> lease_;  // destroyed after the source, which belongs to the context
  std::unique_ptr<http::BodySource> source_;
};

UserContextCache::UserContextCache(SharedServices services)
    : services_(std::move(services)),
      owner_context_(services_, {.principal = {}, .host = {}, .is_owner = true}),
      tasks_(services_.environment.executor) {
  if (services_.access_control.requires_authentication()) tasks_.spawn(&UserContextCache::watch_idle, this);
}

UserContextCache::~UserContextCache() = default;

Task<http::Response> UserContextCache::handle_as(auth::Caller caller, http::Request request) {
  if (caller.is_owner) co_return co_await owner_context_.handle(std::move(request));
  const auto lease = std::make_shared<Lease>(entry_for(caller), services_.environment.executor);
  http::Response response = co_await lease->context().handle(std::move(request));
  if (response.source != nullptr) response.source = std::make_unique<LeasedBody>(lease, std::move(response.source));
  co_return response;
}

std::shared_ptr<UserContextCache::Entry> UserContextCache::entry_for(const auth::Caller& caller) {
  const std::string key = caller.cache_key();
  const auto found = contexts_.find(key);
  if (found != contexts_.end()) return found->second;
  const auto is_idle = [](const auto& one) { return one.second->active_requests == 0; };
  if (contexts_.size() >= kContextsMax && std::ranges::count_if(contexts_, is_idle) >= kIdleContextsMin) {
    const auto since = [](const auto& one) { return std::pair(one.second->active_requests > 0, one.second->last_used); };
    evict(std::ranges::min_element(contexts_, {}, since));
  }
  return contexts_.emplace(key, std::make_shared<Entry>(services_, caller)).first->second;
}

void UserContextCache::evict(std::map<std::string, std::shared_ptr<Entry>>::iterator entry) {
  tasks_.spawn([](std::shared_ptr<Entry> entry) -> Task<void> { co_await entry->context.close(); }, std::move(entry->second));
  contexts_.erase(entry);
}

void UserContextCache::evict_idle() {
  const MonoTime now = services_.environment.executor.now();
  for (auto entry = contexts_.begin(); entry != contexts_.end();) {
    const auto next = std::next(entry);
    if (entry->second->active_requests == 0 && now - entry->second->last_used >= kIdleTimeout) evict(entry);
    entry = next;
  }
}

Task<void> UserContextCache::watch_idle(UserContextCache* self) {
  runtime::Executor& executor = self->services_.environment.executor;
  while (co_await runtime::sleep_until(executor, executor.now() + kIdleTimeout / 4, self->stop_.token())) self->evict_idle();
}

Task<void> UserContextCache::close() {
  stop_.request_stop();
  while (!contexts_.empty()) evict(contexts_.begin());
  (void)co_await tasks_.join();
  co_await owner_context_.close();
}

}  // namespace weir::console
