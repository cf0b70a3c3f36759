/* advice.h -- makes messages name the options that the operator can set. They are written with
 * raftd's options, but a server that is started as etcd has etcd's flags and RAFTD_* variables.
 *
 * why_printf, why_set, conditions_raise, reconfig_refuse, response_send_error and verify_error
 * translate their formats. Pass any other message that names an option through `advice`. The event
 * name of a log line must stay as it is. scripts/check/advice.py finds the messages that lack the
 * call. */
#ifndef BASE_ADVICE_H
#define BASE_ADVICE_H

#include "base/bytes.h"

/* `text` begins with a dash. If it begins with an option, the function appends a replacement
 * without a percent sign, and returns the number of bytes replaced. Otherwise it returns 0. */
typedef size_t advice_renamer(const char *text, struct bytes *out);
/* Call it before any thread starts. By default, nothing is translated. */
void advice_set_renamer(advice_renamer *r);

/* Returns the translation of a string literal, which is valid until the process ends. Never pass a
 * user's text. Any thread may call this function; it takes no lock. */
[[gnu::format_arg(1)]]
const char *advice(const char *literal);

#endif
