// A JSON response that contains a long list, generated item by item as it is sent.
#pragma once

#include <memory>
#include <string>

#include "weir/http/message.h"

namespace weir::console {

class JsonList : public http::BodySource {
 public:
  // `begin` and `end` surround the items, including the brackets: `{"rows":[` and `]}`.
  JsonList(std::string begin, std::string end) : text_(std::move(begin)), end_(std::move(end)) {}

  runtime::Task<std::string> next(runtime::StopToken disconnected) override;
  // Generates the entire response at once.
  std::string read_all();

 protected:
  std::string read_piece();
  // Appends the next item to `out`. Returns false at the end of the list.
  virtual bool add_item(std::string& out) = 0;

 private:
  void fill(size_t bytes);

  std::string text_;  // generated but not yet sent
  std::string end_;
  std::string_view separator_ = "\n";
  bool is_finished_ = false;
};

// Sends a short list as a single buffer, which keeps the connection reusable, and streams a long one. `bytes` is an estimate.
http::Response list_response(std::unique_ptr<JsonList> list, size_t items, size_t bytes);

}  // namespace weir::console
