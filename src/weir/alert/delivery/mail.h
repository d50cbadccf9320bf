// Builds an alert's e-mail (RFC 5322, MIME) and classifies the server's response. Performs no I/O.
//
// Invariants:
// - Lines have at most 78 bytes, unless an address or the unsubscribe URL is longer.
// - Only the local part of an address may be non-ASCII, which requires SMTPUTF8.
// - No content of a message can terminate a header or start another.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "weir/alert/delivery/sender.h"
#include "weir/alert/delivery/transfer.h"
#include "weir/alert/firing/firing.h"

namespace weir::alert {

struct Address {
  std::string name;  // the display name: "Weir" in "Weir <alerts@shop.example>"
  std::string mail;  // the address, with its domain in ASCII
};
// Parses exactly one address. A list is rejected, so that a value cannot add recipients.
std::optional<Address> parse_mail_address(std::string_view text);

// Encodes a subject or a display name, as folded encoded words (RFC 2047) if necessary. `used` is the number of bytes already on
// the header line.
std::string header_text(std::string_view text, size_t used);
std::string quoted_printable(std::string_view text);

// Add the headers for the arguments reply_to and unsubscribe_url (RFC 8058) to `message`. Errors: kInvalidArgument.
Result<void> add_reply_to(std::string_view address, Message& message);
Result<void> add_unsubscribe_url(std::string_view url, Message& message);

// `sent` is the value of the Date header.
std::string mail_text(const Message& message, const Address& from, TimestampUs sent);

// Errors: kInvalidArgument for an invalid message; kInvalidConfig for invalid options.
Result<TransferRequest> mail_request(const Message& message, const SenderOptions& options, std::string password, TimestampUs now);

// Decides whether a failure is about the message, the account or the server. Of the server's replies, only an unknown mailbox is
// a permanent rejection.
SendOutcome mail_outcome(const TransferResult& result);

}  // namespace weir::alert
