#include "weir/console/json_list.h"

#include <utility>

namespace weir::console {
namespace {

constexpr size_t kPieceBytes = 64 << 10;
constexpr size_t kWholeItemsMax = 1000;
constexpr size_t kWholeListBytesMax = 2 << 20;

}  // namespace

void JsonList::fill(size_t bytes) {
  while (!is_finished_ && text_.size() < bytes) {
    const size_t before = text_.size();
    text_ += separator_;
    if (add_item(text_)) {
      separator_ = ",\n";
      continue;
    }
    text_.resize(before);
    text_ += end_ + "\n";
    is_finished_ = true;
  }
}

runtime::Task<std::string> JsonList::next(runtime::StopToken disconnected) { co_return read_piece(); }

std::string JsonList::read_piece() {
  fill(kPieceBytes);
  return std::exchange(text_, {});
}

std::string JsonList::read_all() {
  fill(SIZE_MAX);
  return std::exchange(text_, {});
}

http::Response list_response(std::unique_ptr<JsonList> list, size_t items, size_t bytes) {
  http::Response response{.content_type = "application/json", .fields = {}, .body = {}};
  if (items <= kWholeItemsMax && bytes <= kWholeListBytesMax)
    response.body = list->read_all();
  else
    response.source = std::move(list);
  return response;
}

}  // namespace weir::console
