// Finds the room of each caller, or makes it.
//
// Owner    Door. Shard    the HTTP server's. close() once the server has stopped.
// Bounds   kRoomsMax, beside the owner's: when there are so many, the one that nobody has been in for longest goes. Nobody finds
// all
//          of them taken: there are no more connections.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "weir/console/login/entrance.h"
#include "weir/console/room.h"
#include "weir/http/server.h"
#include "weir/runtime/stop.h"
#include "weir/runtime/task_group.h"

namespace weir::console {

class Rooms final : public Inside {
 public:
  static constexpr size_t kRoomsMax = http::Server::kConnectionsMax;
  static constexpr Duration kKeptFor = 5min;  // with nobody in it

  explicit Rooms(House house);
  ~Rooms() override;

  Task<http::Response> answer(auth::Caller caller, http::Request request) override;
  http::BodyRule body_rule(const http::Request& head) const override { return owners_.body_rule(head); }
  std::vector<std::string> routes() const { return owners_.routes(); }
  size_t size() const { return rooms_.size(); }
  Task<void> close();

 private:
  struct Place {
    Place(const House& house, auth::Caller caller) : room(house, std::move(caller)) {}
    Room room;
    int guests = 0;  // requests, and answers that go on
    MonoTime left;
  };
  class Stay;
  class StayingBody;
  std::shared_ptr<Place> place_of(const auth::Caller& caller);
  void clear_out(std::map<std::string, std::shared_ptr<Place>>::iterator place);
  void clear_out_idle();
  static Task<void> watch_idle(Rooms* self);

  House house_;
  Room owners_;
  std::map<std::string, std::shared_ptr<Place>> rooms_;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::console
