#include "weir/codec/unicode.h"

#include <gtest/gtest.h>

namespace weir::codec {
namespace {

// Property: case mapping is Unicode's simple mapping. Fails if sharp s gets an uppercase form or an invalid code point changes.
TEST(Unicode, maps_case_one_to_one) {
  EXPECT_EQ(to_uppercase(U'é'), uint32_t{U'É'});
  EXPECT_EQ(to_lowercase(U'Σ'), uint32_t{U'σ'});
  EXPECT_EQ(to_lowercase(U'İ'), uint32_t{U'i'});
  EXPECT_EQ(to_lowercase(U'ẞ'), uint32_t{U'ß'});
  EXPECT_EQ(to_uppercase(U'ß'), uint32_t{U'ß'});
  for (const uint32_t code : {0u, 0xd800u, 0x110000u, 0xffffffffu}) {
    EXPECT_EQ(to_lowercase(code), code);
    EXPECT_EQ(to_uppercase(code), code);
  }
}

// Property: a character has the class of its general category. Fails if the kinds of numbers are confused.
TEST(Unicode, classifies_characters) {
  EXPECT_EQ(character_class(U'中'), CharacterClass::kLetter);
  EXPECT_EQ(character_class(0x301), CharacterClass::kMark);
  EXPECT_EQ(character_class(0x663), CharacterClass::kDigit);
  EXPECT_EQ(character_class(U'Ⅳ'), CharacterClass::kLetterNumber);
  EXPECT_EQ(character_class(U'½'), CharacterClass::kOtherNumber);
  EXPECT_EQ(character_class(U'¿'), CharacterClass::kPunctuation);
  EXPECT_EQ(character_class(U'€'), CharacterClass::kSymbol);
  EXPECT_EQ(character_class(0xa0), CharacterClass::kSeparator);
  EXPECT_EQ(character_class(0x110000), CharacterClass::kOther);
}

// Property: the width of a character is the number of columns that a terminal uses. Fails if each code point counts as one.
TEST(Unicode, measures_terminal_width) {
  EXPECT_EQ(character_width(U'ö'), 1u);
  for (const uint32_t code : {U'\u0301', U'\u200b', U'\n'}) EXPECT_EQ(character_width(code), 0u) << code;
  for (const uint32_t code : {U'東', U'🙂'}) EXPECT_EQ(character_width(code), 2u) << code;
}

}  // namespace
}  // namespace weir::codec
