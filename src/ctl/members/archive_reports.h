/* archive_reports.h -- merges what the members know of the archivers that report to them. Members
 * are JSON objects with a "status" (member_poll.h). */
#ifndef CTL_MEMBERS_ARCHIVE_REPORTS_H
#define CTL_MEMBERS_ARCHIVE_REPORTS_H

#include <jansson.h>

/* Returns the field "archive" of the member's status, or NULL. */
const json_t *archive_reports_of(const json_t *member);
/* Returns a new array with the best report of each archiver. */
json_t *archive_reports_merge(const json_t *members);

#endif
