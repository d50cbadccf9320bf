#include "weir/streams/job/input/cut_agreement.h"

#include <algorithm>

#include "weir/streams/cut.h"

namespace weir::streams {
namespace {

// Whether `a` agrees neither with `b` nor with any earlier version of `b`.
bool is_version_ahead(const InputProgress& a, const InputProgress& b, bool is_same_job) {
  if (is_same_job) return a.epoch > b.epoch;
  return std::ranges::any_of(a.cuts, [&](const auto& own) {
    const auto other = b.cuts.find(own.first);
    if (other == b.cuts.end()) return !b.is_known;
    return own.second == nullptr || other->second == nullptr || own.second->number > other->second->number;
  });
}

std::optional<std::vector<size_t>> agreement_up_to(std::span<const InputVersions> inputs, std::vector<size_t> chosen) {
  for (std::vector<size_t> before; before != chosen;) {
    before = chosen;
    for (size_t a = 0; a < inputs.size(); ++a) {
      for (size_t b = 0; b < inputs.size(); ++b) {
        const bool is_same_job = a == b || (inputs[a].job != nullptr && inputs[a].job == inputs[b].job);
        while (is_version_ahead(*inputs[a].versions[chosen[a]], *inputs[b].versions[chosen[b]], is_same_job)) {
          if (chosen[a]-- == 0) return std::nullopt;
        }
      }
    }
  }
  return chosen;
}

bool has_new_mark(const InputProgress& version, const InputProgress& current) {
  return std::ranges::any_of(version.cuts, [&](const auto& one) {
    const auto known = current.cuts.find(one.first);
    return one.second != nullptr && one.second->marked == one.second->number && known != current.cuts.end() &&
           known->second != nullptr && known->second->number < one.second->number;
  });
}

}  // namespace

std::optional<std::vector<size_t>> agreeing_versions(std::span<const InputVersions> inputs, bool stops_at_mark) {
  std::vector<size_t> all;
  for (const InputVersions& input : inputs) all.push_back(input.versions.size() - 1);
  std::optional<std::vector<size_t>> newest = agreement_up_to(inputs, all);
  if (!newest || !stops_at_mark) return newest;
  for (size_t input = 0; input < inputs.size(); ++input) {
    const std::vector<const InputProgress*>& versions = inputs[input].versions;
    std::vector<size_t> limits = *newest;
    while (limits[input] > 0 && !has_new_mark(*versions[limits[input]], *versions.front())) --limits[input];
    if (limits[input] == 0) continue;
    std::optional<std::vector<size_t>> marked = agreement_up_to(inputs, limits);
    if (marked && has_new_mark(*versions[(*marked)[input]], *versions.front())) return marked;
  }
  return newest;
}

}  // namespace weir::streams
