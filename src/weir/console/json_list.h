// A JSON answer with a long list in it, made item by item while it is sent.
#pragma once

#include <memory>
#include <string>

#include "weir/http/message.h"

namespace weir::console {

class JsonList : public http::BodySource {
 public:
  // What stands before and behind the items, brackets included: `{"rows":[` and `]}`.
  JsonList(std::string begin, std::string end) : text_(std::move(begin)), end_(std::move(end)) {}

  runtime::Task<std::string> next(runtime::StopToken gone) final;
  // All of it at once.
  std::string whole();

 protected:
  // Adds the next item to `out`; false when there is none.
  virtual bool add_item(std::string& out) = 0;

 private:
  void fill(size_t bytes);

  std::string text_;  // that has not been sent yet
  std::string end_;
  std::string_view between_ = "\n";
  bool is_over_ = false;
};

// Whole when it has few items, so that the connection can go on; else as a stream.
http::Response list_response(std::unique_ptr<JsonList> list, size_t items);

}  // namespace weir::console
