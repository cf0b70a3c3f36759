#include "ctl/backup/member_progress.h"

#include <stdio.h>

#include "ctl/client/fields.h"
#include "ctl/io/output.h"
#include "ctl/io/progress.h"
#include "ctl/limits.h"

/* Returns a field of "progress" in /status. It is 0 if the member does not respond. */
static uint64_t ask_for(const struct http_server *server, const char *name)
{
    const struct http_request get = {.path = "/status", .limit_ms = PROGRESS_POLL_MS};
    bytes_auto_t body = {.limit = BYTES_NO_LIMIT};
    struct http_response response;

    http_perform(server, &get, &response, &body);
    json_auto_t *status = fields_parse(&body);
    return (uint64_t)field_number(json_object_get(status, "progress"), name);
}

void member_progress_of_backup(const struct http_server *server, struct progress *line)
{
    const uint64_t bytes = ask_for(server, "backup_bytes");
    struct why text = {"the member is writing the backup"};

    if (bytes > 0)
        why_printf(&text, "the member is writing the backup: %s", output_size(bytes).text);
    progress_show_wait(line, text.text);
}

void member_progress_of_restore(const struct http_server *server, struct progress *line)
{
    const uint64_t percent = ask_for(server, "restore_percent");
    struct why text = {"the leader is replicating the backup"};

    if (percent > 0)
        why_printf(&text, "the leader is replicating the backup: %u%%", (unsigned)percent);
    progress_show_wait(line, text.text);
}
