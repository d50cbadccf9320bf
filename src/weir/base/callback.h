// A light replacement for std::function: stores a lambda that takes no arguments and captures at most two pointers or numbers.
#pragma once

#include <cstddef>
#include <new>
#include <type_traits>

namespace weir {

template <typename Returned = void>
class Callback {
 public:
  Callback() = default;
  template <typename Lambda>
    requires(!std::is_same_v<Lambda, Callback> && std::is_invocable_r_v<Returned, const Lambda&>)
  Callback(Lambda lambda) : call_([](const void* stored) -> Returned { return (*static_cast<const Lambda*>(stored))(); }) {
    static_assert(std::is_trivially_copyable_v<Lambda> && sizeof(Lambda) <= sizeof captures_ &&
                  alignof(Lambda) <= alignof(void*));
    new (captures_) Lambda(lambda);
  }

  explicit operator bool() const { return call_ != nullptr; }
  Returned operator()() const { return call_(captures_); }

 private:
  Returned (*call_)(const void*) = nullptr;
  alignas(void*) std::byte captures_[2 * sizeof(void*)] = {};
};

}  // namespace weir
