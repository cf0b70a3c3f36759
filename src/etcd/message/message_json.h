/* message_json.h -- converts messages between protobuf and the JSON of etcd's gateway, using their
 * field tables (messages.h).
 *
 * In the JSON form, bytes are base64, 64-bit numbers are strings, and enums are names. A request
 * may also use other forms. Enums and 64-bit numbers may be plain numbers, and a number may be in
 * any notation (json_numbers.h). Bytes may be in any variant of base64, or an array of numbers.
 * Field names may be in lowerCamelCase. Unknown fields are ignored. Any thread may call these
 * functions. */
#ifndef ETCD_MESSAGE_MESSAGE_JSON_H
#define ETCD_MESSAGE_MESSAGE_JSON_H

#include "base/bytes.h"
#include "base/err.h"
#include "wire/protobuf.h"

/* The text before and after each response of a streaming call. Each response takes one line. */
#define JSON_LINE_BEGIN "{\"result\":"
#define JSON_LINE_END   "}\n"

/* Converts one JSON object to protobuf and appends it to `out`. An empty text is an empty message.
 * Returns ERR_MALFORMED and sets *why if the text is invalid or has more than `values_max` JSON
 * values. */
enum err message_from_json(const struct pb_field *fields, struct view json, size_t values_max, struct bytes *out,
                           struct why *why);
/* Like message_from_json, but converts a sequence of one or more objects, and appends a list of
 * messages that pb_take can read. */
enum err message_list_from_json(const struct pb_field *fields, struct view json, size_t values_max, struct bytes *out,
                                struct why *why);
/* Appends the message as one JSON object, without a line break. */
void message_to_json(const struct pb_field *fields, struct view message, struct bytes *out);
/* message_part_to_json converts the next part of a message to JSON, and message_end_json closes the
 * JSON object after the last part. Each part must consist of whole protobuf fields, in the order of
 * the table `fields`. *last_field is the number of the last field converted so far, and must
 * initially be 0. */
void message_part_to_json(const struct pb_field *fields, struct view part, unsigned *last_field, struct bytes *out);
void message_end_json(const struct pb_field *fields, unsigned last_field, struct bytes *out);

/* A JSON writer converts a long message one part at a time, so that the whole JSON text is never in
 * memory. The writer takes ownership of the message's memory. */
struct json_writer;
struct json_writer *json_writer_new(const struct pb_field *fields, struct bytes *message);
/* Appends at least `size` bytes, or the rest of the object, and stops at a field boundary. Returns
 * whether the object is complete. */
bool json_writer_write(struct json_writer *w, size_t size, struct bytes *out);
void json_writer_free(struct json_writer *w); /* `w` may be NULL */

#endif
