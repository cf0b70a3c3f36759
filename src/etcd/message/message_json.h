/* message_json.h -- converts messages between protobuf and the JSON of etcd's gateway, by their
 * tables (messages.h).
 *
 * In that JSON bytes are base64, numbers of 64 bits are strings, and enums are names. A request may
 * also have plain numbers for the last two, any notation of a number (json_numbers.h) or of base64,
 * bytes as an array of numbers, and names of fields in lowerCamelCase. Unknown fields are ignored.
 * Any thread may call these functions. */
#ifndef ETCD_MESSAGE_MESSAGE_JSON_H
#define ETCD_MESSAGE_MESSAGE_JSON_H

#include "base/bytes.h"
#include "base/err.h"
#include "wire/protobuf.h"

/* Around each message of a stream. */
#define JSON_LINE_BEGIN "{\"result\":"
#define JSON_LINE_END   "}\n"

/* Appends the protobuf. An empty text is an empty message. ERR_MALFORMED, with *why; also for more
 * than `values_max` JSON values. */
int message_from_json(const struct pb_field *fields, struct view json, size_t values_max, struct bytes *out,
                      struct why *why);
/* The same for one or more objects in a row. Appends a list of their messages, for pb_take. */
int message_list_from_json(const struct pb_field *fields, struct view json, size_t values_max, struct bytes *out,
                           struct why *why);
/* Appends one object, without a line break. */
void message_to_json(const struct pb_field *fields, struct view message, struct bytes *out);
/* The same in steps, for parts that have whole fields, in the order of the table. *last_field is
 * the number of the last field so far, and 0 at first. */
void message_part_to_json(const struct pb_field *fields, struct view part, unsigned *last_field, struct bytes *out);
void message_end_json(const struct pb_field *fields, unsigned last_field, struct bytes *out);

/* Converts a long message a part at a time, so that its JSON is never in memory as a whole. The
 * writer takes the memory of the message. */
struct json_writer;
struct json_writer *json_writer_new(const struct pb_field *fields, struct bytes *message);
/* Appends `size` bytes, or a field more. Returns whether the object has ended. */
bool json_writer_write(struct json_writer *w, size_t size, struct bytes *out);
void json_writer_free(struct json_writer *w); /* NULL is fine */

#endif
