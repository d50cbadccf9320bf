#include "weir/alert/delivery/libcurl.h"

#include <dlfcn.h>

#include <string_view>

#include "weir/base/assert.h"

namespace weir::alert {
namespace {

// Converts to the type of whichever function it initializes.
struct LoadedSymbol {
  void* address;

  template <typename Function>
  operator Function*() const {  // NOLINT(google-explicit-constructor)
    return reinterpret_cast<Function*>(address);
  }
};

Libcurl load_libcurl() {
  void* const library = ::dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
  WEIR_ASSERT(library != nullptr, std::string_view(::dlerror()));
  const auto find = [library](const char* name) {
    void* const address = ::dlsym(library, name);
    WEIR_ASSERT(address != nullptr, std::string_view(name));
    return LoadedSymbol{address};
  };
  const Libcurl loaded{
      .easy_cleanup = find("curl_easy_cleanup"),
      .easy_getinfo = find("curl_easy_getinfo"),
      .easy_init = find("curl_easy_init"),
      .easy_setopt = find("curl_easy_setopt"),
      .easy_strerror = find("curl_easy_strerror"),
      .free = find("curl_free"),
      .global_init = find("curl_global_init"),
      .multi_add_handle = find("curl_multi_add_handle"),
      .multi_cleanup = find("curl_multi_cleanup"),
      .multi_info_read = find("curl_multi_info_read"),
      .multi_init = find("curl_multi_init"),
      .multi_perform = find("curl_multi_perform"),
      .multi_remove_handle = find("curl_multi_remove_handle"),
      .slist_append = find("curl_slist_append"),
      .slist_free_all = find("curl_slist_free_all"),
      .url = find("curl_url"),
      .url_cleanup = find("curl_url_cleanup"),
      .url_get = find("curl_url_get"),
      .url_set = find("curl_url_set"),
  };
  loaded.global_init(CURL_GLOBAL_DEFAULT);
  return loaded;
}

}  // namespace

const Libcurl& libcurl() {
  static const Libcurl kLoaded = load_libcurl();
  return kLoaded;
}

}  // namespace weir::alert
