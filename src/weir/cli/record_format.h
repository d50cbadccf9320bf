// How `weir consume` writes a record. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/ids.h"
#include "weir/record/record.h"

namespace weir::cli {

// "\n", "\t", "\0", "\\", "\xNN" as the bytes they stand for; other escapes are the character itself.
std::string unescape(std::string_view text);

class RecordFormat {
 public:
  // plain (values, a line each), keyvalue (key TAB value), raw (values, nothing between), json, hex (a dump for people), or a
  // text with %k %v %o %p %t %T %D %h %K %V %% (kcat's letters; %s is %v, %S is %V) and escapes; %k{hex}, %v{base64}, %v{json}.
  // Errors: kInvalidArgument, with what there is.
  // `is_for_terminal`: control characters in records are escaped; those in `text` itself are not.
  static Result<RecordFormat> parse(std::string_view text, bool is_for_terminal = false);

  void print(std::string_view topic, PartitionIndex partition, const record::Record& record, std::string& out) const {
    print_decoded(topic, partition, record, record, out);
  }
  // Text and JSON show the key and value of `decoded`. Sizes, hex and base64 show those of `record`.
  void print_decoded(std::string_view topic, PartitionIndex partition, const record::Record& record, const record::Record& decoded, std::string& out) const;

  bool prints_key_text() const { return prints_text("k"); }
  bool prints_value_text() const { return prints_text("vs"); }

 private:
  enum class As : uint8_t { kBytes, kHex, kBase64, kJson };
  struct Part {
    char what;  // 0: text
    As as = As::kBytes;
    std::string text;

    bool is_text() const { return as == As::kBytes || as == As::kJson; }
  };
  bool prints_text(std::string_view letters) const;
  void literal(char c);
  void print_bytes(const std::optional<ByteView>& bytes, As as, std::string& out) const;
  static void print_json(std::string_view topic, PartitionIndex partition, const record::Record& record, std::string& out);

  bool is_json_ = false;
  bool is_for_terminal_ = false;
  std::vector<Part> parts_;
};

}  // namespace weir::cli
