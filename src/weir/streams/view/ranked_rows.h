// The first rows in some order, of many that come and go.
//
// Holds    - `room` rows at most, each as its place: bytes that sort as the rows do, the row's key last
//          - what is here are the first rows: one that is missing comes after all of them
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <string_view>

namespace weir::streams {

class RankedRows {
 public:
  explicit RankedRows(size_t room) : room_(room) {}

  void add(std::string_view place, size_t key_begin) {
    if (!is_whole_ && (places_.empty() || place > places_.rbegin()->bytes)) return;
    places_.insert({std::string(place), key_begin});
    if (places_.size() <= room_) return;
    places_.erase(std::prev(places_.end()));
    is_whole_ = false;
  }
  void remove(std::string_view place) {
    const auto found = places_.find(place);
    if (found != places_.end()) places_.erase(found);
  }

  // Whether the first `count` rows are here. When they are not, look at all rows again.
  bool has_first(size_t count) const { return is_whole_ || places_.size() >= count; }
  // Calls `visit` for the keys, in order, until it returns false.
  template <typename Visit>
  void each_key(Visit visit) const {
    for (const Place& place : places_) {
      if (!visit(std::string_view(place.bytes).substr(place.key_begin))) return;
    }
  }

 private:
  struct Place {
    std::string bytes;
    size_t key_begin;
  };
  struct ByBytes {
    using is_transparent = void;
    bool operator()(const Place& a, const Place& b) const { return a.bytes < b.bytes; }
    bool operator()(const Place& a, std::string_view b) const { return a.bytes < b; }
    bool operator()(std::string_view a, const Place& b) const { return a < b.bytes; }
  };

  size_t room_;
  std::set<Place, ByBytes> places_;
  bool is_whole_ = true;  // no row is missing
};

}  // namespace weir::streams
