// The firings of all alerts, wherever they run. The layer above the jobs implements it.
#pragma once

#include <string>
#include <string_view>

#include "weir/alert/firing/firing_store.h"
#include "weir/engine/catalog/objects.h"

namespace weir::engine {

class FiringSource {
 public:
  virtual ~FiringSource() = default;

  virtual const Objects& objects() const = 0;
  // Null if the alert is not loaded. A co_await invalidates the result.
  virtual const alert::FiringStore* store_of(std::string_view alert) const = 0;
  virtual void keep_loaded(const std::string& alert) const = 0;
  // Whether store_of() will soon find it.
  virtual bool is_loading(std::string_view alert) const = 0;
};

}  // namespace weir::engine
