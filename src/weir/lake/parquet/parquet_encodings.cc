// The formats are those of Encodings.md in Apache Parquet's format specification.
#include "weir/lake/parquet/parquet_encodings.h"

#include <string>
#include <utility>

#include <fmt/core.h>

namespace weir::lake {
namespace {

using DecodedValue = std::optional<std::string_view>;

enum class ValueEncoding : int64_t {
  kPlain = 0,
  kPlainDictionary = 2,
  kRle = 3,
  kDeltaBinaryPacked = 5,
  kDeltaLengthByteArray = 6,
  kDeltaByteArray = 7,
  kRleDictionary = 8,
  kByteStreamSplit = 9
};

// The value `index` of `width` bits, at most 64.
std::optional<uint64_t> unpack_bits(std::string_view packed, uint64_t index, size_t width) {
  const uint64_t bit = index * width;
  if (bit + width > packed.size() * 8) return std::nullopt;
  using Wide = unsigned __int128;
  const auto bits = ByteCursor(packed.substr(bit / 8)).number<Wide>((bit % 8 + width + 7) / 8);
  return static_cast<uint64_t>(bits >> bit % 8 & ((Wide{1} << width) - 1));
}

DecodedValue decoded_boolean(std::optional<uint64_t> bit) {
  return bit ? DecodedValue(std::string_view("\0\1", 2).substr(*bit == 0 ? 0 : 1, 1)) : std::nullopt;
}

// DELTA_BINARY_PACKED. The arithmetic wraps around, so a 32-bit value is the lower half of the result.
class DeltaIntegers {
 public:
  explicit DeltaIntegers(std::string_view bytes) : input_(bytes) {
    constexpr uint64_t kBlockValuesMax = 1 << 20;
    const uint64_t block_values = input_.varint();
    miniblocks_ = input_.varint();
    left_ = input_.varint();
    value_ = static_cast<uint64_t>(input_.signed_varint());
    if (miniblocks_ > 0 && block_values <= kBlockValuesMax) miniblock_values_ = block_values / miniblocks_;
    if (miniblock_values_ == 0 || miniblock_values_ % 8 != 0) input_.set_failed();
    index_ = miniblock_values_;
  }

  std::optional<uint64_t> next() {
    if (left_ == 0 || input_.has_failed()) return std::nullopt;
    --left_;
    if (std::exchange(is_first_, false)) return value_;
    if (index_ == miniblock_values_ && !read_miniblock()) return std::nullopt;
    const std::optional<uint64_t> delta = unpack_bits(packed_, index_++, width_);
    if (!delta) return std::nullopt;
    return value_ += min_delta_ + *delta;
  }

  // The part of `bytes` after the integers with which it begins.
  static std::string_view skip(std::string_view bytes) {
    DeltaIntegers integers(bytes);
    for (uint64_t count = 1; count < integers.left_ && integers.read_miniblock();) count += integers.miniblock_values_;
    return integers.input_.rest();
  }

 private:
  bool read_miniblock() {
    if (widths_.rest().empty()) {
      min_delta_ = static_cast<uint64_t>(input_.signed_varint());
      widths_ = ByteCursor(input_.take(miniblocks_));
    }
    width_ = widths_.number<uint8_t>();
    if (width_ > 64) input_.set_failed();
    packed_ = input_.take(std::min<uint64_t>(miniblock_values_ / 8 * width_, input_.rest().size()));
    index_ = 0;
    return !input_.has_failed();
  }

  ByteCursor input_;
  uint64_t miniblocks_ = 0;  // in a block
  uint64_t miniblock_values_ = 0;
  uint64_t left_ = 0;
  uint64_t value_ = 0;
  bool is_first_ = true;
  // The current block and miniblock.
  uint64_t min_delta_ = 0;
  ByteCursor widths_;
  size_t width_ = 0;
  std::string_view packed_;
  uint64_t index_ = 0;
};

// Each function below returns a function that yields the next value.

auto plain_booleans(std::string_view bytes) {
  return [bytes, index = uint64_t{0}]() mutable { return decoded_boolean(unpack_bits(bytes, index++, 1)); };
}

auto rle_booleans(std::string_view bytes) {
  return [bits = HybridDecoder(ByteCursor(bytes).take_with_length(), 1)]() mutable { return decoded_boolean(bits.next()); };
}

auto plain_values(std::string_view bytes, size_t width) {
  return [input = ByteCursor(bytes), width]() mutable {
    const std::string_view value = width == 0 ? input.take_with_length() : input.take(width);
    return input.has_failed() ? std::nullopt : DecodedValue(value);
  };
}

auto dictionary_values(std::string_view bytes, const ParquetDictionary* dictionary) {
  ByteCursor input(bytes);
  const auto bit_width = input.number<uint8_t>();
  return [indexes = HybridDecoder(input.rest(), bit_width), dictionary]() mutable {
    const std::optional<uint32_t> index = indexes.next();
    return index ? dictionary->at(*index) : std::nullopt;
  };
}

auto delta_integer_values(std::string_view bytes, size_t width) {
  return [integers = DeltaIntegers(bytes), value = std::optional<uint64_t>(), width]() mutable {
    value = integers.next();
    return value ? DecodedValue(std::string_view(reinterpret_cast<const char*>(&*value), width)) : std::nullopt;
  };
}

auto delta_length_values(std::string_view bytes) {
  return [lengths = DeltaIntegers(bytes), input = ByteCursor(DeltaIntegers::skip(bytes))]() mutable {
    const std::string_view value = input.take(static_cast<uint32_t>(lengths.next().value_or(UINT32_MAX)));
    return input.has_failed() ? std::nullopt : DecodedValue(value);
  };
}

auto delta_prefix_values(std::string_view bytes, size_t width) {
  return [prefixes = DeltaIntegers(bytes), suffixes = delta_length_values(DeltaIntegers::skip(bytes)), value = std::string(),
          width]() mutable -> DecodedValue {
    const auto prefix = static_cast<uint32_t>(prefixes.next().value_or(UINT32_MAX));
    const DecodedValue suffix = suffixes();
    if (!suffix || prefix > value.size() || (width != 0 && prefix + suffix->size() != width)) return std::nullopt;
    value.resize(prefix);
    return value += *suffix;
  };
}

auto split_stream_values(std::string_view bytes, size_t width) {
  return [bytes, width, index = size_t{0}, value = std::string()]() mutable -> DecodedValue {
    const size_t count = bytes.size() / width;
    if (index == count || count * width != bytes.size()) return std::nullopt;
    value.resize(width);
    for (size_t i = 0; i < width; ++i) value[i] = bytes[i * count + index];
    ++index;
    return value;
  };
}

template <typename Next>
std::unique_ptr<ValueDecoder> as_value_decoder(Next function) {
  class Decoder final : public ValueDecoder {
   public:
    explicit Decoder(Next next) : next_(std::move(next)) {}
    DecodedValue next() override { return next_(); }

   private:
    Next next_;
  };
  return std::make_unique<Decoder>(std::move(function));
}

}  // namespace

std::optional<uint32_t> HybridDecoder::next() {
  while (index_ == size_) {
    const uint64_t header = input_.varint();
    if (header > UINT32_MAX || bit_width_ > 32) return std::nullopt;
    index_ = 0;
    size_ = header >> 1;
    if ((header & 1) == 0) {
      repeated_ = input_.number<uint32_t>((bit_width_ + 7) / 8);
    } else {
      repeated_.reset();
      // Some writers do not pad the last run.
      packed_ = input_.take(std::min<uint64_t>(size_ * bit_width_, input_.rest().size()));
      size_ *= 8;
    }
    if (input_.has_failed()) return std::nullopt;
  }
  const uint64_t index = index_++;
  if (repeated_) return repeated_;
  return unpack_bits(packed_, index, bit_width_);
}

ParquetDictionary::ParquetDictionary(Bytes page, size_t width) : page_(std::move(page)), width_(width) {
  for (ByteCursor input(as_text(page_)); width == 0 && !input.rest().empty(); input.take_with_length())
    offsets_.push_back(static_cast<uint32_t>(page_.size() - input.rest().size()));
}

std::optional<std::string_view> ParquetDictionary::at(size_t index) const {
  if (index >= (width_ == 0 ? offsets_.size() : page_.size() / width_)) return std::nullopt;
  return plain_values(as_text(page_).substr(width_ == 0 ? offsets_[index] : index * width_), width_)();
}

Result<std::unique_ptr<ValueDecoder>> make_value_decoder(int64_t encoding, std::string_view bytes, PhysicalType type,
                                                         size_t width, const ParquetDictionary* dictionary) {
  const bool is_boolean = type == PhysicalType::kBoolean;
  switch (static_cast<ValueEncoding>(encoding)) {
    case ValueEncoding::kPlain:
      return is_boolean ? as_value_decoder(plain_booleans(bytes)) : as_value_decoder(plain_values(bytes, width));
    case ValueEncoding::kPlainDictionary:
    case ValueEncoding::kRleDictionary:
      if (dictionary == nullptr) return fail(ErrorCode::kMalformedFile, "the dictionary page is missing");
      if (!is_boolean) return as_value_decoder(dictionary_values(bytes, dictionary));
      break;
    case ValueEncoding::kRle:
      if (is_boolean) return as_value_decoder(rle_booleans(bytes));
      break;
    case ValueEncoding::kDeltaBinaryPacked:
      if (type == PhysicalType::kInt32 || type == PhysicalType::kInt64)
        return as_value_decoder(delta_integer_values(bytes, width));
      break;
    case ValueEncoding::kDeltaLengthByteArray:
      if (width == 0) return as_value_decoder(delta_length_values(bytes));
      break;
    case ValueEncoding::kDeltaByteArray:
      if (width == 0 || type == PhysicalType::kFixed) return as_value_decoder(delta_prefix_values(bytes, width));
      break;
    case ValueEncoding::kByteStreamSplit:
      if (width > 0 && !is_boolean) return as_value_decoder(split_stream_values(bytes, width));
      break;
  }
  return fail(ErrorCode::kUnsupportedFeature, fmt::format("Parquet encoding {} is not supported for this type", encoding));
}

}  // namespace weir::lake
