/* upload_record.h -- the text of archive.uploaded, which keeps the uploads' states across restarts:
 *
 *     destination NUMBER     the queue's destination
 *     done FIRST LAST        a range of files of one kind that are UPLOAD_DONE
 *     former FIRST LAST      the same for UPLOAD_FORMER
 *
 * Release 0.8.0 wrote only one name for each kind: the file up to which none is waiting. Release
 * 0.9.0 wrote those before the destination, where they are ignored. No line names a waiting file,
 * so if the text is lost, truncated or outdated, files are only uploaded again. */
#ifndef CTL_ARCHIVE_UPLOAD_RECORD_H
#define CTL_ARCHIVE_UPLOAD_RECORD_H

#include "base/bytes.h"
#include "ctl/archive/upload_queue.h"

void upload_record_format(const struct upload_queue *q, struct bytes *out);
/* Sets the destination and the states. The queue must have its files, all of them waiting. */
void upload_record_apply(struct upload_queue *q, struct view text);

#endif
