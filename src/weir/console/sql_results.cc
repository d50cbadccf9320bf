#include "weir/console/sql_results.h"

#include <memory>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "weir/codec/json.h"
#include "weir/console/json.h"
#include "weir/console/result_text.h"
#include "weir/console/sql_parameters.h"
#include "weir/http/json_response.h"

namespace weir::console {
namespace {

// A response up to this size is sent as a whole, which keeps the connection open.
constexpr size_t kWholeResultBytesMax = 1 << 20;
// Formatting a number or a time takes about as long as copying this much text.
constexpr size_t kWorkBytesPerValue = 128;

// Columns are listed apart from rows, because a query may repeat a name.
std::string result_prefix(const engine::StatementResult& result) {
  std::string json = fmt::format("{{\"tag\":{},\"text\":{}", codec::json_string(result.tag), codec::json_string(result.text));
  if (result.rows) json += ",\"columns\":" + json_of_columns(result.rows->schema) + ",\"rows\":[";
  return json;
}

std::string result_suffix(const engine::StatementResult& result) {
  std::string json = result.rows ? "]" : "";
  if (result.rows && !result.rows->warnings.empty())
    json += ",\"warning\":" + codec::json_string(engine::warnings_text(result.rows->warnings));
  if (result.rows && !result.rows->warnings.empty() && !result.rows->warning_objects.empty())
    json += ",\"warning_objects\":" + json_of_warnings(result.rows->warning_objects);
  if (!result.warnings.empty()) json += ",\"warning\":" + codec::json_string(engine::warnings_text(result.warnings));
  if (!result.notices.empty()) json += ",\"notice\":" + codec::json_string(engine::warnings_text(result.notices));
  return json + '}';
}

class ResultsBody final : public http::BodySource {
 public:
  ResultsBody(EngineAccess& engine, std::vector<engine::StatementResult> results, bool is_dry_run)
      : engine_(engine), results_(std::move(results)), is_dry_run_(is_dry_run) {
    text_.append("{\"results\":[");
    for (const engine::StatementResult& result : results_) {
      work_bytes_ += result.rows ? longest_row_bytes(*result.rows) : result.text.size();
      if (result.rows && !result.rows->rows.empty())
        work_bytes_ += result.rows->rows.size() * result.rows->rows.front().size() * kWorkBytesPerValue;
    }
  }

  runtime::Task<std::string> next(runtime::StopToken gone) override {
    const auto format = [this] {
      if (fill(ResultText::kPieceBytes)) text_.append("\n");
    };
    if (!is_over_ && text_.size() < ResultText::kPieceBytes) (void)co_await engine_.compute(work_bytes_, format, gone);
    co_return text_.take();
  }
  size_t work_bytes() const { return work_bytes_; }
  // Formats until the text has at least `bytes`. Returns true when the response is complete.
  bool fill(size_t bytes) {
    while (text_.size() < bytes && result_ < results_.size()) add_piece(results_[result_]);
    is_over_ = result_ == results_.size();
    if (!is_over_) return false;
    std::string end = "]}";
    append_fields(end, changes_json(results_, is_dry_run_));
    text_.append(end);
    return true;
  }
  std::string take_all() {
    std::string all = text_.take();
    while (text_.size() > 0) all += text_.take();
    return all;
  }

 private:
  void add_piece(engine::StatementResult& result) {
    if (!std::exchange(is_in_result_, true)) {
      text_.append((result_ == 0 ? "" : ",") + result_prefix(result));
    } else if (result.rows && row_ < result.rows->rows.size()) {
      text_.append(row_ == 0 ? "\n[" : ",\n[");
      std::vector<columnar::Value> row = std::move(result.rows->rows[row_++]);
      for (size_t i = 0; i < row.size(); ++i) {
        if (i > 0) text_.append(",");
        if (row[i].type.kind == columnar::TypeKind::kText && !row[i].is_null())
          text_.append_string(std::get<std::string>(std::move(row[i].datum)));
        else
          text_.append(columnar::json_of(row[i]));
      }
      text_.append("]");
    } else {
      text_.append(result_suffix(result));
      is_in_result_ = false;
      row_ = 0;
      ++result_;
    }
  }

  EngineAccess& engine_;
  std::vector<engine::StatementResult> results_;
  size_t work_bytes_ = 0;  // an estimate for EngineAccess::compute()
  bool is_dry_run_;
  ResultText text_;
  size_t result_ = 0;
  size_t row_ = 0;
  bool is_in_result_ = false;
  bool is_over_ = false;
};

}  // namespace

Task<http::Response> results_response(EngineAccess* engine, std::vector<engine::StatementResult> results, bool is_dry_run,
                                      runtime::StopToken gone) {
  auto body = std::make_unique<ResultsBody>(*engine, std::move(results), is_dry_run);
  std::string whole;
  const auto format = [&] {
    if (body->fill(kWholeResultBytesMax)) whole = body->take_all();
  };
  (void)co_await engine->compute(body->work_bytes(), format, std::move(gone));
  if (!whole.empty()) co_return http::json_response(std::move(whole));
  co_return http::Response{.content_type = "application/json", .fields = {}, .body = {}, .source = std::move(body)};
}

}  // namespace weir::console
