// An alert's e-mail: its text (RFC 5322, MIME) and what a mail server's answer means. Pure.
//
// Holds    - lines have at most 78 bytes, all of them ASCII (the local part of an address may not be: it needs SMTPUTF8)
//          - nothing of a message can end a header or begin another one
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "weir/alert/firing.h"
#include "weir/alert/sender.h"
#include "weir/alert/transfer.h"

namespace weir::alert {

struct Address {
  std::string name;  // "Weir" of "Weir <alerts@shop.example>"
  std::string mail;  // its domain is in ASCII
};
// One address; nothing for anything else, a list too: a value must not add recipients.
std::optional<Address> parse_mail_address(std::string_view text);

// Of a subject or a name: as it is, or as encoded words (RFC 2047), folded. `used`: bytes of the line before it.
std::string header_text(std::string_view text, size_t used);
std::string quoted_printable(std::string_view text);

// `sent`: the Date header.
std::string mail_text(const Message& message, const Address& from, TimestampUs sent);

// Errors: kInvalidArgument for what is wrong with the message itself; kInvalidConfig for what is wrong with the options.
Result<TransferRequest> mail_request(const Message& message, const SenderOptions& options, std::string password, TimestampUs now);
SendOutcome mail_outcome(const TransferResult& result);

}  // namespace weir::alert
