#include "weir/console/rooms.h"

#include <algorithm>

namespace weir::console {

// Somebody is in the room.
class Rooms::Stay {
 public:
  Stay(std::shared_ptr<Place> place, runtime::Executor& executor) : place_(std::move(place)), executor_(executor) {
    ++place_->guests;
  }
  Stay(const Stay&) = delete;
  Stay& operator=(const Stay&) = delete;
  ~Stay() {
    --place_->guests;
    place_->left = executor_.now();
  }
  Room& room() const { return place_->room; }

 private:
  std::shared_ptr<Place> place_;
  runtime::Executor& executor_;
};

class Rooms::StayingBody final : public http::BodySource {
 public:
  StayingBody(std::shared_ptr<Stay> stay, std::unique_ptr<http::BodySource> source)
      : stay_(std::move(stay)), source_(std::move(source)) {}
  Task<std::string> next(runtime::StopToken gone) override { return source_->next(std::move(gone)); }

 private:
  std::shared_ptr<Stay> stay_;  // ends after the source, which is of the room
  std::unique_ptr<http::BodySource> source_;
};

Rooms::Rooms(House house)
    : house_(std::move(house)), owners_(house_, {.who = {}, .host = {}, .is_owner = true}), tasks_(house_.environment.executor) {
  if (house_.gate.asks()) tasks_.spawn(&Rooms::watch_idle, this);
}

Rooms::~Rooms() = default;

Task<http::Response> Rooms::answer(auth::Caller caller, http::Request request) {
  if (caller.is_owner) co_return co_await owners_.handle(std::move(request));
  const auto stay = std::make_shared<Stay>(place_of(caller), house_.environment.executor);
  http::Response response = co_await stay->room().handle(std::move(request));
  if (response.source != nullptr) response.source = std::make_unique<StayingBody>(stay, std::move(response.source));
  co_return response;
}

// Rules may be for one address.
std::shared_ptr<Rooms::Place> Rooms::place_of(const auth::Caller& caller) {
  const std::string key = caller.who.text() + '\n' + caller.host;
  const auto found = rooms_.find(key);
  if (found != rooms_.end()) return found->second;
  if (rooms_.size() >= kRoomsMax) {
    const auto since = [](const auto& one) { return std::pair(one.second->guests > 0, one.second->left); };
    const auto oldest = std::ranges::min_element(rooms_, {}, since);
    if (oldest->second->guests == 0) clear_out(oldest);
  }
  return rooms_.emplace(key, std::make_shared<Place>(house_, caller)).first->second;
}

void Rooms::clear_out(std::map<std::string, std::shared_ptr<Place>>::iterator place) {
  tasks_.spawn([](std::shared_ptr<Place> place) -> Task<void> { co_await place->room.close(); }, std::move(place->second));
  rooms_.erase(place);
}

void Rooms::clear_out_idle() {
  const MonoTime now = house_.environment.executor.now();
  for (auto place = rooms_.begin(); place != rooms_.end();) {
    const auto next = std::next(place);
    if (place->second->guests == 0 && now - place->second->left >= kKeptFor) clear_out(place);
    place = next;
  }
}

Task<void> Rooms::watch_idle(Rooms* self) {
  runtime::Executor& executor = self->house_.environment.executor;
  while (co_await runtime::sleep_until(executor, executor.now() + kKeptFor / 4, self->stop_.token())) self->clear_out_idle();
}

Task<void> Rooms::close() {
  stop_.request_stop();
  while (!rooms_.empty()) clear_out(rooms_.begin());
  (void)co_await tasks_.join();
  co_await owners_.close();
}

}  // namespace weir::console
