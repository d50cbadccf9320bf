// The templates of the most frequent kinds of records or objects. If too few inputs match, as when many fields are optional, it
// pauses, so that such a topic costs little more than the general parser alone.
#pragma once

#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

namespace weir::columnar::detail {

template <typename Template>
class TemplateCache {
 public:
  // Returns the first template for which `matches` is true, or null.
  template <typename Matches>
  const Template* find(Matches matches) {
    if (paused_inputs_ > 0) {
      --paused_inputs_;
      return nullptr;
    }
    for (size_t i = 0; i < templates_.size(); ++i) {
      if (!matches(*templates_[i])) continue;
      if (miss_cost_ > 0) --miss_cost_;
      if (i == 0) return templates_[0].get();
      std::swap(templates_[i], templates_[i - 1]);
      return templates_[i - 1].get();
    }
    miss_cost_ += kMissCost;
    if (miss_cost_ > kMissCostMax) {
      miss_cost_ = 0;
      paused_inputs_ = kPauseInputs;
    }
    return nullptr;
  }

  // Whether a template should be learned from the input that has just failed to match.
  bool wants_template() const { return paused_inputs_ == 0; }
  void add(Template learned) {
    if (templates_.size() == kTemplatesMax) templates_.pop_back();
    templates_.push_back(std::make_unique<Template>(std::move(learned)));
  }

 private:
  static constexpr size_t kTemplatesMax = 16;
  // A miss, with the learning that follows it, costs about as much as this many matches save.
  static constexpr size_t kMissCost = 4;
  static constexpr size_t kMissCostMax = 256;
  static constexpr size_t kPauseInputs = 4096;

  std::vector<std::unique_ptr<Template>> templates_;  // roughly by descending frequency
  size_t miss_cost_ = 0;                              // raised by a miss and lowered by a match
  size_t paused_inputs_ = 0;
};

}  // namespace weir::columnar::detail
