// Reads the weir.smtp.* options: the mail server of alerts, and how they log in to it.
#pragma once

#include "weir/alert/delivery/sender.h"
#include "weir/node/settings.h"

namespace weir::node {

// `sender` already has its proxy. The path of its password file may be left relative.
void read_smtp_options(const Settings& settings, alert::SenderOptions& sender, Problems& problems);

}  // namespace weir::node
