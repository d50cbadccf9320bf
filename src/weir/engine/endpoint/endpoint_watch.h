// Finds the subscribers of one endpoint whose result may have changed. It observes each input once, and looks up the old and new
// values of the changed rows, so its cost does not depend on the number of subscribers.
//
// Owner: EndpointService, on the engine's shard.
//
// Invariants:
// - Each subscriber is listed under one key of each input.
// - After a change of an input, every subscriber that it may affect is marked, at once or by mark_all_if_due().
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

#include "weir/runtime/wait_queue.h"
#include "weir/sql/endpoint.h"
#include "weir/streams/view/view.h"

namespace weir::engine {

struct MarkedSubscribers {
  std::set<uint64_t> ids;
  runtime::WaitQueue changed;
};

class EndpointWatch {
 public:
  // `marked` outlives the watch.
  EndpointWatch(std::shared_ptr<const sql::Endpoint> endpoint, MarkedSubscribers& marked);

  void add(uint64_t id, std::span<const columnar::Value> values);
  void remove(uint64_t id);
  bool empty() const { return keys_.empty(); }

  const sql::Endpoint& endpoint() const { return *endpoint_; }
  // Sets the view that has the rows of an input now. While it is null, the subscribers are polled.
  void observe(size_t input, streams::View* view);
  // Returns when to call it again at the latest.
  MonoTime mark_all_if_due(MonoTime now);

 private:
  using Key = std::optional<std::string>;  // nullopt: any row may affect the subscriber

  struct Input final : streams::ViewObserver {
    Input(EndpointWatch& watch, const sql::Endpoint::Input& input);
    Input(const Input&) = delete;
    Input& operator=(const Input&) = delete;
    ~Input() {
      if (view != nullptr) view->remove_observer(*this);
    }

    // Within the ParameterScope of a subscriber.
    Key key() const;
    void on_view_changed(const std::vector<columnar::Batch>& changes) override;
    void on_view_replaced() override { owner.note_other_change(); }
    void on_view_closed() override { view = nullptr; }

    EndpointWatch& owner;
    const sql::Endpoint::Input& planned;
    std::vector<size_t> columns;  // of its equalities
    std::unordered_map<Key, std::set<uint64_t>> subscribers;
    streams::View* view = nullptr;
    uint64_t changed_epoch = 0;      // of `view`, when it was last seen
    bool has_whole_changes = false;  // the epoch during which an observer is added may be reported in part
  };

  void note_other_change();

  const std::shared_ptr<const sql::Endpoint> endpoint_;
  MarkedSubscribers& marked_;
  std::deque<Input> inputs_;
  std::map<uint64_t, std::vector<Key>> keys_;  // by subscriber; one for each input
  bool has_other_change_ = false;
  MonoTime all_marked_at_ = {};
};

}  // namespace weir::engine
